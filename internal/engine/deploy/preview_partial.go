package deploy

import (
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/template"
)

// This file lets a preview go on where a real run would need a value that it does not have.

// errPredicted ends the work on a node that has got its change without a dry run. It does not fail the preview.
var errPredicted = errors.New("the resource cannot be previewed")

// giveUp makes the node's change unknown, and returns errPredicted.
func (n *node) giveUp(reason change.Reason, detail string) error {
	c := change.Unpredictable(reason, detail)
	n.Predicted.Change = &c
	return errPredicted
}

// bindAllPartly is [frame.bindAll] for a preview. It also prepares the nested deployments that have no dependencies, so that
// the targets know of all objects before the first dry run, and can read them together.
func (f *frame) bindAllPartly(ctx context.Context) error {
	f.expansion.Assume(func(q template.Query) (any, bool) {
		if q.Function != azureid.GetSecret { // A module may read a secret without depending on anything.
			return nil, false
		}
		return f.answer(ctx, q)
	})
	for _, n := range f.nodes {
		if n.res.Uncertain {
			n.Err = n.giveUp(change.UnknownValue, "its condition, count or name is only known during deployment")
		} else if err := n.checkSupported(); err != nil {
			n.Err = n.giveUp(change.NoPreview, err.Error())
		}
	}
	if err := f.bindAll(ctx); err != nil {
		return err
	}
	for _, n := range f.nodes {
		switch {
		case n.res.Extension == nil && core.IsCode(n.Err, core.CodeInvalidResourceType):
			n.Err = n.giveUp(change.NoPreview, n.Err.Error())
		case n.Err == nil && n.res.Deployment && !n.res.Existing && len(n.Needs) == 0:
			if n.child, n.Err = n.planNested(ctx); n.Err == nil {
				n.Err = n.child.prepare(ctx)
			}
		}
		if n.Predicted.Change != nil {
			n.Err = nil
		}
	}
	return nil
}

// preflight dry-runs the Kubernetes objects that are fully known, of a prepared deployment and those nested in it. From then on,
// the deployment's expressions read the predicted state of its resources.
func (f *frame) preflight(ctx context.Context) error {
	var objects []*node
	f.walk(func(n *node) {
		if n.desired != nil && n.Bound && !n.preflighted && f.r.mode != applier.Survey {
			objects = append(objects, n)
		}
	})
	err := f.r.ForEach(ctx, len(objects), func(i int) error {
		n := objects[i]
		n.preflighted = true
		n.Preflight(ctx, n.desired)
		return nil
	})
	if err == nil && slices.ContainsFunc(objects, func(n *node) bool { return n.Err != nil }) {
		return applier.ErrChildFailed
	}
	f.expansion.Assume(func(q template.Query) (any, bool) { return f.answer(ctx, q) })
	return err
}

// bindPartly is [node.Bind] for the resource of an import in a preview. It needs only the properties that identify the resource.
func (n *node) bindPartly(ctx context.Context) error {
	dest, err := n.f.destinationOf(ctx, n.res.Extension)
	if template.NeedsRuntime(err) {
		return n.giveUp(change.UnknownValue, applier.ErrUnknownTarget.Error())
	} else if err != nil {
		return err
	}
	n.Dest = dest
	id, known, props, unknown, err := n.f.expansion.KnownExtension(n.res, dest.Namespace)
	if err != nil && dest.Target != nil { // Otherwise the scope may supply the namespace once it exists.
		return err
	} else if !known {
		return n.giveUp(change.UnknownValue, "its ID is only known during deployment")
	}
	n.ID = id
	applier.RegisterSecretData(ctx, n.res.Type, props)
	switch {
	case dest.Target == nil: // The scope does not exist yet.
		n.Predicted.Stated, n.Predicted.Change = props, &change.Change{Action: change.Create, After: props, Unknown: unknown}
		return errPredicted
	case n.res.Existing:
		return n.identify(ctx, dest, id, props)
	}
	if err := n.bindTo(ctx, dest, id, props, unknown, false); err != nil {
		n.BindRef(dest, id, extension.Ref{Type: n.res.Type, APIVersion: n.res.APIVersion})
		return n.Excuse(err)
	}
	if !n.Bound {
		return n.giveUp(change.NoPreview, n.unsupported.Error())
	}
	return nil
}

// knownBody returns the part of the node's body that is known, and notes the rest in its prediction.
func (n *node) knownBody() (body map[string]any, err error) {
	if n.res.Extension == nil {
		body, n.Predicted.Unknown, err = n.f.expansion.KnownBody(n.res)
	} else {
		body, n.Predicted.Unknown, err = n.f.expansion.Known(n.res)
	}
	return body, err
}

// executePartly is [node.execute] for a preview. It completes the node's change, and lets expressions read its predicted state.
func (n *node) executePartly(ctx context.Context) (err error) {
	p := &n.Predicted
	skipped := p.Change != nil
	if !skipped {
		if err := n.execute(ctx); err != nil && p.Change == nil {
			return err
		}
	}
	if n.res.Existing {
		if !skipped {
			_ = n.Bind(ctx) // What reads a resource that stays unbound is unknown.
		}
		p.Change = &change.Change{Action: change.Ignore, Reason: change.Existing, Detail: "it is declared as existing and is only read"}
	}
	if p.Change != nil {
		n.describeIn(p.Change)
	}
	var state func() any
	if !skipped {
		state, err = n.predictState(ctx)
	}
	if p.Change != nil && p.Change.Action == change.Unknown {
		n.r.NoteInexact()
	}

	n.r.mu.Lock()
	defer n.r.mu.Unlock()
	n.predictedState = state
	if p.Change != nil && n.writesResource() {
		n.r.written[p.Change.Affected.Key()] = n
	}
	return err
}

// describeIn puts into the node's change as much of its identity as is known.
func (n *node) describeIn(c *change.Change) {
	if c.Address == "" {
		c.Address, c.Affected = n.Name(), n.DescribePlanned()
	}
	switch {
	case n.res.Extension == nil:
		c.Unidentified = c.Affected.ID == "" || n.res.Uncertain || n.res.Deployment && !n.res.Existing
	case n.ID.Provider == "":
		c.Affected.ID, c.Unidentified = "", true
	default: // Other extensions identify their resources themselves.
		c.Unidentified = !n.IsKubernetes() && !n.res.Existing && n.Ref.ID.IsZero()
	}
}
