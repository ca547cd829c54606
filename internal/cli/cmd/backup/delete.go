package backup

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
)

type deleteOptions struct {
	options
	backup string
	yes    bool
}

func backupDelete(f *cmdutil.Factory) *cobra.Command {
	o := &deleteOptions{options: options{factory: f}}
	c := &cobra.Command{
		Use: "delete " + resolve.Usage, Aliases: []string{"rm"}, Short: "Delete one backup of a resource", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Permanently delete one backup of a resource.

backupKeep deletes only the backups of the database's present data. radial backup list marks the
others as kept. Unless it marks them "ancestor", they may be the only copies of lost data.`,
		Example: `  radial backup delete postgreSqlDatabases orders --backup 2026-05-04`,
		PreRunE: func(c *cobra.Command, args []string) error {
			if o.backup == "" {
				return exit.Usagef("name the backup with --backup (see radial backup list)")
			}
			return o.check(c, args)
		},
		RunE: f.Connected(o.run),
	}
	o.addFlags(c)
	o.kubernetes.AddNamespace(f, c, "namespace of the resource")
	c.Flags().StringVar(&o.backup, "backup", "", "name of the backup, or its start")
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

func (o *deleteOptions) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	s, err := o.existingSource(ctx, cp, args)
	if err != nil {
		return err
	}
	if s.archive != nil {
		return exit.Usagef("%s has an archive, from which Radial deletes nothing: lower backupKeep, or name a dump with --bucket", s.name)
	}
	all, err := o.list(ctx, s, "")
	if err != nil {
		return err
	}
	b, err := backups.SelectOnly(all, o.backup)
	if err != nil {
		return err
	}

	if err := cp.Term.Confirm(o.yes, fmt.Sprintf("Delete backup %s of %s from %s?", b.Name, nameOf(*s.resource), s.location)); err != nil {
		return err
	}
	if err := o.cluster.Delete(ctx, s.server, s.location, b); err != nil {
		return err
	}
	return cp.Term.ShowResult(b, "Backup %s deleted.", b.Name)
}
