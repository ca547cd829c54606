package deploy

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// errStays stops the predicted deletion of the dependencies of a resource that would not be deleted.
var errStays = errors.New("the resource would not be deleted")

// contentWarnings says what is deleted with an object of a type. Only an object that a template names is deleted despite that.
var contentWarnings = map[string]string{
	"microsoft.resources/resourcegroups":            "every resource in the group is deleted with it",
	"core/namespace":                                "every object in the namespace is deleted with it",
	"apiextensions.k8s.io/customresourcedefinition": "every object of its kind is deleted with it",
}

// predictRemovals returns the changes for the deletedResources entries of all deployments. It takes dependents first, and
// tries a refused deletion again after others have succeeded, as a stack does.
func (w *previewRun) predictRemovals(ctx context.Context) ([]change.Change, error) {
	if err := w.prepareRemovals(ctx); err != nil {
		return nil, err
	}
	list := w.r.removals(ctx)
	changes, done, needs := make([]change.Change, len(list)), make([]bool, len(list)), dependentsOfEntries(list)
	for left, before := len(list), -1; left > 0 && left != before; {
		errs, notRun := runGraph(ctx, needs, w.r.parallel(), func(ctx context.Context, i int) (err error) {
			if !done[i] {
				changes[i], err = w.predictRemoval(ctx, list[i])
			}
			done[i] = err == nil
			return err
		})
		before, left = left, len(notRun)
		for _, err := range errs {
			if err == errStays {
				left++
			} else if err != nil {
				return nil, err
			}
		}
		for _, i := range notRun {
			changes[i] = list[i].refusal("a resource that depends on it would not be deleted")
		}
	}
	return changes, context.Cause(ctx)
}

// prepareRemovals resolves the targets of the entries, and makes the deletions see the control plane as the draft has it.
func (w *previewRun) prepareRemovals(ctx context.Context) error {
	draft := w.r.req.Draft
	for _, f := range w.r.root.frames() {
		for _, d := range f.plan.Deleted {
			if d.Extension == nil {
				continue
			}
			dest, err := w.destinationOf(ctx, f, d.Extension)
			if err != nil {
				return err
			}
			if dest == nil || draft == nil {
				continue
			}
			if plane, ok := dest.target.(extension.ControlPlane); ok {
				dest.target = extension.ControlPlane{API: draft, Group: plane.Group}
			}
		}
	}
	if draft != nil {
		w.r.api = draft
	}
	return w.r.findExisting(ctx)
}

// predictRemoval returns the change for one entry, with [errStays] if its deletion would fail.
func (w *previewRun) predictRemoval(ctx context.Context, m *removal) (change.Change, error) {
	c, err := m.predict(ctx)
	if err == nil && c.Action == change.Delete && !m.inAzure() {
		err = w.deleteFromDraft(ctx, m, c)
	}
	switch {
	case core.IsCode(err, core.CodeDeletionRefused), core.IsCode(err, core.CodeConflict):
		return m.refusal(err.Error()), errStays
	case err != nil:
		return change.Change{}, err
	case c.Reason == change.InUse:
		return m.refusal(c.Detail), errStays
	case c.Reason == change.Kept:
		w.r.mu.Lock()
		w.r.detached.add(m.names)
		w.r.mu.Unlock()
	}
	if c.Removal = true; c.Action == change.Delete && m.inquiry.Cause == deletion.Named {
		c.Detail = cmp.Or(c.Detail, contentWarnings[strings.ToLower(m.d.Type)])
	}
	return *c, nil
}

// refusal returns the change for an entry whose deletion would fail, and fail the deployment.
func (m *removal) refusal(reason string) change.Change {
	return change.Change{
		Affected: m.out, Action: change.Fail, Reason: change.InUse, Detail: "its deletion would fail: " + reason, Removal: true,
	}
}

// deleteFromDraft deletes a control plane resource from the draft, which predicts what happens to its outputs.
func (w *previewRun) deleteFromDraft(ctx context.Context, m *removal, c *change.Change) error {
	draft, id := w.r.req.Draft, m.d.Resource
	if x := m.d.Extension; x != nil {
		plane, ok := m.f.destinations[x].dest.target.(extension.ControlPlane)
		if !ok {
			return nil
		}
		live, err := plane.Get(ctx, m.ref())
		if id = live.Ref.ID; id.IsZero() {
			return err
		}
	}
	if c.ID = id; draft == nil {
		return nil
	}
	if _, err := w.r.startDelete(ctx, id, m.d.APIVersion); err != nil {
		return err
	}
	return draft.Complete(ctx, id)
}
