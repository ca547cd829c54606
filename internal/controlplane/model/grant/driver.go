package grant

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Driver is the value of [recipe.Options].Grants. It gives the containers that recipes render their identities and roles.
type Driver struct {
	recipe.Unsupported
	granter Granter
}

// NewDriver returns the driver of a granter.
func NewDriver(g Granter) *Driver { return &Driver{granter: g} }

// Execute implements [recipe.Driver].
func (d *Driver) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	run, ungranted := withoutProvider(run)
	desired, err := d.granter.NewDesired(ctx, run)
	if err != nil {
		return recipe.Result{}, d.granter.Refuse(ctx, run, desired, err)
	}
	out, err := d.granter.Grant(ctx, run, desired, nil)
	return recipe.Result{Identity: out.Identity, Outputs: out.Outputs, Ungranted: ungranted}, err
}

// Preview implements [recipe.Driver].
func (d *Driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	run, _ = withoutProvider(run)
	desired, err := d.granter.NewDesired(ctx, run)
	if err != nil {
		return recipe.Preview{}, err
	}
	out, err := d.granter.Preview(ctx, run, desired)
	return recipe.Preview{Changes: out.Changes, Result: &recipe.Result{Identity: out.Identity}}, err
}

// Delete implements [recipe.Driver].
func (d *Driver) Delete(ctx context.Context, q recipe.Deletion) error {
	return d.granter.Delete(ctx, q)
}

// PreviewDelete implements [recipe.Driver].
func (d *Driver) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	return d.granter.PreviewDelete(ctx, q)
}

// withoutProvider returns a run without the connections that need the role of a cloud provider, and a warning if there are any.
// A provider serves only a Deployment that exists, and a recipe cannot create one without starting its pods.
func withoutProvider(run recipe.Run) (_ recipe.Run, warning string) {
	req := *run.Request
	req.GrantSources, run.Request = maps.Clone(req.GrantSources), &req
	req.Properties = object{"connections": req.Properties["connections"]} // A registered schema must not let users choose the account.
	q, _ := readRequest(req.Properties)                                   // NewDesired reports the error.
	for _, name := range slices.Sorted(maps.Keys(req.GrantSources)) {
		needed := identity.Needed(q.askedRoles(name), req.GrantSources[name].Stated)
		if slices.ContainsFunc(needed, func(g arm.Grant) bool { return g.Kind == arm.GrantProvider }) {
			delete(req.GrantSources, name)
			warning = fmt.Sprintf("connection %s needs the cloud role %q, which this type of container does not get: "+
				"use Applications.Core/containers or an adopted workload", name, identity.SecretAccess)
		}
	}
	return run, warning
}
