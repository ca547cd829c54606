package grant

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Granter creates the identity and the roles of a desired state. It is safe for concurrent use.
type Granter struct {
	Resolver extension.Resolver
	// Provider is the name of the installation's cloud provider, which serves Cluster. It is empty if there is none. Cluster is the one
	// in which the server runs, and that of the environments that name none.
	Provider, Cluster string
	// Issuer, if set, returns the issuer of Cluster's ServiceAccount tokens, for the environments that name none.
	Issuer func(context.Context) (string, error)
}

// Outcome is the result of a desired state.
type Outcome struct {
	// Identity is nil if the desired state asks for none. In a preview, it lacks what only the creation returns.
	Identity *arm.WorkloadIdentity
	// Outputs are the container's entries for the identity and the roles. A preview has Changes instead.
	Outputs []core.Output
	Changes []change.Change
}

// Workload returns the UID of the workload's Deployment, which a cloud provider's requests must name as their owner.
type Workload func(context.Context) (uid string, err error)

// Grant carries out a desired state, and returns when the identity has all its roles. It deletes nothing.
func (g Granter) Grant(ctx context.Context, run recipe.Run, desired Desired, w Workload) (Outcome, error) {
	return (&job{Granter: g, run: run, desired: desired, workload: w}).do(ctx)
}

// Preview predicts what [Granter.Grant] would do.
func (g Granter) Preview(ctx context.Context, run recipe.Run, desired Desired) (Outcome, error) {
	return (&job{Granter: g, run: run, desired: desired, preview: true}).do(ctx)
}

// Refuse deletes at once the roles that a container has and that its planning has refused, and returns the refusal.
func (g Granter) Refuse(ctx context.Context, run recipe.Run, desired Desired, refusal error) error {
	held, roles := splitHeld(desired.Refused(run.Previous))
	err := release(ctx, run.Request, held)
	if err == nil && len(roles) > 0 {
		q := applier.RemoveRequest{Outputs: roles, Record: run.Record, Cause: deletion.Withdrawn, Log: run.Progress}
		_, err = (&job{Granter: g, run: run}).engine().Remove(ctx, q)
	}
	if err != nil {
		return core.Errorf(core.CodeOf(refusal), "%w. The role that it had remains: %v", refusal, err)
	}
	return refusal
}

// Delete deletes a container's outputs, each after those that need it.
func (g Granter) Delete(ctx context.Context, q recipe.Deletion) error {
	held, others := splitHeld(q.Outputs)
	for _, q.Outputs = range DeletionOrder(others) {
		if err := q.Apply(ctx, g.Resolver); err != nil {
			return err
		}
	}
	return release(ctx, q.Request, held)
}

// PreviewDelete predicts what [Granter.Delete] would do.
func (g Granter) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	var held []core.Output
	held, q.Outputs = splitHeld(q.Outputs)
	changes, err := q.Preview(ctx, g.Resolver)
	for _, o := range held {
		changes = append(changes, changeOf(o, change.Delete))
	}
	return changes, err
}

// job is the state of one call of a [Granter].
type job struct {
	Granter
	run      recipe.Run
	desired  Desired
	workload Workload
	preview  bool
	// cache, if set, lets the steps share one sign-in.
	cache *extension.RunCache
	out   Outcome
}

func (j *job) do(ctx context.Context) (_ Outcome, err error) {
	if j.desired.Kind == "" {
		return Outcome{}, nil
	}
	j.out.Identity = j.desired.newIdentity(j.run)
	switch j.desired.Kind {
	case arm.GrantAzure:
		err = j.fromAzure(ctx)
	case identity.GrantRecipe:
		err = j.fromRecipe(ctx)
	default:
		err = j.fromProvider(ctx)
	}
	if err == nil || ctx.Err() != nil || slices.Contains(passedOn, core.CodeOf(err)) {
		return j.out, err
	}
	e := core.AsError(err)
	return Outcome{}, core.Errorf(arm.CodeGrantFailed, "cannot give ServiceAccount %s its cloud identity and roles: %w",
		j.desired.account, err).
		WithTarget(e.Target).WithDetails(e.Details...)
}

// passedOn are the codes that already say what a caller must do.
var passedOn = []core.Code{arm.CodeGrantRefused, core.CodeFenced, core.CodeUnavailable}

type object = map[string]any

// apply applies or previews items, and returns the state of the first if it has Read. The state is nil if a preview does not know it.
func (j *job) apply(ctx context.Context, items ...applier.Object) (state object, err error) {
	engine, q := j.engine(), j.deployment(items)
	var deployed *applier.Result
	if j.preview {
		var preview recipe.Preview
		run := j.run
		run.Previous = nil // The other outputs do not concern these items.
		preview, deployed, err = recipe.Simulate(ctx, run, engine, q)
		j.out.Changes = append(j.out.Changes, preview.Changes...)
	} else {
		deployed, err = engine.Apply(ctx, q)
	}
	if err != nil || deployed == nil {
		return nil, err
	}
	j.out.Outputs = append(j.out.Outputs, deployed.Journal...)
	return deployed.States[items[0].Name].Properties, nil
}

func (j *job) deployment(items []applier.Object) applier.Request {
	q := recipe.ApplyRequest(j.run, items)
	q.Cache = j.cache
	return q
}

func (j *job) engine() *applier.Applier {
	return applier.New(j.run.Execution, applier.Options{Resolver: j.Resolver})
}
