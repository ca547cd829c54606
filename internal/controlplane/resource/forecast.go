package resource

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

const (
	forecastParallelism = 8
	// A page of a forecast starts no further preview after forecastPageTime, because proxies end long requests.
	forecastPageTime = 10 * time.Second
	forecastPageSize = 1000
	previewTimeout   = 5 * time.Minute
)

// previewer is implemented by [recipe.Engine].
type previewer interface {
	Preview(ctx context.Context, r recipe.Request) (recipe.Preview, error)
}

// forecaster predicts the effects of one proposal.
type forecaster struct {
	*Controller
	proposal Proposal
	batch    extension.RunCache
}

// Forecast predicts the effect of a proposal on the resources that use the recipe, starting at offset. It writes nothing.
func (c *Controller) Forecast(ctx context.Context, proposal Proposal, offset int) (page arm.RecipeForecast, err error) {
	users, err := c.provider.usersOf(ctx, proposal.Catalog, proposal.Change.RecipeRef)
	if err != nil {
		return page, err
	}
	users = users[min(offset, len(users)):]
	f := &forecaster{Controller: c, proposal: proposal}
	results := make([]arm.ResourceForecast, min(len(users), forecastPageSize))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(forecastParallelism)
	count, now := 0, c.provider.opts.Now
	for end := now().Add(forecastPageTime); count < len(results) && (count == 0 || now().Before(end)); count++ {
		i := count
		group.Go(func() (err error) {
			results[i], err = f.forecast(ctx, users[i])
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return page, err
	}
	if page.Resources = results[:count]; count < len(users) {
		page.NextOffset = offset + count
	}
	failCollisions(page.Resources)
	return page, nil
}

// forecast predicts the effect on one resource. A predicted failure is not an error.
func (f *forecaster) forecast(parent context.Context, id core.ID) (out arm.ResourceForecast, err error) {
	defer func() {
		if recover() != nil { // A template that causes a panic must not crash the server.
			err = core.Errorf(core.CodeInternal, "the preview of a recipe failed unexpectedly")
		}
	}()
	ctx, cancel := context.WithTimeout(parent, previewTimeout)
	defer cancel()
	ctx, secrets := redact.With(ctx)
	switch out, err = f.predict(ctx, id); {
	case err == nil:
	case parent.Err() != nil, core.IsCode(err, core.CodeUnavailable):
		return out, secrets.Error(err)
	case ctx.Err() != nil:
		out = arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: fmt.Sprintf("the preview did not finish within %s", previewTimeout)}
	case errors.Is(err, recipe.ErrNoPreview):
		out = arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: err.Error()}
	default:
		out = arm.ResourceForecast{Effect: arm.EffectFail, Reason: err.Error()}
	}
	out.ID, out.Reason = id.String(), secrets.Text(out.Reason)
	return out, nil
}

// predict returns the effect on a resource, or the error with which its recipe would fail.
func (f *forecaster) predict(ctx context.Context, id core.ID) (out arm.ResourceForecast, err error) {
	engine, ok := f.recipes.(previewer)
	if !ok {
		return out, recipe.ErrNoPreview
	}
	r, req, runs, err := f.loadRefresh(ctx, id)
	switch {
	case core.IsCode(err, core.CodeUnavailable), errors.Is(err, errBrokenByChange), err != nil && ctx.Err() != nil:
		return out, err
	case err != nil:
		return arm.ResourceForecast{Effect: arm.EffectSkip, Reason: err.Error()}, nil
	case !runs && !f.proposal.Empty:
		return arm.ResourceForecast{Effect: arm.EffectNone, Reason: "its template and parameters stay the same"}, nil
	}
	if err := f.completeRequest(ctx, r, &req); err != nil {
		return out, err
	}
	preview, err := engine.Preview(ctx, req)
	if err != nil {
		return out, err
	}
	// Earlier runs have already given up the stale outputs.
	preview.Changes = slices.DeleteFunc(preview.Changes, func(c recipe.Change) bool {
		return c.Action == recipe.ActionRetain && slices.Contains(r.status.RetainedOutputs, c.ID.String()) ||
			c.Action == recipe.ActionDelete && slices.Contains(r.status.ReplacedOutputs, c.ID.String())
	})
	return summarize(ctx, preview, f.provider.changedOutputs(r, preview.Result)), nil
}

// loadRefresh returns the request with which the proposal would refresh a resource, and whether its inputs would
// change. The error says why the resource would not be refreshed.
func (f *forecaster) loadRefresh(ctx context.Context, id core.ID) (r *candidate, req recipe.Request, runs bool, err error) {
	p := f.provider
	stored, live, err := p.opts.Store.Get(ctx, id)
	switch {
	case err != nil:
	case stored.Tags[radapp.TagRetained] != "":
		err = errors.New("it is retained")
	case stored.State == core.StateDeleting:
		err = errors.New("it is being deleted")
	case live == nil && stored.State != core.StateSucceeded && lastRefresh(stored) == nil:
		err = errors.New("its last write did not succeed, so it gets the change with its next write")
	default:
		r, err = f.openCandidate(ctx, stored)
	}
	if r == nil || err != nil {
		return nil, req, false, cmp.Or(err, errors.New("it no longer has a recipe"))
	}
	inputs, req, err := f.inputsWith(ctx, r, f.openCatalog)
	if err != nil {
		return nil, req, false, f.blameChange(ctx, r, err)
	}
	for _, dependency := range dependenciesOf(req) {
		if dependency.State.Terminal() && !p.settled(map[string]core.Resource{"": dependency}) {
			return nil, req, false, fmt.Errorf("it connects to %s, which is %s", dependency.ID, dependency.State)
		}
	}
	err = p.admit(ctx, &Subject{ID: r.ID, Type: r.tv, Properties: r.props, Owner: r.Owner}, nil)
	if recorded := r.status.Inputs; recorded != nil && err == nil {
		return r, req, r.State != core.StateSucceeded || !maps.Equal(recorded.Hashes, inputs.Hashes), recorded.checkLocation(inputs)
	}
	return r, req, true, err
}

