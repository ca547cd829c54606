package deploy

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// A preview has two passes. The first previews together all that is known without reading other resources. The second,
// in this file, follows the dependencies as a deployment does, so that each resource reads the predicted state of the others.

// Draft is a control plane that stores nothing. Its reads see its own writes, and it predicts what follows from them.
type Draft interface {
	ResourceAPI
	// Complete predicts the operation of the last write or deletion of a resource.
	Complete(ctx context.Context, id core.ID) error
	// Invalidate records that a resource is written with values that are not known yet.
	Invalidate(ctx context.Context, id core.ID) error
	// Known reports whether reading a resource returns what the deployment would read.
	Known(id core.ID) bool
	// ChangesSecrets reports whether the last write of a resource has changed values that reading it does not return.
	ChangesSecrets(ctx context.Context, id core.ID) bool
}

// prediction is what a preview has found out about a node.
type prediction struct {
	// unknown says why the node's change cannot be predicted, and refusal why its target does not accept it yet.
	unknown, refusal string
	// resource is the ID of a control plane resource, and stated holds the known part of any resource's body.
	resource core.ID
	stated   map[string]any
	// unevaluated lists the JSON pointers of the other values of a resource of Azure.
	unevaluated []string
	// found is [Change.Found].
	found  bool
	change *change.Change
	// state returns what reference() would, or nil if that is not known. It is guarded by run.mu, and set last.
	state func() any
}

// follow is the second pass over a deployment.
func (w *previewRun) follow(ctx context.Context, f *frame) error {
	w.r.mu.Lock()
	w.following[f] = true
	w.r.mu.Unlock()
	needs := make([][]int, len(f.nodes))
	for i, n := range f.nodes {
		needs[i] = n.needs
	}
	errs, _ := runGraph(ctx, needs, w.r.parallel(), func(ctx context.Context, i int) error { return w.predict(ctx, f.nodes[i]) })
	return cmp.Or(cmp.Or(errs...), context.Cause(ctx))
}

// predict finds the change and the state of a node whose dependencies are predicted.
func (w *previewRun) predict(ctx context.Context, n *node) (err error) {
	p := &n.predicted
	if n.res.Deployment && !n.res.Existing && p.unknown == "" && n.err == nil {
		if err := w.followNested(ctx, n); err != nil {
			return err
		}
	} else if p.unknown == "" && n.err == nil {
		if err := w.r.acquireSlot(ctx); err != nil {
			return err
		}
		defer w.r.releaseSlot()
		n.err = redact.From(ctx).Error(w.previewLate(ctx, n))
	}
	if n.err != nil {
		return nil
	}
	if p.change, err = w.change(ctx, n); err != nil {
		return err
	}
	state, err := w.stateOf(ctx, n)
	w.r.mu.Lock()
	defer w.r.mu.Unlock()
	if p.state = state; p.change != nil && n.writesResource() {
		w.written[p.change.Affected.Key()] = n
	}
	w.inexact = w.inexact || p.change != nil && p.change.Action == change.Unknown
	return err
}

// followNested previews a nested deployment, starting with the first pass if that had to wait for its dependencies.
func (w *previewRun) followNested(ctx context.Context, n *node) error {
	if n.child == nil {
		if err := w.dryRunNested(ctx, n); err != nil || n.child == nil {
			return err
		}
		if err := w.previewObjects(ctx, n.child); err != nil {
			return err
		}
	}
	return w.follow(ctx, n.child)
}

// previewLate previews a resource with the predicted values of its dependencies. The error is that of the resource.
func (w *previewRun) previewLate(ctx context.Context, n *node) (err error) {
	p := &n.predicted
	var unknown []string
	if n.inAzure() {
		return w.previewAzure(ctx, n)
	}
	if n.res.Extension == nil {
		if p.resource = n.res.ID; n.res.Existing {
			return nil
		}
		if p.stated, unknown, err = n.f.plan.KnownBody(n.res); err != nil {
			return err
		}
		return w.writeDraft(ctx, n, p.stated, unknown)
	}
	dest, err := w.destinationOf(ctx, n.f, n.res.Extension)
	if dest == nil || err != nil {
		return err
	}
	plane, isControlPlane := dest.target.(extension.ControlPlane)
	if n.preview != nil && !isControlPlane && p.stated != nil {
		return nil
	}
	var id template.ExtensionID
	var known bool
	n.dest = dest
	if id, known, p.stated, unknown, err = n.f.plan.KnownExtension(n.res, dest.namespace); err != nil && dest.target == nil {
		return nil // The scope may supply the namespace once it exists.
	}
	if err != nil || !known {
		return ifNotExisting(n, err)
	}
	if n.id = id; dest.target == nil {
		return nil
	}
	if n.res.Existing {
		_ = n.identify(ctx, dest, id, p.stated) // It stays unbound, and what reads it is unknown.
	} else if err := w.bindLate(ctx, n, unknown); err != nil {
		return err
	}
	if !isControlPlane {
		return nil
	}
	var body map[string]any
	if p.resource, body, err = plane.Address(extension.Resource{Type: n.res.Type, Properties: p.stated}); err != nil || n.res.Existing {
		return ifNotExisting(n, err)
	}
	return w.writeDraft(ctx, n, body, unknown)
}

