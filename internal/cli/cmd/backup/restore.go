package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

type restoreOptions struct {
	options
	backup, into      string
	inPlace, all, yes bool
	skipSpaceCheck    bool
	newName           string
	set, parameters   []string

	point backups.RecoveryPoint
	// recovers is set once it is known that the new resource gets its data from an archive.
	recovers bool
	// temporary means that the new resource has no clients, and is deleted after its data has been copied.
	temporary bool
	// locations has, by namespace, where --all has looked for backups.
	locations map[string][]backups.Location
}

// restoreResult is the output of radial backup restore.
type restoreResult struct {
	Resource string         `json:"resource"`
	Created  bool           `json:"created"`
	Backup   backups.Backup `json:"backup"`
}

// Argument implements [ui.Named].
func (r restoreResult) Argument() string { return r.Resource }

func backupRestore(f *cmdutil.Factory) *cobra.Command {
	o := &restoreOptions{options: options{factory: f}}
	c := &cobra.Command{
		Use: "restore [" + resolve.Usage + "]", Short: "Restore a backup into a new or an existing resource", Args: cobra.MaximumNArgs(2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Restore a backup of a resource, and wait until the restore is complete.

By default the data goes into a new resource with the settings of the old one, which is not
changed. If a Recipe object owns the old resource, the command creates a Recipe. --in-place and
--into overwrite the data of an existing resource, which keeps its user and password.
The archive of CloudNativePG fills only a new resource, up to its end or to --time.

For a resource that was deleted, name the place of its backups with --bucket or --claim.

With --all, the command fills each empty database of an environment from its newest backup that has
data, and names the others. It overwrites nothing, so it is safe to repeat. The clients that wait for
a database start as soon as it is filled, and the command names the releases that have timed out.`,
		Example: `  radial backup restore postgreSqlDatabases orders
  radial backup restore postgreSqlDatabases orders --backup 2026-05-04 --in-place
  radial backup restore postgreSqlDatabases orders --new orders-18 -p image=docker.io/library/postgres:18
  radial backup restore --all -e production`,
		PreRunE: o.check,
		RunE:    f.Connected(o.run),
	}
	o.addFlags(c)
	o.addNamespaceFlag(c)
	flags := c.Flags()
	flags.StringVar(&o.backup, "backup", "", "name of the backup, its start, or SERVER/NAME (default: the newest)")
	flags.BoolVar(&o.all, "all", false, "fill every empty database of the environment that has backups")
	flags.BoolVar(&o.inPlace, "in-place", false, "overwrite the data of the resource itself")
	flags.StringVar(&o.into, "into", "", "name or id of an existing resource whose data is overwritten")
	flags.StringVar(&o.newName, "new", "", "name of the new resource (default: NAME-restored, or NAME if that was deleted)")
	flags.StringArrayVar(&o.set, "set", nil, "property of the new resource as path=value; the value may be JSON (may be repeated)")
	flags.StringArrayVarP(&o.parameters, "parameter", "p", nil, "recipe parameter of the new resource as name=value (may be repeated)")
	flags.BoolVar(&o.skipSpaceCheck, "skip-space-check", false, "restore without checking the free space on the server's volume")
	o.addRecoveryFlags(flags)
	c.Flag("environment").Usage = "environment of the old and the new resource, or with an id or --group only of the new one"
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

func (o *restoreOptions) check(c *cobra.Command, args []string) error {
	switch {
	case o.all:
		return o.checkAll(args)
	case len(args) == 0:
		return exit.Usagef("name a resource as TYPE NAME, or use --all with --environment")
	case o.inPlace && o.into != "":
		return exit.Usagef("--in-place and --into cannot be used together")
	case (o.inPlace || o.into != "") && (o.newName != "" || len(o.set)+len(o.parameters) > 0):
		return exit.Usagef("--new, --set and --parameter describe a new resource: use them without --in-place and --into")
	case o.newName != "":
		if err := cmdutil.ValidateName("resource", o.newName); err != nil {
			return err
		}
	}
	if err := o.assign(map[string]any{}, map[string]any{}); err != nil {
		return err
	}
	return o.options.check(c, args)
}

// assign applies --set and --parameter.
func (o *restoreOptions) assign(properties, parameters map[string]any) error {
	// The source keeps its named Service, and with it its clients.
	maps.DeleteFunc(parameters, func(name string, _ any) bool { return strings.EqualFold(name, "serviceName") })

	return cmp.Or(input.Assign("set", properties, o.set), input.Assign("parameter", parameters, o.parameters))
}

func (o *restoreOptions) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	if err := o.connect(); err != nil {
		return err
	}
	o.cluster.SkipSpaceCheck = o.skipSpaceCheck
	if o.all {
		return o.restoreAll(ctx, cp)
	}
	from, err := o.findOrigin(ctx, cp, args)
	if err != nil {
		return err
	}
	if done, err := o.tryArchive(ctx, cp, from); done {
		return err
	}
	target, err := o.existingTarget(ctx, cp, from)
	if err != nil {
		return err
	}
	all, err := o.list(ctx, from, backups.ServerOf(o.backup))
	if err != nil {
		return err
	}
	b, err := backups.Select(all, o.backup)
	if len(all) == 0 && len(from.namesakes)+len(from.otherGroups) > 0 {
		return fmt.Errorf("%w; to copy the data of another environment, name its resource by id or with --group", err)
	} else if err != nil {
		return err
	}
	created := target == nil
	if created {
		if target, err = o.createTarget(ctx, cp, from, b); err != nil {
			return err
		}
	}
	if err := o.restore(ctx, cp, from, b, target, created); err != nil {
		if created && ctx.Err() == nil {
			return fmt.Errorf("%w\nThe new resource %[2]s remains: try again with --into %[2]s, or delete it", err, target.Name)
		}
		return err
	}
	if !b.Empty || b.Time.Before(holdOf(target.Resource).Time) {
		recordRestore(ctx, cp, *target)
	}
	what := nameOf(*target)
	if created {
		what = "the new resource " + what
	}
	return cp.Term.ShowResult(restoreResult{Resource: target.ID, Created: created, Backup: b}, "Backup %s restored into %s.", b.Name, what)
}

// recordRestore closes the reports that a resource has lost its data. One of data that still exists stays open, because that is newer
// than the backup.
func recordRestore(ctx context.Context, cp *cmdutil.ControlPlane, r resolve.Resource) {
	if len(client.AbandonedBy(r.Resource)) == 0 {
		return
	}
	if err := cp.API.RecordCopy(ctx, r.ParsedID, r.ParsedID); err != nil {
		cp.Term.PrintLine(fmt.Sprintf("Warning: the data of %s is still reported as lost (see radial recovery abandoned): %v", r.Name, err))
	}
}

// findOrigin is like findSource, but when restoring into a new resource, --environment may name the destination and not the source. It does
// so if an id or --group locates the source. It also does, once the user confirms, if the source is only in another environment and neither
// --bucket nor --claim is given.
func (o *restoreOptions) findOrigin(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (source, error) {
	ref, err := resolve.Parse(args...)
	if err != nil || o.filter.Environment == "" || o.inPlace || o.into != "" {
		return o.findSource(ctx, o.filter, args)
	}
	anywhere := resolve.Filter{Group: o.filter.Group, Application: o.filter.Application, ReadOnly: true}
	if o.filter.Group != "" || !ref.ID.IsZero() {
		return o.findSource(ctx, anywhere, args)
	}
	from, err := o.findSource(ctx, o.filter, args)
	if missing, ok := errors.AsType[resolve.Missing](err); !ok || len(missing.Elsewhere) == 0 {
		return from, err
	}
	if from, err = o.findSource(ctx, anywhere, args); err != nil {
		return from, err
	}
	return from, cp.Term.Confirm(o.yes, fmt.Sprintf("Environment %s has no %s, and the backups of a deleted one need --bucket or --claim. "+
		"Copy the data of %s?", ui.NameFromID(o.filter.Environment), from.name, nameOf(*from.resource)))
}

// existingTarget returns the resource of --in-place or --into, or nil without these flags.
func (o *restoreOptions) existingTarget(ctx context.Context, cp *cmdutil.ControlPlane, from source) (*resolve.Resource, error) {
	switch {
	case o.inPlace && from.resource == nil:
		return nil, core.Errorf(core.CodeNotFound, "%s does not exist: create it again, or restore it without --in-place", from.name)
	case o.inPlace:
		return from.resource, nil
	case o.into == "" && from.resource != nil && from.resource.Properties["resourceProvisioning"] == "manual":
		return nil, exit.Usagef("%s represents an existing database, and a new resource with its settings would be the same database: "+
			"use --into or --in-place", from.name)
	case o.into == "":
		return nil, nil
	}
	ref, err := resolve.Parse(o.into)
	if err != nil {
		return nil, err
	}
	filter := resolve.Filter{Group: o.filter.Group, Environment: o.filter.Environment} // It may be in another application or namespace.
	if !ref.ID.IsZero() {
		filter = resolve.Filter{}
	} else if ref.Type == "" && from.typeName != "" {
		ref.Kind, ref.Type = resolve.Member, from.typeName
	}
	r, err := cp.Names.Find(ctx, filter, ref, resolve.Member)
	return &r, err
}

func (o *restoreOptions) restore(
	ctx context.Context, cp *cmdutil.ControlPlane, from source, b backups.Backup, target *resolve.Resource, created bool,
) error {
	find := o.cluster.Server
	if b.IsOfClient() {
		find = o.cluster.Client // The scripts of a bundled recipe read only their own backups.
	}
	server, err := find(ctx, cp, *target)
	if err != nil {
		return err
	}
	if server.Login != nil && server.Login.Product == dbclient.Redis {
		return core.Errorf(core.CodeConflict, "backup %s is not one of Redis: name another target", b.Name)
	}
	if created && !server.IsBundled() {
		server = server.OnlyIfEmpty() // Its recipe may have given it an existing database.
	}

	location := from.location
	question := fmt.Sprintf("Overwrite the data of %s (group %s) with backup %s?", nameOf(*target), target.ParsedID.Group(), b.Name)
	if server.Namespace() != from.namespace {
		if location, err = server.ForeignLocation(location, o.location); err != nil {
			return err
		}
		question = fmt.Sprintf("Read the %s with the Secret %s of namespace %s. %s", location, location.Secret, server.Namespace(), question)
	}
	if err := o.factory.Term.Confirm(o.yes || created, question); err != nil {
		return err
	}
	return o.cluster.Restore(ctx, server, server.Location(location), b)
}
