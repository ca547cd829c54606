package preview

import (
	"context"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// isChild reports whether a recipe's change is to a control plane resource.
func isChild(c change.Change) bool { return !c.Resource().IsZero() }

// runChildren applies the writes and deletions of control plane resources by the recipe of a job to the draft, and predicts
// their operations. It corrects the changes that the draft refuses.
func (d *Draft) runChildren(
	ctx context.Context, job *worker.Job, children *childWrites, changes []change.Change, depth int,
) (all []Outcome, err error) {
	api, _, _, err := d.controller.RecipeAPI(job)
	if api == nil || err != nil {
		return nil, err
	}
	for i, c := range changes {
		if !isChild(c) {
			continue
		}
		if c.Action == change.Delete {
			_, err = api.Delete(ctx, c.ID, "")
		} else if w, written := children.writes.Load(c.ID.Key()); written {
			_, _, err = api.Put(ctx, c.ID, w.(childWrite).apiVersion, w.(childWrite).body, false)
		}
		if err != nil {
			changes[i].Set(change.Unknown, change.Refused, err.Error())
			err = nil
			continue
		}
		outcomes, err := d.run(ctx, d.Provider().CanonicalID(c.ID), depth+1)
		if err != nil {
			return nil, err
		}
		all = append(all, outcomes...)
	}
	return all, nil
}

// followChildren corrects the outcome of a recipe that may read the results of the resources that it writes. If those change, it
// predicts the pending row again, now that the draft has them.
func (v *draftRun) followChildren(ctx context.Context, pending Row, children []Outcome, depth int) error {
	if slices.ContainsFunc(children, func(o Outcome) bool { return o.Row.Unknown && !o.Row.Deleted }) {
		v.out.Row.Unknown = true
		return nil
	}
	if !slices.ContainsFunc(children, func(o Outcome) bool { return len(o.Outputs) > 0 }) {
		return nil
	}
	again, err := v.predictRow(ctx, pending, depth)
	if err != nil {
		return err
	}
	out := again.out
	out.Row.Estimated = v.out.Row.Estimated || slices.ContainsFunc(children, func(o Outcome) bool { return o.Row.Estimated })
	for i, c := range out.Changes {
		first := slices.IndexFunc(v.out.Changes, func(f change.Change) bool { return f.ID.Equal(c.ID) })
		switch {
		case !isChild(c) || first < 0:
		case c.Action == change.Update: // It reads the results of another child, so its own are not known.
			if out.Row.Unknown = true; v.out.Changes[first].Action != change.None {
				out.Changes[i] = v.out.Changes[first]
			}
		default: // The draft already has its change.
			out.Changes[i] = v.out.Changes[first]
		}
	}
	if out.Row.Unknown && !slices.ContainsFunc(out.Changes, isChild) { // The second preview has failed.
		out.Changes = v.out.Changes
	}
	v.out = out
	return nil
}

// childWrites remembers the control plane resources that the preview of a recipe would write.
type childWrites struct {
	extension.ResourceAPI
	writes sync.Map // of childWrite, by the key of the ID
}

type childWrite struct {
	apiVersion string
	body       map[string]any
}

// record returns a request whose previews of control plane resources c remembers.
func (c *childWrites) record(req recipe.Request) recipe.Request {
	if c.ResourceAPI = req.Resources; req.Resources != nil {
		req.Resources = c
	}
	return req
}

// Preview implements [extension.ResourceAPI].
func (c *childWrites) Preview(ctx context.Context, id core.ID, apiVersion string, body map[string]any) (map[string]any, error) {
	c.writes.Store(id.Key(), childWrite{apiVersion, body})
	return c.ResourceAPI.Preview(ctx, id, apiVersion, body)
}
