package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/store/seal"
)

func keysetCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "keyset", Aliases: []string{"keysets"}, Short: "Manage the keysets that encrypt sensitive values"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the versions of the data keyset and the rotation status", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			k, err := cp.api.Keysets(ctx)
			if err != nil {
				return err
			}
			return f.term.show(view{data: k, table: keysetTable(k)})
		}),
	}
	rotate := &cobra.Command{
		Use: "rotate", Short: "Start a keyset rotation", Args: cobra.NoArgs,
		Long: `Start a keyset rotation without waiting for it. The control plane adds a keyset and starts using it
once every replica has loaded it. It then re-encrypts existing values in the background and disables
the older keysets. Check the progress with radial keyset list.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			k, err := cp.api.RotateKeysets(ctx)
			if err != nil {
				return err
			}
			t := keysetTable(k)
			t.footer += "The rotation continues in the background. Check its progress with radial keyset list."
			return f.term.show(view{data: k, table: t})
		}),
	}
	c.AddCommand(list, rotate, keysetKeyCommand(f))
	return c
}

func keysetTable(k arm.Keysets) table {
	t := table{columns: []string{"VERSION", "STATE", "CREATED", "CHANGED"}, empty: "There are no keysets yet."}
	for _, v := range k.Versions {
		t.add(strconv.FormatInt(v.Version, 10), v.State, formatTime(v.Created), formatTime(v.Changed))
	}
	if len(k.Waiting) > 0 {
		t.footer = fmt.Sprintf("Not yet loaded by %s.\n", strings.Join(k.Waiting, ", "))
	}
	return t
}

func keysetKeyCommand(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "new-key", Short: "Generate a key for wrapping the keysets", Args: cobra.NoArgs,
		Long: `Generate a key and print it as a line for a key file, or for the Secret named by the server's --key
flag. The key is not stored or sent anywhere.

For a new control plane, use it as the only line. To replace the key of a running server, add it
above the existing lines. The server rewraps the keysets within a minute, after which you can remove
the old lines.`,
		RunE: func(c *cobra.Command, _ []string) error {
			key, err := seal.NewKey(rand.Reader)
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(f.term.Out, key)
			return err
		},
	}
}
