package provision

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// repeater is implemented by [recipe.Engine].
type repeater interface {
	PreviewRecorded(ctx context.Context, r recipe.Request) (recipe.Preview, authority.Authority, error)
	AuthorityOf(ctx context.Context, r recipe.Request, stored authority.Record) (authority.Authority, error)
}

// unmaskPublicValues stops hiding the values that all readers of the resource will see. A secure output masks them together with the
// secrets, so that a drift report would hide every text that has the name of a database's user.
func unmaskPublicValues(ctx context.Context, tv *manifest.TypeVersion, result recipe.Result) {
	values, _ := resource.SplitResult(tv, result)
	redact.From(ctx).Unmask(values)
}

// recordApplied stores what a successful run has applied, and replaces the drift in status.
func (c *Controller) recordApplied(
	ctx context.Context, job *worker.Job, req recipe.Request, applied *baseline.Collector, result recipe.Result, status *resource.Status,
) (err error) {
	record := applied.Record(ctx, false)
	record.Authority = result.Authority.Record()
	status.Drift, err = record.Save(ctx, req.State, job.Operation.ID, c.provider.Now(), baseline.StateOf(job.Resource))
	return err
}

// Reach returns the access with which a drift check reads the outputs of r, through a resolver of the server. It adds the secrets of r to
// the redaction set of ctx.
func (c *Controller) Reach(
	ctx context.Context, r core.Resource, stored authority.Record, resolver extension.Resolver,
) (access baseline.Access, err error) {
	engine, ok := c.recipes.(repeater)
	if !ok {
		return access, recipe.ErrNoPreview
	}
	c.provider.RegisterSecrets(ctx, r, c.provider.StoredVersion(r, nil))
	req := recipe.Request{Resource: r}
	if err := c.addParents(ctx, &req, true); err != nil {
		return access, err
	}
	a, err := engine.AuthorityOf(ctx, req, stored)
	if err != nil {
		return access, err
	}
	data, err := abandonment.Of(r)
	if err != nil {
		return access, err
	}
	access.Resolver = extension.WithHeldService(a.Resolver(resolver), data.HeldService())
	access.HashKey, _ = c.provider.OpenRandom(r, resource.HashKeySecret) // Without it, a target compares only what it can read.
	access.Resources, _, _, err = c.RecipeAPI(&worker.Job{Leased: store.Leased{Resource: r}})
	return access, err
}

// PreviewLastRun predicts a repetition of the last run of r, and returns the authority that it has. It returns
// [recipe.ErrOutdated] if a run would have other inputs or another template. started and applied are optional.
func (c *Controller) PreviewLastRun(
	ctx context.Context, stored core.Resource, started time.Time, applied func(applier.Applied),
) (preview recipe.Preview, _ authority.Record, _ error) {
	engine, ok := c.recipes.(repeater)
	r, err := c.provider.Open(ctx, stored)
	if !ok || r == nil || err != nil {
		return preview, authority.Record{}, cmp.Or(err, recipe.ErrNoPreview)
	}
	if r.Decoded.Refused != "" {
		return preview, authority.Record{}, recipe.ErrOutdated
	}
	inputs, req, err := c.InputsWith(ctx, r, registration.New(c.provider).OpenFor(r.ID))
	if err != nil {
		return preview, authority.Record{}, err
	}
	if last := r.Decoded.Inputs; last != nil && (!maps.Equal(last.Hashes, inputs.Hashes) || last.Location != inputs.Location ||
		last.Azure != inputs.Azure) {
		return preview, authority.Record{}, recipe.ErrOutdated
	}
	if err := c.CompletePreview(ctx, r, &req); err != nil {
		return preview, authority.Record{}, err
	}
	req.Started, req.Applied, req.Conflicts.Force = started, applied, true
	preview, a, err := engine.PreviewRecorded(ctx, req)
	return preview, a.Record(), err
}

// repetition is the [plancheck.Checker] of a repair that runs a recipe. It allows only the template of the last run, and no deletion.
type repetition struct{ digest string }

// CheckDeletion implements [plancheck.Checker].
func (repetition) CheckDeletion(o plancheck.Object) error {
	return core.Errorf(core.CodeConflict, "the recipe would delete or replace %s, which a repair never does", o.Name)
}

// CheckWrite implements [plancheck.Checker].
func (repetition) CheckWrite(string, func() (plancheck.Object, error)) error { return nil }

// CheckContent implements [plancheck.Checker].
func (r repetition) CheckContent(subject, digest string) error {
	if subject == plancheck.Recipe && digest != r.digest {
		return recipe.ErrOutdated
	}
	return nil
}

// RepeatLastRun runs the recipe of a job's resource again as its repair, and returns the resource to store. It fails if the template
// or the inputs are no longer those of the last run, because their change may still wait for approval.
func (c *Controller) RepeatLastRun(ctx context.Context, job *worker.Job) (core.Resource, error) {
	stored := job.Resource
	defer func() { job.Resource = stored }()
	status, err := resource.ReadStatus(stored)
	if err != nil || status.Recipe == nil {
		return stored, cmp.Or(err, recipe.ErrOutdated)
	}
	if err := c.provider.PrepareRun(&job.Resource, true); err != nil {
		return stored, err
	}
	job.PlanCheck = repetition{status.Recipe.Digest}
	outcome, err := c.Run(ctx, job)
	switch {
	case err != nil:
		return stored, err
	case outcome.Failure != nil:
		return stored, outcome.Failure
	case outcome.Resource == nil:
		return stored, core.Errorf(core.CodeInternal, "the recipe of %s did not run to its end", stored.ID)
	}
	return *outcome.Resource, nil
}