// ifNotExisting drops the error of an existing resource, which fails a deployment only if something reads it.
func ifNotExisting(n *node, err error) error {
	if n.res.Existing {
		return nil
	}
	return err
}

// destinationOf returns the destination of an import, or nil if its configuration is still unknown. The destination has
// no target if its scope does not exist yet.
func (w *previewRun) destinationOf(ctx context.Context, f *frame, x *template.Extension) (*destination, error) {
	lazy := f.destinations[x]
	lazy.mu.Lock()
	defer lazy.mu.Unlock()
	if lazy.dest != nil {
		return lazy.dest, nil
	}
	config, err := f.plan.Configuration(x, nil)
	if template.NeedsRuntime(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	dest, err := readDestination(&w.r.req, x, config)
	if err != nil {
		return nil, err
	}
	if err := w.r.targets.resolve(ctx, dest); err != nil && !dest.mayResolveLater(err) {
		return nil, wrapImportError(ctx, x, err)
	}
	lazy.dest = dest
	return dest, nil
}

// bindLate identifies an extension resource, and previews it if all its properties are known. A refusal is no error,
// because the deployment may change a dependency so that the target accepts the resource.
func (w *previewRun) bindLate(ctx context.Context, n *node, unknown []string) (err error) {
	props := n.predicted.stated
	_, isControlPlane := n.dest.target.(extension.ControlPlane)
	if n.preview != nil || n.bound && (len(unknown) > 0 || isControlPlane) {
		return nil
	}
	registerSecretData(ctx, n.res.Type, props)
	wasBound, complete := n.bound, len(unknown) == 0
	if complete && isControlPlane {
		unknown = []string{"/"} // The draft previews it.
	}
	if !wasBound || !n.isKubernetes() {
		n.unsupported = nil
		err = n.bindTo(ctx, n.dest, n.id, props, unknown, true)
	}
	if err == nil && complete && n.isKubernetes() && n.unsupported == nil {
		err = w.previewObject(ctx, n, props)
	}
	if err != nil && !errors.Is(err, extension.ErrNotServed) {
		n.predicted.refusal = "its target does not accept it yet: " + err.Error()
	}
	if wasBound || !n.bound {
		return nil
	}
	return w.claim(n.ref.ID, n)
}

func (n *node) isKubernetes() bool {
	return n.res.Extension != nil && strings.EqualFold(n.res.Extension.Provider, providerKubernetes)
}

// writeDraft writes a control plane resource to the draft, and makes the result its preview.
func (w *previewRun) writeDraft(ctx context.Context, n *node, body map[string]any, unknown []string) error {
	id, draft := n.predicted.resource, w.r.req.Draft
	if draft == nil {
		if n.preview == nil && len(unknown) == 0 && !n.res.Patch && w.r.api != nil {
			n.preview, _ = w.r.api.Preview(ctx, id, n.res.APIVersion, body) // It may be accepted once its dependencies are written.
		}
		return nil
	}
	if options, err := n.f.plan.Options(n.res); err != nil {
		return err
	} else if options.OnlyIfNotExists {
		if _, err := draft.Get(ctx, id, n.res.APIVersion); !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	if len(unknown) == 0 {
		after, _, err := draft.Put(ctx, id, n.res.APIVersion, body, n.res.Patch)
		if err == nil {
			n.preview = after
			return draft.Complete(ctx, id)
		}
		w.r.mu.Lock()
		certain := !w.inexact && !core.IsCode(err, core.CodeNotFound)
		w.r.mu.Unlock()
		if certain || n.breaksRule(err) {
			return err
		}
		if !core.IsCode(err, core.CodeNotFound) {
			n.predicted.refusal = "the control plane does not accept it yet: " + err.Error()
		}
	}
	w.r.mu.Lock()
	w.inexact = true
	w.r.mu.Unlock()
	return draft.Invalidate(ctx, id)
}

// forgetMovedScopes makes the resources unknown whose scope is an environment that the deployment gives another cluster or
// namespace. Their targets were resolved with the stored environment.
func (w *previewRun) forgetMovedScopes() {
	changed := map[string][]PropertyChange{}
	w.r.root.walk(func(n *node) {
		if p := n.predicted; p.change != nil && !p.resource.IsZero() && n.writesResource() {
			changed[p.resource.Key()] = p.change.Delta
		}
	})
	w.r.root.walk(func(n *node) {
		c := n.predicted.change
		if c == nil || n.dest == nil || n.dest.scope.Type != template.ScopeRadial {
			return
		}
		moves := func(p PropertyChange) bool {
			return strings.HasSuffix(p.Path, ".cluster") || strings.HasSuffix(p.Path, ".namespace") && n.dest.scope.Namespace == ""
		}
		if !slices.ContainsFunc(changed[strings.ToLower(n.dest.scope.ID)], moves) {
			return
		}
		named := Affected{Type: c.Affected.Type, APIVersion: c.Affected.APIVersion, Symbol: c.Affected.Symbol}
		*c = change.Change{Affected: named, Action: c.Action, Reason: c.Reason, Unidentified: true}
		if !n.res.Existing {
			c.Set(change.Unknown, change.UnknownValue, "the deployment changes the cluster or the namespace of its scope")
		}
	})
}
