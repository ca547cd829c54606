package preview

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// previewer is implemented by [recipe.Engine].
type previewer interface {
	Preview(ctx context.Context, r recipe.Request) (recipe.Preview, error)
	PreviewDelete(ctx context.Context, r recipe.Request) ([]change.Change, error)
}

// RefreshPreview is the predicted effect of a proposal on one resource.
type RefreshPreview struct {
	// Skipped says why the resource would not be refreshed, if it would not.
	Skipped string
	// Unchanged means that the recipe would not run, because its inputs stay the same.
	Unchanged bool
	// Conflict means that the run would fail at a field that another client has changed.
	Conflict bool
	// Digest and Changes are those of the recipe's preview.
	Digest  string
	Changes []change.Change
	// Outputs names the values and secrets that would change.
	Outputs []string
	// Withdrawn names the connection data that workloads would lose.
	Withdrawn []string
	// Abandons describes the moves from existing data to new and empty volumes.
	Abandons []string
	// Rows, if the outputs may change, holds the resource after the refresh and its recipe set after the proposal, for a [Draft].
	// They contain secrets.
	Rows []Row
	// Nested has, in the result of [Service.previewProposal], the operations of the control plane resources that the recipe writes or deletes.
	Nested []Outcome
}

// previewRun is the state of one call of [Service.previewProposal].
type previewRun struct {
	*provision.Controller
	proposal  registration.Proposal
	batch     *extension.RunCache
	refreshes *refresh.Rollouts
}

// previewProposal predicts the refresh that a proposal would cause, or returns the error with which the recipe would
// fail. It writes nothing. The previews of one proposal share batch. The resource's secrets are added to the redaction
// set of ctx, with which the caller must redact the result and the error.
func (s *Service) previewProposal(
	ctx context.Context, id core.ID, proposal registration.Proposal, batch *extension.RunCache,
) (out RefreshPreview, err error) {
	c := s.Resources
	v := &previewRun{c, proposal, batch, refresh.NewRollouts(c, s.History)}
	engine, ok := c.Recipes().(previewer)
	if !ok {
		return out, recipe.ErrNoPreview
	}
	r, req, runs, err := v.loadRefresh(ctx, id)
	switch {
	case core.IsCode(err, core.CodeUnavailable), errors.Is(err, refresh.ErrBrokenByChange), err != nil && ctx.Err() != nil:
		return out, err
	case err != nil:
		return RefreshPreview{Skipped: err.Error()}, nil
	case !runs && !v.proposal.Empty:
		return RefreshPreview{Unchanged: true}, nil
	}
	if err := v.completeRequest(ctx, r, &req); err != nil {
		return out, err
	}
	children := &childWrites{}
	preview, err := engine.Preview(ctx, children.record(req))
	if err != nil {
		return out, err
	}
	out = summarize(c.Provider(), r, preview)
	if out.Withdrawn, err = NewDraft(c, nil).withdrawnByRun(ctx, r.Resource, preview); err != nil {
		return out, err
	}
	out.noteReturn(ctx, c, r)

	changes := func(c change.Change) bool { return c.Action != change.None }
	if len(out.Outputs) > 0 || preview.Result == nil && slices.ContainsFunc(out.Changes, changes) {
		if out.Rows, err = v.rowsAfter(ctx, r, preview.Result); err != nil {
			return out, err
		}
	}
	if slices.ContainsFunc(out.Changes, isChild) {
		out.Nested, err = NewDraft(c, nil).runChildren(ctx, &worker.Job{Leased: store.Leased{Resource: r.Resource}}, children, out.Changes, 0)
	}
	return out, err
}

// rowsAfter returns the value of [RefreshPreview].Rows. The result is nil if it is not known.
func (v *previewRun) rowsAfter(ctx context.Context, r *resource.Opened, result *recipe.Result) ([]Row, error) {
	recipeSet, _, err := v.Provider().Store.Get(ctx, v.proposal.RecipeSet)
	if err != nil {
		return nil, err
	}
	if recipeSet, err = v.openRecipeSet(ctx, recipeSet); err != nil {
		return nil, err
	}
	row, status := Row{Resource: r.Resource, Uses: targetsOf(r.Edges), Unknown: result == nil}, r.Decoded
	if row.Resource.State = core.StateSucceeded; result != nil {
		err = v.StoreResult(ctx, &row.Resource, r.Type, &status, *result)
	}
	return []Row{row, {Resource: recipeSet}}, err
}

// summarize compares the preview of a run with what the resource has.
func summarize(p *resource.Provider, r *resource.Opened, preview recipe.Preview) RefreshPreview {
	// Earlier runs have already given up the stale outputs.
	preview.Changes = slices.DeleteFunc(preview.Changes, func(c change.Change) bool {
		return c.Action == change.Retain && slices.Contains(r.Decoded.RetainedOutputs, c.ID.String()) ||
			c.Action == change.Delete && slices.Contains(r.Decoded.ReplacedOutputs, c.ID.String())
	})
	return RefreshPreview{
		Digest: preview.Digest, Changes: preview.Changes, Outputs: changedOutputs(p, r, preview.Result), Abandons: predictMoves(p, r, preview),
	}
}

