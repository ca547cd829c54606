package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/await"
	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
)

// This file implements radial backup restore --all.

// recipePatience keeps a Recipe that never becomes ready from holding up the other databases.
const recipePatience = 10 * time.Minute

var errNoRecipe = errors.New("its Recipe does not exist")

// fillResult is one item of the output.
type fillResult struct {
	Resource string `json:"resource"`
	backups.Filling
}

// Argument implements [ui.Named].
func (r fillResult) Argument() string { return r.Resource }

func (o *restoreOptions) checkAll(args []string) error {
	switch {
	case len(args) > 0, o.inPlace, o.into != "", o.newName != "", len(o.set)+len(o.parameters) > 0:
		return exit.Usagef("--all fills the empty databases of an environment: use it without a resource, --in-place, --into, --new, " +
			"--set and --parameter")
	case !o.point.Time.IsZero():
		return exit.Usagef("--time recovers one resource: use it without --all")
	case o.point.Folder != "" && !backups.Folder(o.point.Folder).IsValid():
		return exit.Usagef("--folder must be a folder that radial backup list shows")
	case o.filter.Environment == "":
		return exit.Usagef("--all needs --environment")
	}
	o.filter.Namespace = o.kubernetes.Namespace
	return o.checkLocation()
}

// restoreAll fills each empty database of an environment. The failure of one does not stop the others.
func (o *restoreOptions) restoreAll(ctx context.Context, cp *cmdutil.ControlPlane) error {
	if err := cp.Names.CheckEnvironment(ctx, o.filter); err != nil {
		return err
	}
	all, err := cp.Names.ListMembers(ctx, o.filter)
	if err != nil {
		return err
	}
	if o.point.Folder != "" && !slices.ContainsFunc(all, o.ownsFolder) {
		return core.Errorf(core.CodeNotFound, "the folder %s belongs to no database of environment %s", o.point.Folder, o.filter.Environment)
	}

	all = slices.DeleteFunc(all, func(r arm.Resource) bool { return !backups.MayHoldData(&r) })
	fillings, errs := make([]backups.Filling, len(all)), make([]error, len(all))
	o.locations = map[string][]backups.Location{}
	for i, r := range all {
		if fillings[i], errs[i] = o.fill(ctx, cp, r); ctx.Err() != nil {
			return ctx.Err()
		}
	}

	var results []fillResult
	var failed []string
	t := ui.NewTable("RESOURCE", "TYPE", "GROUP", "RESULT", "MESSAGE")
	for i, r := range all {
		f, err := fillings[i], errs[i]
		if errors.Is(err, errNoRecipe) {
			f, err = o.skipWithoutBackups(ctx, r)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}

		summary := f.Message
		if err != nil {
			f.Result, f.Message = backups.Failed, err.Error()
			summary = "See the error below."
			failed = append(failed, fmt.Sprintf("%s in group %s: %v", r.Name, ui.GroupFromID(r.ID), err))
		}
		results = append(results, fillResult{Resource: r.ID, Filling: f})
		t.Add(r.Name, r.Type, ui.GroupFromID(r.ID), string(f.Result), summary)
	}

	if len(results) == 0 {
		return core.Errorf(core.CodeNotFound, "environment %s has no database that you may read: apply its Recipes first", o.filter.Environment)
	}
	switch err := ui.ShowList(cp.Term, results, t, ""); {
	case err != nil:
		return err
	case len(failed) > 0:
		return fmt.Errorf("cannot restore %s, so do not start the clients yet:\n%s",
			ui.Pluralize(len(failed), "database"), strings.Join(failed, "\n"))
	case !slices.ContainsFunc(results, func(r fillResult) bool { return r.Result != backups.Skipped }):
		return core.Errorf(core.CodeNotFound, "no database has a backup with data: check the buckets, and the names of the resources")
	}
	return nil
}

func skipped(reason string) (backups.Filling, error) {
	return backups.Filling{Result: backups.Skipped, Message: reason}, nil
}

