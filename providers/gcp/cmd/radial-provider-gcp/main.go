// Command radial-provider-gcp is the cloud provider for Google Cloud. It fulfils the cloud requests of an
// installation whose cloud is gcp. See docs/services/enable.md for installation instructions.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/providers/gcp"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	code := run(ctx, "gcp", os.Args[1:], os.Environ(), os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run runs the provider under the given name. It returns the exit code of provider.Command, or 2 if the process
// was given a key file.
func run(ctx context.Context, name string, args, environ []string, stdout, stderr io.Writer) int {
	home, _ := os.UserHomeDir()
	if err := gcp.RefuseKeyFiles(environ, home); err != nil {
		fmt.Fprintln(stderr, "radial-provider-gcp:", err)
		return 2
	}
	version := "radial-provider-gcp " + core.Version
	var o gcp.Options
	return provider.Command{
		Name: name, Version: version,
		Flags: func(f *flag.FlagSet) { addFlags(f, &o) },
		Connect: func(ctx context.Context, s provider.Settings) (provider.Cloud, error) {
			return gcp.Connect(ctx, s, version, o)
		},
	}.Run(ctx, args, os.LookupEnv, stdout, stderr)
}

func addFlags(f *flag.FlagSet, o *gcp.Options) {
	f.StringVar(&o.Endpoint, "endpoint", "", "address to use for all Google APIs, such as a private endpoint")
	f.StringVar(&o.WorkloadPool, "workload-pool", "",
		"workload identity pool of the cluster (default <project>.svc.id.goog for the cluster's project)")
	f.StringVar(&o.CreatorRole, "secret-creator-role", gcp.DefaultCreatorRole,
		"custom role that lets a service create secrets: a role ID in the account, or a full name")
	f.StringVar(&o.KeeperRole, "secret-keeper-role", gcp.DefaultKeeperRole, "custom role that lets a service manage its own secrets")
	f.DurationVar(&o.KeySettles, "key-settles", 0,
		"age at which a new key is assumed to work if a restart prevents testing it (default 1m, Google's documented delay)")
}
