package deploy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/engine/template"
)

// node is one resource of an expansion. It is the [producer] of its item, which only a resource that the template writes ever applies.
type node struct {
	item
	f     *frame
	res   *template.Resource
	index int

	bindMu, readMu sync.Mutex
	// namedWithoutState reports that target() returned null while the ID was computed.
	namedWithoutState bool
	// previewed reports that the target has accepted a dry run. unsupported is the error of a target that cannot preview.
	previewed   bool
	unsupported error
	// desired holds the properties of a Kubernetes object that are all known in advance, until it is applied.
	desired map[string]any
	// child is the frame of a nested deployment.
	child *frame

	// The following fields are guarded by run.mu.
	done     bool
	state    map[string]any
	notFound error
}

func (f *frame) newNode(res *template.Resource, index int) *node {
	n := &node{f: f, res: res, index: index}
	n.item = item{
		r: f.r, producer: n, path: f.path, symbol: res.Symbol, publicID: res.ResourceID,
		declared: extension.Resource{Type: res.Type, APIVersion: res.APIVersion, Patch: res.Patch, Existing: res.Existing},
	}
	if x := res.Extension; x != nil {
		n.provider, n.version = x.Provider, x.Version
	}
	return n
}

// writesResource reports whether the node is neither an existing resource nor a nested deployment.
func (n *node) writesResource() bool { return !n.res.Existing && !n.res.Deployment }

func (n *node) errorf(format string, args ...any) error { return n.res.Errorf(format, args...) }

// execute deploys the node and reports its progress.
func (n *node) execute(ctx context.Context) (err error) {
	switch {
	case n.res.Existing:
		return nil // Existing resources are read on demand.
	case n.res.Deployment:
		start := n.r.e.opts.Now()
		err = n.reportEnd(ctx, start, n.deployNested(ctx))
	default:
		err = n.apply(ctx)
	}
	n.r.mu.Lock()
	defer n.r.mu.Unlock()
	if n.done = err == nil; n.done && n.relations.Repeatable {
		n.r.noteDeployed(n.ref.ID)
	}
	return err
}

// deploy writes the resource with its options onlyIfNotExists, retryOn and waitUntil.
func (n *node) deploy(ctx context.Context) error {
	options, err := n.f.expansion.Options(n.res)
	if err != nil {
		return err
	}
	state, err := n.write(ctx, options.OnlyIfNotExists)
	for seen := 0; core.IsCode(err, core.CodeNotFound) && n.r.awaitSibling(ctx, n.relations.Containers, &seen); {
		state, err = n.write(ctx, options.OnlyIfNotExists)
	}
	for attempt := 0; attempt < options.RetryCount && err != nil && err != errWaiting && ctx.Err() == nil; attempt++ {
		if !hasAnyCode(err, options.RetryOn) {
			break
		}
		n.r.emit(n.update(step.Retrying, fmt.Sprintf("retrying %s: %s", n.title(), core.CodeOf(err))))
		n.setOperation("")
		if err := n.r.e.opts.Sleep(ctx, retryBackoff.Delay(attempt)); err != nil {
			return err
		}
		state, err = n.write(ctx, options.OnlyIfNotExists)
	}
	if state != nil {
		n.cacheState(fullReference(n.publicID, state.Properties, n.res.APIVersion), false)
	}
	if err != nil || !options.WaitUntil || n.r.previewState != nil {
		return err
	}
	n.record()
	return n.waitUntil(ctx, options)
}

// hasAnyCode reports whether err or any of its details has one of the codes.
func hasAnyCode(err error, codes []string) bool {
	e := core.AsError(err)
	return containsFold(codes, string(e.Code)) || slices.ContainsFunc(e.Details, func(d core.Error) bool { return hasAnyCode(&d, codes) })
}

func containsFold(list []string, text string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.EqualFold(s, text) })
}

// bind determines the target and ID of the resource, unless that was already done before the deployment started.
func (n *node) bind(ctx context.Context) error {
	n.bindMu.Lock()
	defer n.bindMu.Unlock()
	if n.bound {
		return nil
	}
	if n.res.Extension == nil {
		if err := n.checkDestination(); err != nil {
			return err
		}
		return n.bindID(ctx)
	}
	if n.r.partial {
		return n.bindPartly(ctx)
	}
	dest, err := n.f.destinationOf(ctx, n.res.Extension)
	if err != nil {
		return err
	}
	var id extensionid.ID
	props, err := evaluate(ctx, n.f, func(rt template.Runtime) (_ map[string]any, err error) {
		if id, _, err = n.f.expansion.ExtensionIDIn(n.res, rt, dest.namespace); err != nil {
			return nil, err
		}
		return n.f.expansion.Properties(n.res, rt)
	})
	if err != nil {
		return err
	}
	return n.identify(ctx, dest, id, props)
}

