// Package backup implements radial backup.
package backup

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
)

// NewCommand returns radial backup.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "backup", Aliases: []string{"backups"}, Short: "Back up and restore the data of a resource",
		Long: `Back up and restore the data services of the bundled recipes, and any PostgreSQL, MySQL or MongoDB
database that has connection data.

Each command runs a Job in the resource's namespace with your own Kubernetes credentials. To back
up the control plane's own store, use radial server backup.`,
	}
	c.AddCommand(backupCreate(f), backupList(f), backupRestore(f))
	return c
}

func backupCreate(f *cmdutil.Factory) *cobra.Command {
	var loginSecret string
	o := &options{factory: f}
	c := &cobra.Command{
		Use: "create " + resolve.Usage, Short: "Back up a resource now", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Back up a resource and wait until the backup is complete.

The backup goes to the bucket or claim that the recipe's parameters name, where it counts toward
backupKeep. With --bucket or --claim it goes to another place, from which nothing is deleted.`,
		Example: `  radial backup create postgreSqlDatabases orders
  radial backup create postgreSqlDatabases orders --bucket https://s3.example.com/backups --bucket-secret keys`,
		PreRunE: o.check,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			if err := o.connect(); err != nil {
				return err
			}
			r, err := cp.Names.Lookup(ctx, o.filter, args, resolve.Member)
			if err != nil {
				return err
			}
			s, err := o.sourceOf(ctx, cp, r)
			if err != nil {
				return err
			}
			if s.server, err = o.cluster.WithLoginSecret(ctx, s.server, loginSecret); err != nil {
				return err
			}
			b, err := o.cluster.Create(ctx, s.server, s.location)
			if err != nil {
				return err
			}
			return f.Term.ShowResult(b, "Backup %s of %s written to %s (%s).", b.Name, nameOf(r), s.location, ui.FormatSize(b.Bytes))
		}),
	}
	o.addFlags(c)
	c.Flags().StringVar(&loginSecret, "login-secret", "", backups.LoginSecretUsage)
	return c
}

func backupList(f *cmdutil.Factory) *cobra.Command {
	o := &options{factory: f, filter: resolve.Filter{ReadOnly: true}}
	c := &cobra.Command{
		Use: "list [" + resolve.Usage + "]", Aliases: []string{"ls"}, Short: "List complete backups", Args: cobra.MaximumNArgs(2),
		Annotations:       cmdutil.Formats("wide", "name"),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `List the complete backups of a resource, from the oldest to the newest.

For a resource that was deleted, name the place with --bucket or --claim. Without a resource, the
command lists all backups there and needs no control plane.`,
		Example: `  radial backup list postgreSqlDatabases orders
  radial backup list --bucket https://s3.example.com/backups --bucket-secret keys -n shop`,
		PreRunE: o.check,
		RunE: func(c *cobra.Command, args []string) error {
			if err := o.connect(); err != nil {
				return err
			}
			s, err := o.findSource(c.Context(), o.filter, args)
			if err != nil {
				return err
			}
			all, err := o.list(c.Context(), s, "")
			if err != nil {
				return err
			}
			t := ui.NewTable("BACKUP", "RESOURCE", "TIME", "SIZE").WithWide("GROUP", "SERVER", "IMAGE")
			for _, b := range all {
				t.Add(b.Name, ui.NameFromID(b.Resource), ui.FormatTime(b.Time), ui.FormatSize(b.Bytes), ui.GroupFromID(b.Resource), b.Server, b.Image)
			}
			return ui.ShowList(f.Term, all, t, fmt.Sprintf("No backups found in %s.", s.location))
		},
	}
	o.addFlags(c)
	o.addNamespaceFlag(c)
	return c
}
