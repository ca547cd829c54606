package recovery

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file previews a run, because only that tells whether its recipe asks for the volumes of a record.

// objectOf returns what a recipe declares for a volume of the record: a custom resource, a StatefulSet or the claim itself.
func (r *record) objectOf(v placedVolume) core.ID {
	if o := r.operandOf(v); o.UID != "" {
		return o.id()
	}
	if s := r.setOf(v.claimRef()); s != nil {
		return setID(s.ref)
	}
	return claimID(v.claimRef())
}

// objects returns all that the recipe of a record has declared for its volumes.
func (r *record) objects() (all []core.ID) {
	for _, o := range r.Operands {
		all = append(all, o.id())
	}
	for _, s := range r.Sets {
		all = append(all, setID(s.ref))
	}
	for _, c := range r.Claims {
		if c.Set == "" && c.Operand == "" {
			all = append(all, claimID(c.ref))
		}
	}
	return all
}

func (r *run) hasOutput(id core.ID) bool {
	return slices.ContainsFunc(r.outputs, func(o core.Output) bool { return o.State == core.OutputCreated && o.ID.Equal(id) })
}

// wantedObjects returns the objects of a record that the run would create empty.
func (r *run) wantedObjects(ctx context.Context, from *record) (wanted []core.ID, _ error) {
	changes, err := r.preview(ctx)
	if err != nil && !errors.Is(err, recipe.ErrNoPreview) && statusOf(r.resource).IsProvisioned() {
		return nil, err // The run would fail too. If it did not, it might start empty.
	}

	for _, c := range changes {
		creates := c.Action == change.Create && !r.hasOutput(c.ID)
		replaces := c.Action == change.Replace && r.settings.KeepsRemovedData() && r.repeatsRequestOf(ctx, from)
		if (creates || replaces) && slices.ContainsFunc(from.objects(), c.ID.Equal) {
			wanted = append(wanted, c.ID)
		}
	}
	return wanted, nil
}

// hasOtherRecipe reports whether a new resource selects a recipe that is known not to use the volumes of a record.
func (r *run) hasOtherRecipe(ctx context.Context, from *record) bool {
	changes, err := r.preview(ctx)
	return err == nil && !slices.ContainsFunc(changes, func(c change.Change) bool {
		unnamed := c.ID.IsZero() && c.Address != recipe.OutputsAddress && (c.Action == change.Unknown || dataloss.IsInCluster(c.Address))
		return unnamed || slices.ContainsFunc(from.objects(), c.ID.Equal)
	})
}

// preview predicts the run, at most once.
func (r *run) preview(ctx context.Context) ([]change.Change, error) {
	if r.previewed == nil {
		r.previewed = sync.OnceValues(func() ([]change.Change, error) { return r.o.Resources.PreviewNextRun(ctx, r.job) })
	}
	return r.previewed()
}

// repeatsRequestOf reports whether the resource has the properties again with which it has used an earlier record than its last.
func (r *run) repeatsRequestOf(ctx context.Context, from *record) bool {
	if from == r.predecessor || !from.Resource.is(r.resource) || deployment.IsStack(r.resource.ID) {
		return false
	}

	then, _ := r.open(from) // What cannot be read is not known to be the same.
	now, _ := r.o.Provider.Open(ctx, r.resource)
	return then.Request != nil && now != nil &&
		bytes.Equal(jsonvalue.MustEncode(then.Request.Properties), jsonvalue.MustEncode(now.Plaintext))
}

// mayHaveLeft reports whether the resource lacks an object of a record, or may have replaced one.
func (r *run) mayHaveLeft(ctx context.Context, from *record) bool {
	return slices.ContainsFunc(from.objects(), func(id core.ID) bool { return !r.hasOutput(id) }) || r.repeatsRequestOf(ctx, from)
}
