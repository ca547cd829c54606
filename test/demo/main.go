// Command demo starts Radial in developer mode and adopts a Helm chart (examples/demo) step by step with Helm.
// It prints each command and each check, and exits with an error if a check fails.
//
//	make demo            run the demo and clean up; in a terminal, open the dashboard and wait for Enter first
//	make demo KEEP=1     leave Radial running and suggest commands to try
//	make demo NODE=real  run real pods from locally built programs (needs root; see docs/development/cluster.md)
package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/radial-project/radial/test/e2e/walkthrough"
)

const namespace = "demo"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintf(os.Stderr, "\nDemo failed: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	bin := cmp.Or(os.Getenv("RADIAL_BIN"), filepath.Join(root, "bin"))
	charts := filepath.Join(root, "examples", "demo")
	if _, err := os.Stat(charts); err != nil {
		return fmt.Errorf("run the demo from the root of the repository: %w", err)
	}
	keep := os.Getenv("KEEP") != "" && os.Getenv("KEEP") != "0"
	node := cmp.Or(os.Getenv("NODE"), "fake")
	dir, err := stateDir(root, keep)
	if err != nil {
		return err
	}
	start, out := time.Now(), printer{}
	if err := startRadial(ctx, bin, dir, node); err != nil {
		return err
	}
	defer func() {
		if !keep || err != nil {
			err = cleanUp(ctx, bin, dir, err)
		}
	}()
	attended := term.IsTerminal(int(os.Stdin.Fd())) && term.IsTerminal(int(os.Stdout.Fd()))
	if attended {
		out.line("\nThe dashboard shows each step as it happens.")
		if err := radial(ctx, bin, dir, "dashboard"); err != nil {
			return err
		}
	}
	w := &walkthrough.Walk{Bin: bin, Dir: dir, Charts: charts, Namespace: namespace, Reporter: out, Keep: keep || attended}
	if node == "real" {
		out.line("\nThe real node does not pull images, so the demo builds two static programs: the website and a Redis stub.")
		if err := loadImages(ctx, bin, dir); err != nil {
			return err
		}
		w.Image, w.RealPods = siteImage, true
	}
	err = w.Run(ctx, func(number int, s walkthrough.Step) {
		out.title(fmt.Sprintf("%d. %s", number, s.Title))
		out.line(s.Why)
	})
	if err != nil {
		return err
	}
	fmt.Printf("\nDemo complete: all checks passed in %.0f s.\n", time.Since(start).Seconds())
	if keep {
		printNextSteps(bin, dir)
	} else if attended {
		awaitEnter(ctx)
	}
	return nil
}

func startRadial(ctx context.Context, bin, dir, node string) error {
	out := printer{}
	out.title("Start Radial and a local Kubernetes cluster")
	if node == "fake" {
		out.line("Pods run on a simulated node: they are scheduled and become Ready, but run no containers. Everything else is real.")
	}
	return radial(ctx, bin, dir, "dev", "start", "--detach", "--node", node)
}

// awaitEnter leaves time to explore the dashboard.
func awaitEnter(ctx context.Context) {
	fmt.Print("The dashboard stays at the address above. Press Enter to stop Radial. ")
	ctx, pressed := context.WithCancel(ctx)
	go func() {
		_, _ = fmt.Scanln()
		pressed()
	}()
	<-ctx.Done()
}

// cleanUp stops Radial, even after an interruption, and removes its state unless something failed.
func cleanUp(ctx context.Context, bin, dir string, failure error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Minute)
	defer cancel()
	if err := cmp.Or(failure, radial(ctx, bin, dir, "dev", "stop")); err != nil {
		fmt.Fprintf(os.Stderr, "\nState and logs are in %s.\n", dir)
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	fmt.Println("Removed the demo's temporary state. To leave Radial running and explore it, run: make demo KEEP=1")
	return nil
}

// stateDir returns the demo's state directory: an emptied .radial/demo if keep is set, otherwise a temporary
// directory.
func stateDir(root string, keep bool) (string, error) {
	if !keep {
		return os.MkdirTemp("", "radial-demo-")
	}
	dir := filepath.Join(root, ".radial", "demo")
	if _, err := os.Stat(filepath.Join(dir, "status.json")); err == nil {
		return "", fmt.Errorf("a previous demo is still running in %[1]s: run 'bin/radial dev stop --dir %[1]s' and remove the directory", dir)
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	return dir, nil
}

// radial runs the radial CLI and streams its output.
func radial(ctx context.Context, bin, dir string, args ...string) error {
	fmt.Printf("\n  $ radial %s\n", strings.Join(args, " "))
	cmd := exec.CommandContext(ctx, filepath.Join(bin, "radial"), append(args, "--dir", dir)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("radial %s: %w", strings.Join(args, " "), err)
	}
	return nil
}

// printer writes the walkthrough's progress to standard output.
type printer struct{}

func (printer) title(s string) { fmt.Printf("\n%s\n%s\n", s, strings.Repeat("-", len([]rune(s)))) }

func (printer) line(s string) { fmt.Println(s) }

// Do implements walkthrough.Reporter.
func (printer) Do(command string) { fmt.Printf("\n  $ %s\n", command) }

// Output implements walkthrough.Reporter.
func (printer) Output(text string) {
	fmt.Println("    " + strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n    "))
}

// Verified implements walkthrough.Reporter.
func (printer) Verified(fact string) { fmt.Printf("  ✓ %s\n", fact) }

func printNextSteps(bin, dir string) {
	fmt.Printf(`
Radial is still running. To explore it:

  export PATH=%[1]s:$PATH RADIAL_DIR=%[2]s KUBECONFIG=%[2]s/kubeconfig
  radial dashboard
  radial app graph demo
  radial why deployment/demo -n demo
  radial resource list
  devcluster kubectl -n demo get deployments,recipes,secrets
  devcluster kubectl -n demo describe recipe db
  devcluster kubectl -n demo get deployment demo -o jsonpath='{.spec.template.spec.containers[0].env}'
  helm -n demo uninstall demo       # also deletes the resources that Radial created

To stop Radial:  radial dev stop
`, bin, dir)
}