func (o *restoreOptions) fill(ctx context.Context, cp *cmdutil.ControlPlane, listed arm.Resource) (backups.Filling, error) {
	if listed.Tags[radapp.TagRetained] != "" {
		return skipped("It is retained, and nothing requests it.")
	}
	if isTemporary(listed) {
		return skipped("An earlier restore has created it. If it remains when all databases have their data, delete it.")
	}
	r, err := o.awaitProvisioning(ctx, cp, listed)
	if err != nil {
		return backups.Filling{}, err
	}

	switch {
	case backups.HasArchive(r.Resource):
		return o.fillFromArchive(ctx, cp, r)
	case backups.HasSettings(r.Resource):
	case !dbclient.Supports(r.Type), product.OfType(r.Type).Cache:
		return skipped("Radial has no backups of it.")
	case !o.location.IsSet():
		return skipped("Its recipe takes no backups. If you have taken some, name their place with --bucket or --claim.")
	}
	server, err := o.cluster.Server(ctx, cp, r)
	if err != nil {
		return backups.Filling{}, err
	}
	location := server.Location(o.location)
	if !location.IsSet() {
		return skipped("It has no place for backups.")
	}

	if known := o.locations[server.Namespace()]; !slices.Contains(known, location) {
		o.locations[server.Namespace()] = append(known, location)
	}

	f, err := o.cluster.Fill(ctx, server, location, o.backup)
	if err == nil && f.Result == backups.Restored {
		cp.Term.PrintLine(fmt.Sprintf("Restored %s in namespace %s.", r.Name, server.Namespace()))
		recordRestore(ctx, cp, r)
	}
	return f, err
}

// skipWithoutBackups skips a database whose Recipe does not exist, such as that of a trial restore, unless it has backups. Its own settings
// are gone with the cluster, and its status may be older than its first backup, so the locations of its namespace are searched too.
func (o *restoreOptions) skipWithoutBackups(ctx context.Context, r arm.Resource) (backups.Filling, error) {
	namespace, status := r.Owner.Namespace, arm.BackupStatusOf(&r)
	missing := fmt.Sprintf("Recipe %s/%s does not exist", namespace, r.Owner.Name)
	refusal := fmt.Errorf("its %s, and it may have backups: apply that Recipe, or delete the resource if you no longer need it", missing)

	locations := o.locations[namespace]
	if len(locations) == 0 && o.location.IsSet() {
		locations = []backups.Location{o.location}
	}
	if !status.LastBackup.IsZero() || backups.HasArchive(&r) || (status.Scheduled && len(locations) == 0) {
		return backups.Filling{}, refusal
	}

	for _, location := range locations {
		all, err := o.cluster.List(ctx, namespace, location, "")
		if err != nil {
			return backups.Filling{}, fmt.Errorf("its %s, and it is unknown whether it has backups: %w", missing, err)
		}
		if slices.ContainsFunc(all, func(b backups.Backup) bool { return !b.Empty && strings.EqualFold(b.Resource, r.ID) }) {
			return backups.Filling{}, refusal
		}
	}
	return skipped("Its " + missing + ", and no backup of it is known. If you no longer need it, delete it.")
}

// awaitProvisioning returns a resource once its Recipe is ready. Until then, a restored store describes the objects of the lost cluster.
func (o *restoreOptions) awaitProvisioning(ctx context.Context, cp *cmdutil.ControlPlane, listed arm.Resource) (resolve.Resource, error) {
	if owner := listed.Owner; owner != nil && owner.Kind == "Recipe" {
		waiting, cancel := context.WithTimeout(ctx, recipePatience)
		defer cancel()
		inNamespace := o.kubernetes
		inNamespace.Namespace = owner.Namespace
		switch err := await.Recipe(waiting, o.factory, &inNamespace, owner.Name); {
		case core.IsCode(err, core.CodeNotFound):
			return resolve.Resource{}, errNoRecipe
		case err != nil:
			return resolve.Resource{}, fmt.Errorf("its Recipe %s/%s is not ready: %w", owner.Namespace, owner.Name, err)
		}
	}

	r, err := cp.Names.Lookup(ctx, resolve.Filter{}, []string{listed.ID}, resolve.Member)
	if err == nil && ui.State(*r.Resource) != string(core.StateSucceeded) {
		err = fmt.Errorf("it is not provisioned, but %s (see radial why resource%s)", ui.State(*r.Resource), r.ID)
	}
	return r, err
}
