package backup

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

type restoreOptions struct {
	options
	backup, into         string
	inPlace, yes         bool
	newName, environment string
	set, parameters      []string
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
		Use: "restore TYPE NAME | ID", Short: "Restore a backup into a new resource, or into an existing one", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Restore a backup of a resource, and wait until the restore is complete.

By default the data goes into a new resource with the settings of the old one, which is not
changed. If a Recipe object owns the old resource, the command creates a Recipe. --in-place and
--into overwrite the data of an existing resource, which keeps its user and password.

For a resource that was deleted, name the place of its backups with --bucket or --claim.`,
		Example: `  radial backup restore postgreSqlDatabases orders
  radial backup restore postgreSqlDatabases orders --backup 2026-05-04 --in-place
  radial backup restore postgreSqlDatabases orders --new orders-18 -p image=docker.io/library/postgres:18`,
		PreRunE: o.check,
		RunE:    f.Connected(o.run),
	}
	o.addFlags(c)
	o.addNamespaceFlag(c)
	flags := c.Flags()
	flags.StringVar(&o.backup, "backup", "", "name of the backup, its start, or SERVER/NAME (default: the newest)")
	flags.BoolVar(&o.inPlace, "in-place", false, "overwrite the data of the resource itself")
	flags.StringVar(&o.into, "into", "", "name or id of an existing resource whose data is overwritten")
	flags.StringVar(&o.newName, "new", "", "name of the new resource (default: NAME-restored, or NAME if that was deleted)")
	flags.StringArrayVar(&o.set, "set", nil, "property of the new resource as path=value; the value may be JSON (may be repeated)")
	flags.StringArrayVarP(&o.parameters, "parameter", "p", nil, "recipe parameter of the new resource as name=value (may be repeated)")
	f.EnvironmentFlag(c, &o.environment,
		"environment of the new resource, and of the old one if it has it (default: that of the old one, or the current one)")
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

func (o *restoreOptions) check(c *cobra.Command, args []string) error {
	switch {
	case o.inPlace && o.into != "":
		return exit.Usagef("--in-place and --into cannot be used together")
	case (o.inPlace || o.into != "") && (o.newName != "" || o.environment != "" || len(o.set)+len(o.parameters) > 0):
		return exit.Usagef("--new, --environment, --set and --parameter describe a new resource: use them without --in-place and --into")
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
	return cmp.Or(input.Assign("set", properties, o.set), input.Assign("parameter", parameters, o.parameters))
}

func (o *restoreOptions) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	if err := o.connect(); err != nil {
		return err
	}
	from, err := o.findOrigin(ctx, cp, args)
	if err != nil {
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
	if len(all) == 0 && len(from.namesakes) > 0 {
		return fmt.Errorf("%w; to copy the data of another environment, name its resource by id: %s", err, from.namesakes[0].ID)
	} else if err != nil {
		return err
	}
	created := target == nil
	if created {
		if target, err = o.createTarget(ctx, cp, from); err != nil {
			return err
		}
	}
	if err := o.restore(ctx, from, b, target, created); err != nil {
		if created && ctx.Err() == nil {
			return fmt.Errorf("%w\nThe new resource %[2]s remains: try again with --into %[2]s, or delete it", err, target.Name)
		}
		return err
	}
	what := target.Name
	if created {
		what = "the new resource " + what
	}
	return cp.Term.ShowResult(restoreResult{Resource: target.ID, Created: created, Backup: b}, "Backup %s restored into %s.", b.Name, what)
}

// findOrigin is like findSource, but --environment also selects the source. Only if that environment has none, and no flag names
// the place of a deleted one's backups, does the command copy the resource of another environment.
func (o *restoreOptions) findOrigin(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (source, error) {
	if o.environment == "" || o.filter.Group != "" || len(args) == 1 {
		return o.findSource(ctx, args)
	}
	o.filter.Environment = o.environment
	if _, _, err := getResource(ctx, cp, o.filter, args); core.IsCode(err, core.CodeNotFound) && !o.location.IsSet() {
		o.filter = resolve.Filter{ReadOnly: true}
	}
	return o.findSource(ctx, args)
}

// existingTarget returns the resource of --in-place or --into, or nil without these flags.
func (o *restoreOptions) existingTarget(ctx context.Context, cp *cmdutil.ControlPlane, from source) (*arm.Resource, error) {
	switch {
	case o.inPlace && from.resource == nil:
		return nil, core.Errorf(core.CodeNotFound, "%s does not exist: create it again, or restore it without --in-place", from.name)
	case o.inPlace:
		return from.resource, nil
	case o.into == "":
		return nil, nil
	}
	args := []string{from.resourceType.Name, o.into}
	if strings.HasPrefix(o.into, "/") {
		args = args[1:]
	}
	r, _, err := getResource(ctx, cp, o.filter, args)
	return r, err
}

func (o *restoreOptions) restore(ctx context.Context, from source, b backups.Backup, target *arm.Resource, created bool) error {
	server, err := o.cluster.Server(ctx, target)
	if err != nil {
		return err
	}
	location := from.location
	question := fmt.Sprintf("Overwrite the data of %s in group %s with backup %s?", target.Name, ui.GroupFromID(target.ID), b.Name)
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