// openCatalog implements [recipe.Request].OpenParameters as if the proposal were registered.
func (f *forecaster) openCatalog(ctx context.Context, r core.Resource) (core.Resource, error) {
	r, err := f.provider.withOpenParameters(ctx, r)
	if err != nil || !r.ID.Equal(f.proposal.Catalog) {
		return r, err
	}
	redact.Add(ctx, f.proposal.Secrets)
	return extension.Once(ctx, &f.batch, r.ETag, func() (core.Resource, error) {
		// Guards read the authorship to decide which credentials the proposed recipe may receive.
		if r.Status, err = (Status{Authorship: f.proposal.Authorship}).encode(); err != nil {
			return r, err
		}
		return f.provider.withProposal(ctx, r, f.proposal)
	})
}

// completeRequest adds what a preview needs besides the inputs.
func (f *forecaster) completeRequest(ctx context.Context, r *candidate, req *recipe.Request) (err error) {
	p := f.provider
	if r.tv.Schema != nil {
		if err := r.tv.Schema.Validate(r.props); err != nil {
			return err
		}
	}
	if req.Previous, err = p.opts.Store.Outputs(ctx, r.ID); err != nil {
		return err
	}
	keep, err := p.retentionOf(ctx, r.Resource)
	if err != nil {
		return err
	}
	proposed, err := f.openCatalog(ctx, req.Environment)
	if err != nil {
		return err
	}
	req.Environment.Status = proposed.Status
	req.Recorded, req.Retention, req.State = r.status.Recipe, keep.reason, p.stateOf(r.ID, nil)
	req.Batch, req.Confined = &f.batch, f.proposal.Authorship.Writers == WritersOthers
	req.Resources, _, _, err = f.recipeAPI(&worker.Job{Leased: store.Leased{Resource: r.Resource}})
	return err
}

// changedOutputs names the values and secrets that differ between a resource and a predicted result, which may be nil.
func (p *Provider) changedOutputs(r *candidate, result *recipe.Result) []string {
	if result == nil {
		return nil
	}
	before, after := map[string]any{}, map[string]any{}
	maps.Copy(before, r.status.ComputedValues)
	for name, sealed := range r.Secrets {
		if !isInternalSecret(name) {
			before[name], _ = p.openSecret(r.ID, name, sealed) // The run replaces an unreadable secret.
		}
	}
	maps.Copy(after, result.Values)
	maps.Copy(after, result.Secrets)
	names := maps.Clone(before)
	maps.Copy(names, after)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		a, _ := encode(normalizeNumbers(before[name]))
		b, _ := encode(normalizeNumbers(after[name]))
		return bytes.Equal(a, b)
	})
}

// summarize converts a preview. The effect on the resource is that of its most severe change.
func summarize(ctx context.Context, preview recipe.Preview, outputs []string) arm.ResourceForecast {
	redactAll := func(texts []string) (out []string) {
		for _, text := range texts {
			out = append(out, redact.Text(ctx, text))
		}
		return out
	}
	out := arm.ResourceForecast{Effect: arm.EffectNone, Digest: preview.Digest, Outputs: redactAll(outputs)}
	has := map[recipe.Action]bool{}
	for _, c := range preview.Changes {
		has[c.Action] = true
		o := arm.ObjectForecast{
			Address: redact.Text(ctx, c.Address), Action: string(c.Action), Paths: redactAll(c.Paths), Reason: redact.Text(ctx, c.Reason),
		}
		if !c.ID.IsZero() {
			o.ID = c.ID.String() // IDs are public in a resource's status, even though secret URLs contain their names.
		}
		out.Objects = append(out.Objects, o)
	}
	switch out.DataLoss = has[recipe.ActionReplace] || has[recipe.ActionDelete]; {
	case out.DataLoss, has[recipe.ActionRetain]:
		out.Effect = arm.EffectReplace
	case has[recipe.ActionUnknown]:
		out.Effect = arm.EffectUnknown
	case has[recipe.ActionCreate], has[recipe.ActionUpdate], len(outputs) > 0:
		out.Effect = arm.EffectUpdate
	}
	return out
}

// failCollisions marks the resources that would create the same object as an earlier one, which no single preview shows.
func failCollisions(resources []arm.ResourceForecast) {
	created := map[string]bool{}
	for i, r := range resources {
		for _, o := range r.Objects {
			if o.ID == "" || o.Action != string(recipe.ActionCreate) {
				continue
			}
			if created[o.ID] {
				resources[i] = arm.ResourceForecast{ID: r.ID, Effect: arm.EffectFail,
					Reason: "the recipe creates " + o.ID + " for another resource too: derive its name from context.resource.id"}
			}
			created[o.ID] = true
		}
	}
}
