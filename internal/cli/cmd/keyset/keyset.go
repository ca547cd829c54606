// Package keyset implements radial keyset.
package keyset

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/store/seal"
)

// NewCommand returns radial keyset.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "keyset", Aliases: []string{"keysets"}, Short: "Manage the keysets that encrypt sensitive values"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the versions of the data keyset and the rotation status", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			k, err := cp.API.Keysets(ctx)
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: k, Table: keysetTable(k)})
		}),
	}
	rotate := &cobra.Command{
		Use: "rotate", Short: "Start a keyset rotation", Args: cobra.NoArgs,
		Long: `Start a keyset rotation without waiting for it. The control plane adds a keyset and starts using it
once every replica has loaded it. It then re-encrypts existing values in the background and disables
the older keysets. Check the progress with radial keyset list.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			k, err := cp.API.RotateKeysets(ctx)
			if err != nil {
				return err
			}
			t := keysetTable(k)
			t.Footer += "The rotation continues in the background. Check its progress with radial keyset list."
			return f.Term.Show(ui.View{Data: k, Table: t})
		}),
	}
	c.AddCommand(list, rotate, keysetKeyCommand(f))
	return c
}

func keysetTable(k arm.Keysets) ui.Table {
	t := ui.Table{Columns: []string{"VERSION", "STATE", "CREATED", "CHANGED"}, Empty: "There are no keysets yet."}
	for _, v := range k.Versions {
		t.Add(strconv.FormatInt(v.Version, 10), v.State, ui.FormatTime(v.Created), ui.FormatTime(v.Changed))
	}
	if len(k.Waiting) > 0 {
		t.Footer = fmt.Sprintf("Not yet loaded by %s.\n", strings.Join(k.Waiting, ", "))
	}
	return t
}

func keysetKeyCommand(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "new-key", Short: "Generate a key encryption key, which protects the keysets", Args: cobra.NoArgs,
		Annotations: cmdutil.WithoutJSONPath(),
		Long: `Generate a key and print it as a line for a key file, or for the Secret named by the server's --key
flag. The key is not stored or sent anywhere.

For a new control plane, use it as the only line. To replace the key of a running server, add it
above the existing lines. The server re-encrypts the keysets within a minute. Keep the old lines,
because earlier backups need them.`,
		RunE: func(c *cobra.Command, _ []string) error {
			key, err := seal.NewKey(rand.Reader)
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(f.Term.Out, key)
			return err
		},
	}
}
