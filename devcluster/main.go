// Command devcluster is a real Kubernetes control plane in one binary, for tests, demos and development.
// `devcluster up` supervises etcd, kube-apiserver, kube-controller-manager, kube-scheduler and a fake node.
// Each component runs as a subcommand of this binary, and the code of the upstream ones is unmodified.
//
// With the build tag prebuilt, Kubernetes is not compiled in, and the program runs the binaries beside it instead.
package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	etcdversion "go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/etcdmain"

	"github.com/radial-project/radial/devcluster/internal/cluster"
	"github.com/radial-project/radial/devcluster/internal/state"
)

// Exit statuses.
const (
	exitOK    = 0
	exitError = 1
	exitUsage = 2
)

func main() { os.Exit(run()) }

func run() int {
	// When invoked through a symlink created by the assets command, act as the component of that name.
	if main, ok := upstream[filepath.Base(os.Args[0])]; ok {
		return main(os.Args)
	}
	if len(os.Args) < 2 {
		usage(os.Stderr)
		return exitUsage
	}
	name, args := os.Args[1], os.Args[2:]
	if main, ok := upstream[name]; ok {
		os.Args = os.Args[1:]
		return main(os.Args)
	}
	if name == "help" || name == "-h" || name == "--help" {
		if len(args) == 0 {
			usage(os.Stdout)
			return exitOK
		}
		name, args = args[0], []string{"--help"}
		if main, ok := upstream[name]; ok {
			os.Args = []string{name, "--help"}
			return main(os.Args)
		}
	}
	command, ok := commands[name]
	if !ok {
		fmt.Fprintf(os.Stderr, "devcluster: unknown command %q; run devcluster help for a list of commands\n", name)
		return exitUsage
	}
	err := command(args)
	var usageErr *usageError
	switch {
	case err == nil, errors.Is(err, pflag.ErrHelp):
		return exitOK
	case errors.As(err, &usageErr):
		fmt.Fprintf(os.Stderr, "devcluster %s: %v (devcluster help %s lists the flags)\n", name, err, name)
		return exitUsage
	default:
		fmt.Fprintf(os.Stderr, "devcluster %s: %v\n", name, err)
		return exitError
	}
}

var commands = map[string]func(args []string) error{
	"up": up, "stop": stop, "assets": assets, "version": printVersion,
	"fake-node": fakeNode, "real-node": realNode, "load": load,
}

// usageError reports an invalid command line.
type usageError struct{ error }

// parse parses a command's flags and returns its positional arguments. It requires one argument for each of
// argNames.
func parse(fs *pflag.FlagSet, args []string, description string, argNames ...string) ([]string, error) {
	fs.SortFlags = false
	fs.Usage = func() {
		fmt.Fprintf(os.Stdout, "devcluster %s\n\n%s\n\nFlags:\n%s", strings.Join(append([]string{fs.Name(), "[flags]"}, argNames...), " "),
			description, fs.FlagUsagesWrapped(100))
	}
	if err := fs.Parse(args); err != nil {
		if errors.Is(err, pflag.ErrHelp) {
			return nil, err
		}
		return nil, &usageError{err}
	}
	if fs.NArg() != len(argNames) {
		return nil, &usageError{fmt.Errorf("expected %d arguments %v, got %q", len(argNames), argNames, fs.Args())}
	}
	return fs.Args(), nil
}

func up(args []string) error {
	opts := cluster.Options{Out: os.Stdout, ServiceClusterIPs: cluster.DefaultServiceClusterIPs}
	var apiserverArgs, controllerArgs []string
	fs := pflag.NewFlagSet("up", pflag.ContinueOnError)
	fs.StringVar(&opts.State, "state", "", "directory for data, certificates, kubeconfigs and logs (required; created if missing)")
	fs.IntVar(&opts.Port, "port", 0, "port of the API server; 0 reuses the state directory's previous port or picks a free one")
	fs.IntVar(&opts.FakeNodes, "fake-nodes", 1, "number of fake nodes, whose pods become Ready without running; 0 for none")
	fs.StringVar(&opts.Node, "node", cluster.NodeFake,
		"node type: fake, or real (kubelet, containerd and runc; requires root, see docs/development/cluster.md)")
	fs.StringArrayVar(&opts.RegistryMirrors, "registry-mirror", nil,
		"`REGISTRY=URL` from which the real node pulls that registry's images; may be repeated")
	fs.BoolVar(&opts.NoScheduler, "no-scheduler", false, "do not run kube-scheduler; pods remain unscheduled")
	fs.BoolVar(&opts.NoController, "no-controller-manager", false,
		"do not run kube-controller-manager; disables Deployments, garbage collection and ServiceAccounts")
	fs.StringArrayVar(&apiserverArgs, "apiserver-args", nil, "extra space-separated flags for kube-apiserver; may be repeated")
	fs.StringArrayVar(&controllerArgs, "controller-manager-args", nil,
		"extra space-separated flags for kube-controller-manager; may be repeated")
	fs.Func("kubernetes-dir", "`directory` with the kube-apiserver, kube-controller-manager and kube-scheduler of another release",
		func(dir string) (err error) {
			opts.Kubernetes.Dir, err = filepath.Abs(dir)
			return err
		})
	fs.StringVar(&opts.ReadyFile, "ready-file", "",
		"file to write the kubeconfig's path to once the cluster is ready; removed when it stops")
	if _, err := parse(fs, args,
		`Runs a cluster until SIGINT or SIGTERM. SIGQUIT kills it immediately, which suits a disposable state directory.
An existing state directory resumes with the same data, port and CAs, so its kubeconfigs remain valid.
Everything listens on 127.0.0.1 or on sockets inside the directory.

Prints KUBECONFIG=PATH once the API server is ready, the default namespace has its ServiceAccount, and all
nodes are Ready and untainted. Components that exit are restarted.`); err != nil {
		return err
	}
	opts.APIServerArgs, opts.ControllerArgs = splitAll(apiserverArgs), splitAll(controllerArgs)
	if err := findPrograms(&opts); err != nil {
		return err
	}
	if err := opts.Validate(); err != nil {
		return &usageError{err}
	}
	signal.Ignore(syscall.SIGPIPE) // Keep running if the caller closes stdout after the KUBECONFIG line.
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	defer cancel()
	kill, cancelKill := signal.NotifyContext(context.Background(), syscall.SIGQUIT)
	defer cancelKill()
	opts.Kill = kill.Done()
	return cluster.Up(ctx, opts)
}

