package backup

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
)

type verifyOptions struct {
	options
	backup string
	room   backups.Room
}

func backupVerify(f *cmdutil.Factory) *cobra.Command {
	o := &verifyOptions{options: options{factory: f, filter: resolve.Filter{LeavesData: true}}}
	c := &cobra.Command{
		Use: "verify " + resolve.Usage, Short: "Verify that a backup can be restored", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Restore a backup of PostgreSQL, MySQL or MongoDB into a throwaway server, and read every table.

The server runs inside the pod of one Job, without a token, a password or an open port. The database
itself is not touched. If the pod has too little room, the command fails with "not verified".`,
		Example: `  radial backup verify postgreSqlDatabases orders
  radial backup verify postgreSqlDatabases orders --backup 2026-05-04 --disk 50Gi`,
		PreRunE: o.check,
		RunE:    f.Connected(o.run),
	}
	o.addFlags(c)
	o.kubernetes.AddNamespace(f, c, "namespace of the resource")
	flags := c.Flags()
	flags.StringVar(&o.backup, "backup", "", "name of the backup, its start, or SERVER/NAME (default: the newest)")
	flags.StringVar(&o.room.Disk, "disk", "", "disk for the backup and the restored data (default: backupVerifyDisk, or 10Gi)")
	flags.StringVar(&o.room.Memory, "memory", "", "memory of the throwaway server (default: backupVerifyMemory, or 1Gi)")
	return c
}

func (o *verifyOptions) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	s, err := o.existingSource(ctx, cp, args)
	if err != nil {
		return err
	}
	if s.archive != nil {
		return exit.Usagef("%s has an archive, which a recovery verifies: run radial backup restore, or verify a dump with --bucket", s.name)
	}
	product, err := s.server.VerifiableProduct()
	if err != nil {
		return err
	}

	all, err := o.list(ctx, s, backups.ServerOf(o.backup))
	if err != nil {
		return err
	}
	if o.backup == "" && len(all) > 0 {
		all = all[len(all)-1:] // A proof changes nothing, so it need not ask which data is meant.
	}
	b, err := backups.Select(all, o.backup)
	if err != nil {
		return err
	}
	if b.IsOfClient() && s.server.Login == nil {
		if s.server, err = o.cluster.Client(ctx, cp, *s.resource); err != nil {
			return err
		}
	}

	proof, err := o.cluster.Verify(ctx, s.server, s.location, b, o.room, b == all[len(all)-1])
	if err != nil {
		return err
	}
	if proof.Tables == 0 {
		cp.Term.PrintLine("Warning: this is a backup of an empty database.")
	}
	return cp.Term.ShowResult(proof, "Backup %s of %s is verified: it restores %s in %s.",
		b.Name, nameOf(*s.resource), ui.Pluralize(proof.Rows, product.Row), ui.Pluralize(proof.Tables, product.Table))
}