// identify binds a resource whose properties are all known, without a dry run.
func (n *node) identify(ctx context.Context, dest *destination, id extensionid.ID, props map[string]any) (err error) {
	if n.res.Existing && !strings.EqualFold(id.Provider, providerKubernetes) {
		// An existing resource needs no preview: the properties in the template are its identifiers.
		n.dest, n.id, n.bound = dest, id, true
		n.ref = extension.Ref{Type: n.res.Type, APIVersion: n.res.APIVersion, Identifiers: mustJSON(props)}
		n.ref.ID = extension.ResourceID(id.Provider, dest.configID, n.res.Type, n.ref.Identifiers)
		if c, ok := dest.target.(extension.ControlPlane); ok {
			n.ref.ID, _, err = c.Address(extension.Resource{Type: n.res.Type, Properties: props})
		}
		return err
	}
	return n.bindTo(ctx, dest, id, props, nil, !n.isKubernetes())
}

// bindTo obtains the resource's reference from its target and, with dryRun, has it validate a complete body. unknown
// lists the JSON pointers of properties that have not been evaluated yet.
func (n *node) bindTo(
	ctx context.Context, p *destination, id extensionid.ID, props map[string]any, unknown []string, dryRun bool,
) error {
	if _, ok := p.target.(extension.ControlPlane); ok {
		if err := n.checkImportedFields(props, unknown); err != nil {
			return err
		}
	}
	r := n.f.r
	dryRun = dryRun && len(unknown) == 0
	ask := p.target.Identify
	if dryRun {
		ask = p.target.Preview
	}

	res := n.resource(props)
	res.Unevaluated = unknown
	s, err := ask(ctx, res)
	p.dropSecretConfig(s.Secret)
	switch {
	case core.IsCode(err, extension.CodePreviewNotSupported):
		s = extension.State{Ref: extension.Ref{Type: n.res.Type, APIVersion: n.res.APIVersion, Owner: r.req.Owner}}
		n.unsupported = err
		if len(unknown) > 0 {
			return nil // It is bound later, when all properties are known.
		}
	case n.isStaleRefusal(err): // The control plane has returned the reference all the same.
	case err != nil:
		return err
	case dryRun:
		n.previewed = s.Properties != nil
	}
	n.bindRef(p, id, s.Ref)
	return nil
}

// destinationOf returns the destination of an import. It resolves the target if that was not possible in
// advance, for example because this run creates the scope. In a preview, the destination then has no target.
func (f *frame) destinationOf(ctx context.Context, x *template.Extension) (*destination, error) {
	lazy := f.destinations[x]
	lazy.mu.Lock()
	defer lazy.mu.Unlock()
	if lazy.dest != nil && (lazy.dest.target != nil || f.r.partial) {
		return lazy.dest, nil
	}
	config, err := evaluate(ctx, f, func(rt template.Runtime) (map[string]any, error) { return f.expansion.Configuration(x, rt) })
	if err != nil {
		return nil, err
	}
	p, err := readDestination(&f.r.req, x, config)
	if err != nil {
		return nil, err
	}
	if err := f.r.targets.resolve(ctx, p); err != nil && !(f.r.partial && p.mayResolveLater(err)) {
		return nil, wrapImportError(ctx, x, err)
	}
	lazy.dest = p
	return p, nil
}

// wrapImportError adds the import's alias to err, preserving its code and details.
func wrapImportError(ctx context.Context, x *template.Extension, err error) error {
	if ctx.Err() != nil {
		return err
	}
	e := core.AsError(err)
	return core.Errorf(e.Code, "import %q: %w", x.Alias, err).WithTarget(x.Alias).WithDetails(e.Details...)
}

// body returns the properties to apply, and evaluates them unless they were known in advance.
func (n *node) body(ctx context.Context) (map[string]any, error) {
	if props := n.desired; props != nil {
		n.desired = nil
		return props, nil
	}
	if n.r.partial {
		return n.knownBody()
	}
	return evaluatePatiently(ctx, n.f, func(rt template.Runtime) (map[string]any, error) {
		if n.res.Extension == nil {
			return n.f.expansion.Body(n.res, rt)
		}
		if err := n.checkSameID(rt); err != nil {
			return nil, err
		}
		return n.f.expansion.Properties(n.res, rt)
	})
}

// maxWait is the default timeout of waitUntil.
const maxWait = 30 * time.Minute

// waitUntil polls the live resource until the template's condition is true.
func (n *node) waitUntil(ctx context.Context, o template.ResourceOptions) error {
	r := n.f.r
	o.MaxWait = cmp.Or(o.MaxWait, maxWait)
	start := r.e.opts.Now()
	for attempt := 0; ; attempt++ {
		live, err := n.getLive(ctx)
		if err != nil {
			return err
		}
		ready, err := evaluate(ctx, n.f, func(rt template.Runtime) (bool, error) { return n.f.expansion.Ready(n.res, o, live, rt) })
		if err != nil {
			return err
		}
		if ready {
			n.cacheState(live, false)
			return nil
		}
		if r.e.opts.Now().Sub(start) >= o.MaxWait {
			return core.Errorf(extension.CodeNotReady, "the waitUntil condition was not met within %s", o.MaxWait)
		}
		if err := r.e.opts.Sleep(ctx, waitBackoff.Delay(attempt)); err != nil {
			return err
		}
	}
}