// findPrograms sets the programs that the cluster runs, unless a flag has chosen them.
func findPrograms(opts *cluster.Options) (err error) {
	if opts.Executable, err = os.Executable(); err != nil {
		return err
	}
	opts.RealNodePrograms = filepath.Join(filepath.Dir(opts.Executable), "realnode")
	if opts.Kubernetes.Dir == "" {
		opts.Kubernetes, err = kubernetesRelease()
	}
	return err
}

func etcd(args []string) int {
	etcdmain.Main(args) // Main exits the process on failure.
	return exitOK
}

func stop(args []string) error {
	fs := pflag.NewFlagSet("stop", pflag.ContinueOnError)
	dir := fs.String("state", "", "state directory of the cluster (required)")
	timeout := fs.Duration("timeout", time.Minute, "how long to wait for the cluster to stop")
	if _, err := parse(fs, args,
		"Stops the cluster that uses the state directory and waits for all its components to exit."); err != nil {
		return err
	}
	if *dir == "" {
		return &usageError{errors.New("--state is required")}
	}
	path, err := filepath.Abs(*dir)
	if err != nil {
		return err
	}
	err = state.Stop(path, *timeout)
	if errors.Is(err, state.ErrNotRunning) {
		fmt.Println(err)
		return nil
	}
	return err
}

// assets links every upstream program into a directory.
func assets(args []string) error {
	fs := pflag.NewFlagSet("assets", pflag.ContinueOnError)
	dirs, err := parse(fs, args, `Creates DIR with symlinks to this binary for etcd, kube-apiserver, kubectl and the other components.
Each link runs the program of its name. Use DIR as envtest's BinaryAssetsDirectory (KUBEBUILDER_ASSETS).`, "DIR")
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dirs[0], 0o755); err != nil {
		return err
	}
	for name := range upstream {
		link := filepath.Join(dirs[0], name)
		if have, err := os.Readlink(link); err == nil && have == self {
			continue
		}
		// Replace the link atomically, because tests may run this concurrently.
		temporary := fmt.Sprintf("%s.%d", link, os.Getpid())
		if err := os.Symlink(self, temporary); err != nil {
			return err
		}
		if err := os.Rename(temporary, link); err != nil {
			return errors.Join(err, os.Remove(temporary))
		}
	}
	return nil
}

func printVersion(args []string) error {
	if _, err := parse(pflag.NewFlagSet("version", pflag.ContinueOnError), args, "Prints the versions of Kubernetes and etcd."); err != nil {
		return err
	}
	kubernetes, err := kubernetesRelease()
	if err != nil {
		return err
	}
	fmt.Printf("kubernetes %s\netcd v%s\n", kubernetes.Version, etcdversion.Version)
	return nil
}

func splitAll(values []string) []string { return strings.Fields(strings.Join(values, " ")) }

func usage(w *os.File) {
	names := slices.Sorted(maps.Keys(upstream))
	fmt.Fprintf(w, `devcluster is a real Kubernetes control plane in one program, for tests, demos and development.

  devcluster up --state DIR      run a cluster; connect to it with DIR/admin.kubeconfig
  devcluster stop --state DIR    stop a cluster and wait for it to exit
  devcluster kubectl ...         run the kubectl that matches the cluster's version
  devcluster assets DIR          create symlinks for envtest's BinaryAssetsDirectory
  devcluster version             print the versions of Kubernetes and etcd
  devcluster load IMAGE FILE     build an image from a binary and import it into the real node
  devcluster fake-node           run only the fake node
  devcluster help COMMAND        show the flags of a command

Upstream programs available as commands: %s.

Example:
  devcluster up --state /tmp/dev &
  export KUBECONFIG=/tmp/dev/admin.kubeconfig
  devcluster kubectl create deployment web --image=any
`, strings.Join(names, ", "))
}
