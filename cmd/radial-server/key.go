package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store/address"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/seal/keysource"
)

// keyOptions configures the key that wraps the data keysets, and their rotation.
type keyOptions struct {
	file       string
	uri        string
	former     []string
	formerFile string
	maxAge     time.Duration
	grace      time.Duration
	rate       int
}

func (k *keyOptions) addFlags(f *pflag.FlagSet) {
	f.StringVar(&k.file, "key-file", "",
		"`file` with the key that protects stored secrets (created if missing; default: the store's path plus .key)")
	f.StringVar(&k.uri, "key", "",
		"`URI` of that key, instead of --key-file: file:///path, secret://namespace/name/key or kms+unix:///path/of/plugin.sock")
	f.StringSliceVar(&k.former, "former-key", nil, "`URI` of a previous key that --key replaces; its keysets are re-encrypted")
	f.StringVar(&k.formerFile, "former-key-file", "", "`file` that was --key-file before, and is used like --former-key if it exists")
	f.DurationVar(&k.maxAge, "keyset-max-age", seal.DefaultMaxAge, "age at which the data keyset is rotated; -1s disables automatic rotation")
	f.DurationVar(&k.grace, "keyset-grace", seal.DefaultGrace,
		"how long to retain an unused data keyset before destroying it")
	f.IntVar(&k.rate, "keyset-rate", seal.DefaultRate, "number of resources to re-encrypt per second during a rotation")
}

func (k *keyOptions) validate(storeAddress address.Address) error {
	switch {
	case k.uri != "" && k.file != "":
		return fmt.Errorf("--key and --key-file are both set: use only one")
	case k.uri == "" && len(k.former) > 0:
		return fmt.Errorf("--former-key requires --key: with a key file, add former keys as extra lines")
	case k.maxAge == 0:
		return fmt.Errorf("--keyset-max-age is 0: it must be positive, or negative to disable automatic rotation")
	case k.grace < time.Minute:
		return fmt.Errorf("--keyset-grace is %s: it must be at least 1m so that in-flight requests can finish", k.grace)
	case k.rate < 1:
		return fmt.Errorf("--keyset-rate is %d: it must be at least 1", k.rate)
	}
	if k.uri == "" && k.file == "" {
		if storeAddress.File == "" {
			return fmt.Errorf("--key-file is missing: if the store is not a file, " +
				"set --key-file or --key to the key that protects stored secrets")
		}
		k.file = storeAddress.File + ".key"
	}
	return nil
}

// open loads the key. kubeconfigFile selects the cluster for secret:// URIs; if it is empty, the in-cluster
// configuration is used.
func (k *keyOptions) open(ctx context.Context, kubeconfigFile string) (seal.KEK, error) {
	if k.uri == "" {
		return seal.LoadOrCreateKey(k.file)
	}
	return keysource.Open(ctx, k.uri, k.former, keysource.Options{Cluster: func() (*rest.Config, error) {
		config, err := kubeconfig.Load(kubeconfigFile)
		if err == nil {
			config.UserAgent = "radial-server/" + core.Version
		}
		return config, err
	}})
}

// withFormerFile adds the key of --former-key-file, so that a server which has generated its key still starts when it is given another.
func (k *keyOptions) withFormerFile(ctx context.Context, current seal.KEK, log *slog.Logger) seal.KEK {
	_, former, err := readKeyFile(ctx, k.formerFile)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			log.Warn("ignoring --former-key-file", "error", err.Error())
		}
		return current
	}

	probe, err := former.Wrap(ctx, nil, nil)
	if err == nil {
		_, _, err = current.Unwrap(ctx, probe, nil)
	}
	if err != nil {
		log.Warn("earlier backups need a former key: print it with radial-server print-key, and add it to the keys as a further line",
			"former", k.formerFile, "keys", current.Source())
	}
	return seal.WithFormer(current, former)
}

// readKeyFile reads a key file once, and returns its text and its keys.
func readKeyFile(ctx context.Context, path string) (string, seal.KEK, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", nil, err
	}
	key, err := seal.NewTextKEK(ctx, path, func(context.Context) (string, error) { return string(content), nil })
	return string(content), key, err
}

func newPrintKeyCommand() *cobra.Command {
	return &cobra.Command{
		Use: "print-key FILE", Short: "Print a key file, for kubectl exec in an image without a shell", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			text, _, err := readKeyFile(c.Context(), args[0])
			if err == nil {
				_, err = fmt.Fprint(c.OutOrStdout(), text)
			}
			return err
		},
	}
}

func (k *keyOptions) rotationOptions() server.KeyOptions {
	return server.KeyOptions{MaxAge: k.maxAge, Grace: k.grace, Rate: k.rate}
}
