package deploy

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// inAzure reports whether the node is a resource of Azure. The engine itself runs nested deployments, in any scope.
func (n *node) inAzure() bool {
	return n.res.Extension == nil && (!n.res.Deployment || n.res.Existing) && extension.IsARMID(n.res.ResourceID)
}

// previewAzure predicts a resource of Azure from the values that are known.
func (w *previewRun) previewAzure(ctx context.Context, n *node) error {
	if n.res.Existing {
		return nil
	}
	options, err := n.f.plan.Options(n.res)
	if err != nil {
		return err
	}
	p := &n.predicted
	if p.stated, p.unevaluated, err = n.f.plan.KnownBody(n.res); err != nil {
		return err
	}
	if options.OnlyIfNotExists {
		if n.before, err = n.getLive(ctx); !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	res := n.resource(p.stated)
	recorded, _ := readHandle(w.r.previous[n.ref.ID.Key()]) // A new resource has none.
	res.Unevaluated, res.Recorded = p.unevaluated, recorded.Ref
	s, err := n.dest.target.Preview(ctx, res)
	n.preview, n.before, n.written.Unchanged, p.refusal, p.found = s.Properties, s.Before, s.Unchanged, s.Note, s.Found
	return err
}

// compareAzure fills in the change to a resource of Azure.
func (n *node) compareAzure(c *change.Change) {
	c.Found = n.predicted.found
	switch {
	case n.preview == nil:
		leaveUnchanged(c)
		return
	case n.before == nil:
		c.Action, c.After = change.Create, n.preview
		return
	}
	if compare(c, omitPaths(n.before, "/systemData"), omitPaths(n.preview, "/systemData")); !n.written.Unchanged {
		c.Action = change.Update
	}
	if unknown := n.predicted.unevaluated; len(unknown) > 0 {
		// What Azure does not show may well be unchanged, so only a changed value is certain.
		c.Reason, c.Detail = change.UnknownValue, "only known during deployment: "+strings.Join(unknown, ", ")
		if !changesShownValue(c.Delta) {
			c.Action, c.Certainty = change.Update, change.Potential
		}
	}
}

func changesShownValue(changes []PropertyChange) bool {
	for _, c := range changes {
		if c.Kind != propertyCreated {
			return true
		}
	}
	return false
}

// azureState returns the function for [prediction].state of a resource of Azure.
func (w *previewRun) azureState(ctx context.Context, n *node) func() any {
	return sync.OnceValue(func() any {
		w.r.mu.Lock()
		writer := cmp.Or(w.written[n.predicted.change.Affected.Key()], n)
		w.r.mu.Unlock()
		switch kind := writer.predicted.change.Action; {
		case writer.res.Existing:
			if live, err := n.getLive(ctx); err == nil { // Otherwise the deployment may create it first.
				return live
			}
			return nil
		case kind == change.None || kind == change.Ignore:
			return fullReference(n.publicID, writer.before, n.res.APIVersion)
		}
		state := statedFields(writer.predicted.stated)
		state["id"], state["name"], state["type"] = n.res.ResourceID, writer.ref.ID.Name(), n.res.Type
		return state
	})
}
