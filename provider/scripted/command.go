package scripted

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/radial-project/radial/provider"
)

// Main runs the scripted provider and returns its exit code. The provider's name is the value of
// ANKKA_CLOUD_PROVIDER, and the id of its installation defaults to "scripted".
func Main(ctx context.Context, args []string, lookup func(string) (string, bool), stdout, stderr io.Writer) int {
	name, _ := lookup("ANKKA_CLOUD_PROVIDER")
	var file, remote, listen, lie, readyFile string
	return provider.Command{
		Name: name, Version: Version,
		Flags: func(f *flag.FlagSet) {
			f.StringVar(&file, "account-file", "", "file to store the simulated account in; defaults to memory")
			f.StringVar(&remote, "account", "", "loopback URL of a process that serves the account")
			f.StringVar(&listen, "account-listen", "", "loopback address to serve the account and its records (GET /records) on")
			f.StringVar(&lie, "lie", "", "protocol violation to inject, for testing the conformance suite")
			f.StringVar(&readyFile, "ready-file", "", "file to write once the provider has listed the requests")
		},
		Connect: func(ctx context.Context, _ provider.Settings) (provider.Cloud, error) {
			if remote != "" {
				if file != "" || listen != "" {
					return nil, errors.New("--account cannot be combined with --account-file or --account-listen")
				}
				r, err := NewRemote(remote)
				return Cloud{r}, err
			}
			a, err := NewAccount(file)
			if err == nil && listen != "" {
				err = serve(ctx, a, listen)
			}
			return Cloud{a}, err
		},
		Change: func(o *provider.Options) error {
			o.ReadyFile = readyFile
			if lie == "" {
				return nil
			}
			return Lie(o, lie)
		},
	}.Run(ctx, args, withInstallation(lookup), stdout, stderr)
}

// withInstallation gives the installation's id a default. A real provider has none, because two installations with the same id
// would take over each other's buckets and revoke each other's keys.
func withInstallation(lookup func(string) (string, bool)) func(string) (string, bool) {
	return func(name string) (string, bool) {
		value, ok := lookup(name)
		if !ok && name == provider.EnvInstallation {
			return "scripted", true
		}
		return value, ok
	}
}

func serve(ctx context.Context, a *Account, address string) error {
	host, _, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		return fmt.Errorf("--account-listen %q is not a loopback address with a port", address)
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	s := &http.Server{Handler: a, ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = s.Close() })
	go func() { _ = s.Serve(l) }()
	return nil
}