// predictMoves describes the moves to empty storage that a run would make. Another database on the same server counts too.
func predictMoves(p *resource.Provider, r *resource.Opened, preview recipe.Preview) []string {
	return r.Decoded.Data.PredictRun(preview.Changes, core.StringAt(r.Decoded.ComputedValues, "database"), preview.Database(), p.Now())
}

// loadRefresh returns the request with which the proposal would refresh a resource, and whether its inputs would
// change. The error says why the resource would not be refreshed.
func (v *previewRun) loadRefresh(ctx context.Context, id core.ID) (r *resource.Opened, req recipe.Request, runs bool, err error) {
	p, refreshes := v.Provider(), v.refreshes
	stored, live, err := p.Store.Get(ctx, id)
	switch {
	case err != nil:
	case stored.Tags[radapp.TagRetained] != "":
		err = errors.New("it is retained")
	case stored.State == core.StateDeleting:
		err = errors.New("it is being deleted")
	case live == nil && refresh.AwaitsWrite(stored) && !v.undoRepeats(ctx, id):
		err = errors.New("its last write did not succeed, so it gets the change with its next write")
	default:
		r, err = p.Open(ctx, stored)
	}
	if r == nil || err != nil {
		return nil, req, false, cmp.Or(err, errors.New("it no longer has a recipe"))
	}
	inputs, req, err := v.InputsWith(ctx, r, v.openRecipeSet)
	if err != nil {
		return nil, req, false, refreshes.BlameChange(ctx, r, err)
	}
	for _, dependency := range provision.DependenciesOf(req) {
		if dependency.State.Terminal() && !refreshes.Settled(map[string]core.Resource{"": dependency}) {
			return nil, req, false, fmt.Errorf("it connects to %s, which is %s", dependency.ID, dependency.State)
		}
	}
	if err := refreshes.CheckVolume(ctx, r.Resource); err != nil {
		return nil, req, false, err
	}
	err = p.CheckPlace(ctx, r.Resource, r.Type, r.Plaintext)
	if recorded := r.Decoded.Inputs; recorded != nil && err == nil {
		err = cmp.Or(provision.CheckLocation(recorded, inputs), v.CheckAzureScope(ctx, r.ID, r.Decoded, inputs))
		return r, req, r.State != core.StateSucceeded || !maps.Equal(recorded.Hashes, inputs.Hashes), err
	}
	return r, req, true, err
}

// undoRepeats reports whether the proposal is the preview of an undo that would repeat the failed write of a resource.
func (v *previewRun) undoRepeats(ctx context.Context, id core.ID) bool {
	if !v.proposal.Empty {
		return false
	}
	stranded, _ := v.refreshes.IsStranded(ctx, id) // The caller of the preview learns of an outage from its context.
	return stranded
}

// openRecipeSet implements [recipe.Request].OpenParameters as if the proposal were registered.
func (v *previewRun) openRecipeSet(ctx context.Context, r core.Resource) (core.Resource, error) {
	r, err := v.Provider().WithOpenParameters(ctx, r)
	if err != nil || !r.ID.Equal(v.proposal.RecipeSet) {
		return r, err
	}
	redact.Mask(ctx, v.proposal.Secrets)
	return extension.Once(ctx, v.batch, r.ETag, func() (core.Resource, error) {
		// Guards read the authorship to decide which credentials the proposed recipe may receive.
		stored, err := resource.ReadStatus(r)
		if err == nil {
			r.Status, err = resource.Status{Authorship: v.proposal.Authorship, Askers: stored.Askers, Versions: stored.Versions}.Encode()
		}
		if err != nil {
			return r, err
		}
		return registration.New(v.Provider()).WithProposal(ctx, r, v.proposal)
	})
}

// completeRequest adds what a preview needs besides the inputs.
func (v *previewRun) completeRequest(ctx context.Context, r *resource.Opened, req *recipe.Request) error {
	if err := ReadOnly(v.Controller).CompletePreview(ctx, r, req); err != nil {
		return err
	}
	proposed, err := v.openRecipeSet(ctx, req.Environment)
	req.Environment.Status, req.Batch, req.Confined = proposed.Status, v.batch, v.proposal.Authorship.Writers == resource.WritersOthers
	return err
}

// changedOutputs names the values and secrets that differ between a resource and a predicted result, which may be nil.
func changedOutputs(p *resource.Provider, r *resource.Opened, result *recipe.Result) []string {
	if result == nil {
		return nil
	}
	before, after := map[string]any{}, map[string]any{}
	maps.Copy(before, p.OpenValues(r.Resource))
	for name, sealed := range r.Secrets {
		if !resource.IsInternalSecret(name) {
			before[name], _ = p.OpenSecret(r.ID, name, sealed) // The run replaces an unreadable secret.
		}
	}
	maps.Copy(after, result.Values)
	maps.Copy(after, result.Secrets)
	names := maps.Clone(before)
	maps.Copy(names, after)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		a, _ := jsonvalue.Encode(jsonvalue.Normalize(before[name]))
		b, _ := jsonvalue.Encode(jsonvalue.Normalize(after[name]))
		return bytes.Equal(a, b)
	})
}
