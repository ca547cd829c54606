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
	c := &cobra.Command{Use: "keyset", Aliases: []string{"keysets"}, Short: "Keysets: what the sensitive values are sealed with"}
	list := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the versions of the data keyset, and how a rotation stands", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			k, err := cp.api.Keysets(ctx)
			if err != nil {
				return err
			}
			return f.term.show(view{data: k, table: keysetTable(k)})
		}),
	}
	rotate := &cobra.Command{
		Use: "rotate", Short: "Begin to seal with a new keyset", Args: cobra.NoArgs,
		Long: `Begins a rotation and returns: the control plane adds a keyset, seals with it when every replica has loaded
it, seals again in the background what older ones have sealed, and disables those. radial keyset list shows
how far it is.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			k, err := cp.api.RotateKeysets(ctx)
			if err != nil {
				return err
			}
			t := keysetTable(k)
			t.footer += "The rotation goes on by itself: radial keyset list shows how it stands."
			return f.term.show(view{data: k, table: t})
		}),
	}
	c.AddCommand(list, rotate, keysetKeyCommand(f))
	return c
}

func keysetTable(k arm.Keysets) table {
	t := table{columns: []string{"VERSION", "STATE", "CREATED", "CHANGED"}, empty: "There are no keysets yet."}
	for _, v := range k.Versions {
		t.add(strconv.FormatInt(v.Version, 10), v.State, clock(v.Created), clock(v.Changed))
	}
	if len(k.Waiting) > 0 {
		t.footer = fmt.Sprintf("Not yet loaded by %s.\n", strings.Join(k.Waiting, ", "))
	}
	return t
}

func keysetKeyCommand(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "new-key", Short: "Print a new key to wrap the keysets with", Args: cobra.NoArgs,
		Long: `Prints a line for a key file or for the Secret that the server's --key names. Alone it is the key of a new
control plane. Above the lines that are there it takes their place, while the server runs: it wraps the
keysets anew within a minute, and then the old lines may go. Nothing is stored or sent anywhere.`,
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
