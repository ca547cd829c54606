package provision

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Withdrawn returns the role assignments that a resource may no longer have. If its environment would not admit it any
// more, those are all of them, and refusal says why.
func (c *Controller) Withdrawn(
	ctx context.Context, r core.Resource, tv *manifest.TypeVersion, props map[string]any, outputs []core.Output,
) (roles []core.Output, refusal, err error) {
	if roles = grant.Assignments(outputs); len(roles) == 0 || r.Environment.IsZero() {
		return nil, nil, nil
	}
	environment, err := c.load(ctx, r.Environment, false)
	if err != nil {
		return nil, nil, err
	}
	refusal = c.provider.CheckPlace(ctx, r, tv, props)
	if core.IsCode(refusal, core.CodeForbidden) {
		return roles, refusal, nil
	}

	var current, withdrawn []core.Output
	loaded := map[string]*core.Resource{}
	for _, o := range roles {
		id := grant.FormerEnvironment(o, r.Environment)
		if _, ok := loaded[id.Key()]; !ok {
			if loaded[id.Key()], err = c.load(ctx, id, true); err != nil {
				return nil, nil, err
			}
		}

		switch former := loaded[id.Key()]; {
		case former == nil:
			current = append(current, o)
		case !c.stillAllows(*former, r.Owner, o):
			withdrawn = append(withdrawn, o)
		}
	}
	return append(withdrawn, grant.PolicyOf(*environment).Withdrawn(current)...), nil, nil
}

// stillAllows reports whether an environment that a workload has left allows the role which its old pods have from there.
func (c *Controller) stillAllows(environment core.Resource, owner core.Owner, role core.Output) bool {
	admitted := owner.IsZero() || c.provider.Admits == nil || c.provider.Admits(environment, owner.ClusterNamespace()) == nil
	return admitted && len(grant.PolicyOf(environment).Withdrawn([]core.Output{role})) == 0
}

// revoke deletes the withdrawn role assignments of a job's resource, and drops them from job.Outputs. It precedes everything
// else in a run, so that neither a failure nor a rollout that never ends can preserve a role.
func (c *Controller) revoke(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any) error {
	roles, refusal, err := c.Withdrawn(ctx, job.Resource, tv, props, job.Outputs)
	if refusal == nil && job.Operation.Kind == core.KindRevokeOnly { // It must not undo a deletion, for example.
		refusal = core.Errorf(core.CodeConflict, "the withdrawn roles of %s are deleted. Its last write or deletion had failed before: "+
			"repeat that request", job.Resource.ID)
	}
	if len(roles) == 0 || err != nil {
		return cmp.Or(err, refusal)
	}
	req, err := c.BaseRequest(ctx, job, props, resource.Status{}, true)
	if err != nil {
		return err
	}
	inventory := worker.NewInventory(job)
	req.RunID, req.Seed, req.Cause, req.Previous, req.Record = "", nil, deletion.Withdrawn, roles, inventory.Record
	err = c.recipes.Delete(ctx, req)
	job.Outputs = inventory.Outputs()
	return cmp.Or(err, refusal)
}

// grantFailure returns the outcome of the failed run of a built-in driver, after which its status lists only the roles that it has.
func grantFailure(ctx context.Context, job *worker.Job, result recipe.Result, inventory []core.Output, err error) (worker.Outcome, error) {
	if ctx.Err() != nil || core.IsCode(err, core.CodeFenced) {
		return worker.Outcome{}, err
	}
	outcome := worker.Outcome{Failure: core.AsError(err)}
	status, err := resource.ReadStatus(job.Resource)
	if err != nil || status.Identity == nil && result.Identity == nil {
		return outcome, nil
	}
	r := job.Resource
	status.Identity, outcome.Resource = grant.Remaining(cmp.Or(result.Identity, status.Identity), inventory), &r
	r.Status, err = status.Encode()
	return outcome, err
}

// retireGrants deletes those identities and roles of a workload without grants that its controller has confirmed as unused.
func (c *Controller) retireGrants(
	ctx context.Context, job *worker.Job, props map[string]any, stale StalePolicy, next *resource.Status,
) error {
	stale.record(job, next, job.Outputs, nil)
	req, err := c.BaseRequest(ctx, job, props, resource.Status{}, true)
	if err != nil {
		return err
	}
	req.RunID, req.Seed, req.Cause = "", nil, deletion.Removed
	req.Previous = slices.DeleteFunc(slices.Clone(job.Outputs), func(o core.Output) bool { return !o.Managed || stale.preserves(o) })
	return c.recipes.Delete(ctx, req)
}
