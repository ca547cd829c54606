package provider

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/config"
	"github.com/radial-project/radial/internal/platform/kube"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Connect creates the Cloud from validated settings. ctx is cancelled on shutdown.
type Connect func(ctx context.Context, s Settings) (Cloud, error)

// Main is the main function of the provider with the given name. It parses flags, reads settings from the
// environment, sets up logging and signals, and calls [Run]. It exits with 0 after SIGTERM or SIGINT, 2 for
// invalid flags or settings, and 1 for other errors.
func Main(name, version string, connect Connect) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	code := Command{Name: name, Version: version, Connect: connect}.Run(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// Command is a provider's command line. Use it instead of [Main] to add flags or change options.
type Command struct {
	// Name is the provider name used in requests. Version is the program's name and version.
	Name, Version string
	Connect       Connect
	// Flags registers additional flags.
	Flags func(*flag.FlagSet)
	// Change modifies the options just before the provider starts.
	Change func(*Options) error
}

// Run runs the command and returns its exit code. Every flag can also be set with the environment variable
// RADIAL_PROVIDER_<FLAG>.
func (c Command) Run(ctx context.Context, args []string, lookup func(string) (string, bool), stdout, stderr io.Writer) int {
	program, _, _ := strings.Cut(c.Version, " ")
	fail := func(code int, err error) int {
		fmt.Fprintf(stderr, "%s: %v\n", program, err)
		return code
	}
	o := Options{}
	var kubeconfigFile, level string
	var version bool
	f := flag.NewFlagSet(program, flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&kubeconfigFile, "kubeconfig", "", "path to a kubeconfig file; defaults to the Pod's ServiceAccount")
	f.StringVar(&level, "log-level", "info", "debug, info, warn or error")
	f.BoolVar(&version, "version", false, "print the version and exit")
	o.addFlags(f)
	if c.Flags != nil {
		c.Flags(f)
	}
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	if version {
		fmt.Fprintln(stdout, c.Version)
		return 0
	}
	if f.NArg() > 0 {
		return fail(2, fmt.Errorf("unexpected argument %q: this command accepts only flags", f.Arg(0)))
	}
	errs := []error{config.Environment(f, "RADIAL_PROVIDER_", lookup)}
	l, err := redact.LogLevel(level)
	errs = append(errs, err)
	s, err := LoadSettings(c.Name, lookup)
	if err := errors.Join(append(errs, err)...); err != nil {
		return fail(2, err)
	}
	o.Settings = s
	o.Log = slog.New(slog.NewJSONHandler(stdout, &slog.HandlerOptions{Level: l}))
	kube.SetLogger(o.Log)
	if o.Config, err = kubeconfig.Load(kubeconfigFile); err != nil {
		return fail(2, fmt.Errorf("load the Kubernetes client configuration: %w", err))
	}
	if o.Cloud, err = c.Connect(ctx, s); err != nil {
		return fail(1, err)
	}
	if c.Change != nil {
		if err := c.Change(&o); err != nil {
			return fail(1, err)
		}
	}
	if err := Run(ctx, o); err != nil {
		return fail(1, err)
	}
	return 0
}

func (o *Options) addFlags(f *flag.FlagSet) {
	f.StringVar(&o.HealthListen, "health-listen", ":8081", "address of /healthz and /readyz; 0 for none")
	f.StringVar(&o.MetricsListen, "metrics-listen", ":8080", "address of /metrics; 0 for none")
	f.DurationVar(&o.Recheck, "recheck", 10*time.Minute, "interval between rechecks of fulfilled requests")
	f.DurationVar(&o.SyncInterval, "sync-interval", 30*time.Second, "interval between refreshes of synced secrets")
	f.DurationVar(&o.RetryMin, "retry-min", time.Second, "initial delay before retrying a waiting or failed request")
	f.DurationVar(&o.RetryMax, "retry-max", 5*time.Minute, "maximum delay between retries")
	f.DurationVar(&o.CallTimeout, "call-timeout", time.Minute, "timeout for each cloud call")
	f.IntVar(&o.Concurrency, "concurrency", 16, "maximum number of requests reconciled concurrently")
}
