// Package backup implements radial backup.
package backup

import (
	"cmp"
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
up Radial's own database, use radial server backup.`,
	}
	c.AddCommand(backupCreate(f), backupList(f), backupVerify(f), backupRestore(f), backupDelete(f))
	return c
}

func backupCreate(f *cmdutil.Factory) *cobra.Command {
	var loginSecret string
	o := &options{factory: f, filter: resolve.Filter{LeavesData: true}}
	c := &cobra.Command{
		Use: "create " + resolve.Usage, Short: "Back up a resource now", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Back up a resource and wait until the backup is complete.

The backup goes to the bucket or PVC that the recipe's parameters name. The command deletes the
manual backups there that exceed backupKeep, and names them. It deletes no scheduled backup. With
--bucket or --claim the backup goes to another place, from which nothing is deleted.`,
		Example: `  radial backup create postgreSqlDatabases orders
  radial backup create postgreSqlDatabases orders --bucket https://s3.example.com/backups --bucket-secret keys`,
		PreRunE: o.check,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			s, err := o.existingSource(ctx, cp, args)
			if err != nil {
				return err
			}
			if s.server, err = o.cluster.WithLoginSecret(ctx, s.server, loginSecret); err != nil {
				return err
			}
			if s.archive != nil {
				return o.createBaseBackup(ctx, s)
			}
			b, err := o.cluster.Create(ctx, s.server, s.location)
			if err != nil {
				return err
			}
			return f.Term.ShowResult(b, "Backup %s of %s written to %s (%s).", b.Name, nameOf(*s.resource), s.location, ui.FormatSize(b.Bytes))
		}),
	}
	o.addFlags(c)
	o.kubernetes.AddNamespace(f, c, "namespace of the resource")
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
			archived, err := o.listBaseBackups(c.Context(), s, "")
			if err != nil {
				return err
			}
			return showBackups(f.Term, s, all, archived)
		},
	}
	o.addFlags(c)
	o.addNamespaceFlag(c)
	return c
}

// explainKept advises deleting only the backups whose data lives on in the newest.
func explainKept(term *ui.Terminal, all []backups.Backup) {
	var ancestors, others int
	for _, b := range all {
		if b.Kept == backups.KeptAsAncestor {
			ancestors++
		} else if b.Kept != "" {
			others++
		}
	}

	if others > 0 {
		term.PrintLine(fmt.Sprintf("Note: backupKeep spares the %s of other or unknown data (see KEPT). If the database has lost that data, "+
			"there may be no other copy: restore it with radial backup restore --backup NAME.", ui.Pluralize(others, "backup")))
	}
	if ancestors > 0 {
		term.PrintLine(fmt.Sprintf("Note: backupKeep spares the %s marked %q, whose data was restored and has been backed up since. "+
			"Use radial backup delete if you no longer need that history.", ui.Pluralize(ancestors, "backup"), backups.KeptAsAncestor))
	}
}

func showBackups(term *ui.Terminal, s source, all []backups.Backup, archived []backups.BaseBackup) error {
	if s.server.PrunesBlindly() {
		term.PrintLine("Warning: " + s.name + " has an earlier recipe, whose schedule lets the backups of an empty database displace " +
			"the good ones. Ask for the current one (see radial recipe rollout).")
	} else {
		backups.MarkKept(all)
		explainKept(term, all)
	}

	t := ui.NewTable("BACKUP", "RESOURCE", "TIME", "SIZE", "DATA", "KEPT").WithWide("GROUP", "SERVER", "IMAGE")
	for _, b := range all {
		data := cmp.Or(b.Data, "unknown")
		if b.Empty {
			data = "empty"
		}
		t.Add(b.Name, ui.NameFromID(b.Resource), ui.FormatTime(b.Time), ui.FormatSize(b.Bytes), data, b.Kept,
			ui.GroupFromID(b.Resource), b.Server, b.Image)
	}
	for _, b := range archived {
		all = append(all, b.Backup)
		t.Add(b.Path(), ui.NameFromID(b.Resource), ui.FormatTime(b.Time), ui.FormatSize(b.Bytes), b.Data, "",
			ui.GroupFromID(b.Resource), b.Server, "")
	}
	return ui.ShowList(term, all, t, fmt.Sprintf("No backups found in %s.", s.location))
}
