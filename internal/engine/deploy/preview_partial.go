package deploy

import (
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// This file lets a preview go on where a real run would need a value that it does not have.

// errPredicted ends the work on a node that has got its change without a dry run. It does not fail the preview.
var errPredicted = errors.New("the resource cannot be previewed")

// giveUp makes the node's change unknown, and returns errPredicted.
func (n *node) giveUp(reason change.Reason, detail string) error {
	c := change.Unpredictable(reason, detail)
	n.predicted.change = &c
	return errPredicted
}

// excuse notes the error of a dry run and returns nil instead, because the writes that precede the item may make its target accept it. Only
// a preview that evaluates partially does so.
func (it *item) excuse(err error) error {
	if err == nil || !it.r.partial || core.IsCode(err, extension.CodePreviewNotSupported) {
		return err
	}
	if !errors.Is(err, extension.ErrNotServed) {
		it.predicted.refusal = "its target does not accept it yet: " + err.Error()
	}
	return nil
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
			n.err = n.giveUp(change.UnknownValue, "its condition, count or name is only known during deployment")
		} else if err := n.checkSupported(); err != nil {
			n.err = n.giveUp(change.NoPreview, err.Error())
		}
	}
	if err := f.bindAll(ctx); err != nil {
		return err
	}
	for _, n := range f.nodes {
		switch {
		case n.res.Extension == nil && core.IsCode(n.err, core.CodeInvalidResourceType):
			n.err = n.giveUp(change.NoPreview, n.err.Error())
		case n.err == nil && n.res.Deployment && !n.res.Existing && len(n.needs) == 0:
			if n.child, n.err = n.planNested(ctx); n.err == nil {
				n.err = n.child.prepare(ctx)
			}
		}
		if n.predicted.change != nil {
			n.err = nil
		}
	}
	return nil
}

// preflight dry-runs the Kubernetes objects that are fully known, of a prepared deployment and those nested in it. From then on,
// the deployment's expressions read the predicted state of its resources.
func (f *frame) preflight(ctx context.Context) error {
	var objects []*node
	f.walk(func(n *node) {
		if n.desired != nil && n.bound && n.predicted.preflight == nil && !f.r.req.IdentifyOnly {
			objects = append(objects, n)
		}
	})
	err := f.r.forEach(ctx, len(objects), func(i int) error {
		n := objects[i]
		s, err := n.dest.target.Preview(ctx, n.resource(n.desired))
		n.predicted.preflight, n.ref.UID, n.err = &s, s.Ref.UID, redact.From(ctx).Error(err)
		return nil
	})
	if err == nil && slices.ContainsFunc(objects, func(n *node) bool { return n.err != nil }) {
		return errChildFailed
	}
	f.expansion.Assume(func(q template.Query) (any, bool) { return f.answer(ctx, q) })
	return err
}

// bindPartly is [node.bind] for the resource of an import in a preview. It needs only the properties that identify the resource.
func (n *node) bindPartly(ctx context.Context) error {
	dest, err := n.f.destinationOf(ctx, n.res.Extension)
	if template.NeedsRuntime(err) {
		return n.giveUp(change.UnknownValue, unknownTarget)
	} else if err != nil {
		return err
	}
	n.dest = dest
	id, known, props, unknown, err := n.f.expansion.KnownExtension(n.res, dest.namespace)
	if err != nil && dest.target != nil { // Otherwise the scope may supply the namespace once it exists.
		return err
	} else if !known {
		return n.giveUp(change.UnknownValue, "its ID is only known during deployment")
	}
	n.id = id
	registerSecretData(ctx, n.res.Type, props)
	switch {
	case dest.target == nil: // The scope does not exist yet.
		n.predicted.stated, n.predicted.change = props, &change.Change{Action: change.Create, After: props, Unknown: unknown}
		return errPredicted
	case n.res.Existing:
		return n.identify(ctx, dest, id, props)
	}
	if err := n.bindTo(ctx, dest, id, props, unknown, false); err != nil {
		n.bindRef(dest, id, extension.Ref{Type: n.res.Type, APIVersion: n.res.APIVersion})
		return n.excuse(err)
	}
	if !n.bound {
		return n.giveUp(change.NoPreview, n.unsupported.Error())
	}
	return nil
}

const unknownTarget = "its target is only known during deployment"

// knownBody returns the part of the node's body that is known, and notes the rest in its prediction.
func (n *node) knownBody() (body map[string]any, err error) {
	if n.res.Extension == nil {
		body, n.predicted.unknown, err = n.f.expansion.KnownBody(n.res)
	} else {
		body, n.predicted.unknown, err = n.f.expansion.Known(n.res)
	}
	return body, err
}

// executePartly is [node.execute] for a preview. It completes the node's change, and lets expressions read its predicted state.
func (n *node) executePartly(ctx context.Context) (err error) {
	p := &n.predicted
	skipped := p.change != nil
	if !skipped {
		if err := n.execute(ctx); err != nil && p.change == nil {
			return err
		}
	}
	if n.res.Existing {
		if !skipped {
			_ = n.bind(ctx) // What reads a resource that stays unbound is unknown.
		}
		p.change = &change.Change{Action: change.Ignore, Reason: change.Existing, Detail: "it is declared as existing and is only read"}
	}
	if p.change != nil {
		n.describeIn(p.change)
	}
	var state func() any
	if !skipped {
		state, err = n.predictState(ctx)
	}
	n.r.mu.Lock()
	defer n.r.mu.Unlock()
	s := n.r.previewState
	if p.state = state; p.change != nil && n.writesResource() {
		s.written[p.change.Affected.Key()] = n
	}
	s.inexact = s.inexact || p.change != nil && p.change.Action == change.Unknown
	return err
}

// describeIn puts into the node's change as much of its identity as is known.
func (n *node) describeIn(c *change.Change) {
	if c.Address == "" {
		c.Address, c.Affected = n.name(), n.describePlanned()
	}
	switch {
	case n.res.Extension == nil:
		c.Unidentified = c.Affected.ID == "" || n.res.Uncertain || n.res.Deployment && !n.res.Existing
	case n.id.Provider == "":
		c.Affected.ID, c.Unidentified = "", true
	default: // Other extensions identify their resources themselves.
		c.Unidentified = !n.isKubernetes() && !n.res.Existing && n.ref.ID.IsZero()
	}
}
