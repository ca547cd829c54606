// Package backup declares the subcommands of radial backup and their flags. Package workflow has their steps.
package backup

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/backups/workflow"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
)

// NewCommand returns radial backup.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "backup", Aliases: []string{"backups"}, Short: "Back up and restore the data of a resource",
		Example: `  radial backup list orders -n shop
  radial backup create orders -n shop
  radial backup restore orders -n shop --new orders-restored`,
		Long: `Back up and restore the data services of the bundled recipes, and any PostgreSQL, MySQL or MongoDB
database that has connection data.

Each command runs a Job in the resource's namespace with your own Kubernetes credentials. To back
up Radial's own database, use radial server backup.`,
	}
	c.AddCommand(backupSetup(f), backupCreate(f), backupList(f), backupVerify(f), backupRestore(f), backupDelete(f))
	return c
}

func backupCreate(f *cmdutil.Factory) *cobra.Command {
	o := &workflow.Create{Options: workflow.Options{Factory: f, Filter: resolve.Filter{LeavesData: true}}}
	c := &cobra.Command{
		Use: "create " + resolve.Usage, Short: "Back up a resource now", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Back up a resource and wait until the backup is complete.

The backup goes to the bucket or PVC that the recipe's parameters name. The command deletes the
manual backups there that exceed backupKeep, and names them. It deletes no scheduled backup. With
--bucket or --claim the backup goes to another place, from which nothing is deleted.`,
		Example: `  radial backup create postgreSqlDatabases orders
  radial backup create postgreSqlDatabases orders --bucket https://s3.example.com/backups --bucket-secret keys`,
		PreRunE: func(c *cobra.Command, args []string) error { return check(c, &o.Options, args) },
		RunE:    f.Connected(o.Run),
	}
	addFlags(c, &o.Options)
	o.Kubernetes.AddNamespace(f, c, "namespace of the resource")
	c.Flags().StringVar(&o.LoginSecret, "login-secret", "", backups.LoginSecretUsage)
	return c
}

func backupList(f *cmdutil.Factory) *cobra.Command {
	o := &workflow.Options{Factory: f, Filter: resolve.Filter{ReadOnly: true}}
	c := &cobra.Command{
		Use: "list [" + resolve.Usage + "]", Aliases: []string{"ls"}, Short: "List complete backups", Args: cobra.MaximumNArgs(2),
		Annotations:       cmdutil.Formats("wide", "name"),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `List the complete backups of a resource, from the oldest to the newest.

For a resource that was deleted, name the place with --bucket or --claim. Without a resource, the
command lists all backups there and needs no control plane.`,
		Example: `  radial backup list postgreSqlDatabases orders
  radial backup list --bucket https://s3.example.com/backups --bucket-secret keys -n shop`,
		PreRunE: func(c *cobra.Command, args []string) error { return check(c, o, args) },
		RunE:    func(c *cobra.Command, args []string) error { return o.List(c.Context(), args) },
	}
	addFlags(c, o)
	addNamespaceFlag(c, o)
	return c
}

func backupVerify(f *cmdutil.Factory) *cobra.Command {
	o := &workflow.Verify{Options: workflow.Options{Factory: f, Filter: resolve.Filter{LeavesData: true}}}
	c := &cobra.Command{
		Use: "verify " + resolve.Usage, Short: "Verify that a backup can be restored", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Restore a backup of PostgreSQL, MySQL or MongoDB into a throwaway server, and read every table.

The server runs inside the pod of one Job, without a token, a password or an open port. The database
itself is not touched. If the pod has too little room, the command fails with "not verified".`,
		Example: `  radial backup verify postgreSqlDatabases orders
  radial backup verify postgreSqlDatabases orders --backup 2026-05-04 --disk 50Gi`,
		PreRunE: func(c *cobra.Command, args []string) error {
			return cmp.Or(checkSelection(c), check(c, &o.Options, args))
		},
		RunE: f.Connected(o.Run),
	}
	addFlags(c, &o.Options)
	o.Kubernetes.AddNamespace(f, c, "namespace of the resource")
	flags := c.Flags()
	flags.StringVar(&o.Backup, "backup", "", "name of the backup, its start, or SERVER/NAME (default: the newest)")
	flags.StringVar(&o.Room.Disk, "disk", "", "disk for the backup and the restored data (default: backupVerifyDisk, or 10Gi)")
	flags.StringVar(&o.Room.Memory, "memory", "", "memory of the throwaway server (default: backupVerifyMemory, or 1Gi)")
	return c
}

func backupDelete(f *cmdutil.Factory) *cobra.Command {
	o := &workflow.Delete{Options: workflow.Options{Factory: f}}
	c := &cobra.Command{
		Use: "delete " + resolve.Usage, Aliases: []string{"rm"}, Short: "Delete one backup of a resource", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Permanently delete one backup of a resource.

backupKeep deletes only the backups of the database's present data. radial backup list marks the
others as kept. Unless it marks them "ancestor", they may be the only copies of lost data.`,
		Example: `  radial backup delete postgreSqlDatabases orders --backup 2026-05-04`,
		PreRunE: func(c *cobra.Command, args []string) error {
			if o.Backup == "" {
				return exit.Usagef("name the backup with --backup (see radial backup list)")
			}
			return check(c, &o.Options, args)
		},
		RunE: f.Connected(o.Run),
	}
	addFlags(c, &o.Options)
	o.Kubernetes.AddNamespace(f, c, "namespace of the resource")
	c.Flags().StringVar(&o.Backup, "backup", "", "name of the backup, or its start")
	cmdutil.ConfirmFlag(c, &o.Yes)
	return c
}
