// Package kube holds the start-up code that Radial's Kubernetes controllers share: flags, logging, exit codes and
// the connection to the API server.
package kube

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/config"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/platform/librarylog"
	"github.com/radial-project/radial/internal/platform/memory"
)

// Program has the flags that radial-controller and radial-operator share. Each embeds it in its configuration.
type Program struct {
	Kubeconfig    string
	HealthListen  string
	MetricsListen string
	LeaderElect   bool
	LogLevel      string

	name    string
	version bool
	log     *slog.Logger
}

// Parse adds the shared flags to f and parses args. A flag that is not given is read from the variable RADIAL_<FLAG>.
// check validates the program's own settings.
func (p *Program) Parse(f *flag.FlagSet, args []string, lookup func(string) (string, bool), check func() error) error {
	p.name = f.Name()
	f.StringVar(&p.Kubeconfig, "kubeconfig", "", "path of the cluster's kubeconfig; if empty, the pod's ServiceAccount is used")
	f.StringVar(&p.HealthListen, "health-listen", ":8081", "listen address of /healthz and /readyz; 0 disables them")
	f.StringVar(&p.MetricsListen, "metrics-listen", ":9090", "listen address of /metrics; 0 disables it")
	f.BoolVar(&p.LeaderElect, "leader-elect", false, "elect one leader among replicas")
	f.StringVar(&p.LogLevel, "log-level", "info", "debug, info, warn or error")
	format := f.String("log-format", "json", "json or text")
	f.BoolVar(&p.version, "version", false, "print the version")
	if err := f.Parse(args); err != nil {
		return err
	}
	if f.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; only flags are accepted, see --help", f.Arg(0))
	}
	envErr := config.Environment(f, "RADIAL_", lookup)
	if p.version {
		return envErr
	}
	var logErr error
	p.log, logErr = config.Logger(p.LogLevel, *format, os.Stdout)
	return errors.Join(envErr, logErr, check())
}

// Main takes the result of Parse and calls run with a context that is canceled on SIGINT or SIGTERM. It exits
// with 2 for invalid usage and with 1 for any other failure.
func (p *Program) Main(parseErr error, run func(context.Context, *rest.Config, *slog.Logger) error) {
	switch {
	case errors.Is(parseErr, flag.ErrHelp):
		return
	case parseErr != nil:
		p.exit(2, parseErr)
	case p.version:
		fmt.Println(p.name, core.Version)
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	SetLogger(p.log)
	cfg, err := kubeconfig.Load(p.Kubeconfig)
	if err != nil {
		p.exit(1, fmt.Errorf("cannot find the cluster; specify --kubeconfig outside a pod: %w", err))
	}
	cfg.QPS = -1 // The API server's priority and fairness limits the requests.
	cfg.UserAgent = p.name + "/" + core.Version
	go memory.ReleaseWhenIdle(ctx)
	if err := run(ctx, cfg, p.log); err != nil {
		p.exit(1, err)
	}
}

func (p *Program) exit(code int, err error) {
	fmt.Fprintf(os.Stderr, "%s: %v\n", p.name, err)
	os.Exit(code)
}

// SetLogger sends the logs of controller-runtime and client-go to log.
func SetLogger(log *slog.Logger) {
	logger := logr.FromSlogHandler(librarylog.Handler(log))
	ctrl.SetLogger(logger)
	klog.SetLogger(logger)
}

// EveryReplica is a manager.Runnable that runs whether or not this replica is the leader.
type EveryReplica func(context.Context) error

// Start implements manager.Runnable.
func (f EveryReplica) Start(ctx context.Context) error { return f(ctx) }

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (EveryReplica) NeedLeaderElection() bool { return false }
