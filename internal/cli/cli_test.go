package cli_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/radial-project/radial/internal/cli"
	_ "github.com/radial-project/radial/internal/cli/delaygc" // The scripts start this binary for each command.
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// TestMain lets the scripts run the test binary as the CLI.
func TestMain(m *testing.M) {
	run := func() { os.Exit(cli.Main()) }
	// interactive behaves as if attached to a terminal: it prompts and shows progress.
	interactive := func() {
		os.Exit(cli.Run(context.Background(), append([]string{"radial"}, os.Args[1:]...), os.Getenv, cli.IOStreams{
			In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Interactive: true, Terminal: true,
		}))
	}
	testscript.Main(clusterCleanup{m}, map[string]func(){
		"radial": run, "kubectl-radial": run, "kubectl_complete-radial": run, "radial-interactive": interactive,
		"bicep": run, "rad-bicep.exe": run,
	})
}

// clusterCleanup runs the tests and then stops the cluster that they started.
type clusterCleanup struct{ m *testing.M }

func (c clusterCleanup) Run() int {
	code := c.m.Run()
	if err := clustertest.Stop(); err != nil {
		fmt.Fprintln(os.Stderr, "clustertest:", err)
		code = max(code, 1)
	}
	return code
}

// exits implements the script command "exits CODE PROGRAM ARGS...". It runs the program and checks its exit
// code. Later commands can match its stdout and stderr.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM [ARGS...]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code = %d, want %d", got, want)
	}
}

// startServer starts a control plane without a cluster and returns its URL once it is ready.
func startServer(program, dir string, configure ...func(*exec.Cmd)) (url string, stop func(), err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", nil, err
	}
	ready := filepath.Join(dir, "ready")
	_ = os.Remove(ready)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return "", nil, err
	}
	defer log.Close()
	cmd := exec.Command(program, "--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(dir, "radial.db"),
		"--key-file", filepath.Join(dir, "key"), "--ready-file", ready)
	for _, change := range configure {
		change(cmd)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	stop = func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-ended:
		case <-time.After(wait.Timeout):
			_ = cmd.Process.Kill()
			<-ended
		}
	}
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(wait.Timeout)
	for {
		if b, err := os.ReadFile(ready); err == nil {
			return strings.TrimSpace(string(b)), stop, nil
		}
		select {
		case <-tick.C:
		case <-ended:
			b, _ := os.ReadFile(log.Name())
			return "", nil, errors.New("radial-server exited before it was ready: " + string(b))
		case <-limit:
			stop()
			return "", nil, errors.New("radial-server was not ready within a minute")
		}
	}
}
