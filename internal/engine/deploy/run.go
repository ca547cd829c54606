package deploy

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// run is the state of one engine call, covering the root deployment and all nested ones.
type run struct {
	*applier.Run
	e    *Engine
	req  Request
	mode applier.Mode
	api  ResourceAPI
	root *frame
	// described caches what Azure has described, and descriptions counts the calls of [run.describeSubscription] that were not cached.
	described    extension.RunCache
	descriptions atomic.Int32

	mu sync.Mutex // guards the fields below, and the states of all nodes
	// names maps the key of each deployment ID to the nested deployments that have it.
	names      map[string][]*node
	count      int
	stateBytes int // size of the cached live states
	nested     []Nested
	// azureGroups holds the known bodies of the resource groups that the run declares, by lower-case ID.
	azureGroups map[string]map[string]any
	// written holds the nodes of a what-if that have their prediction, by [Affected.Key].
	written map[string]*node
}

// frame is the state of one deployment in a run, either the root or a nested one.
type frame struct {
	r *run
	// parent is the node that declares this nested deployment, and path is its slash-separated name. Both are
	// zero for the root.
	parent    *node
	path      string
	expansion *template.Expansion

	nodes        []*node
	items        []*applier.Item // of the nodes
	byResource   map[*template.Resource]*node
	destinations map[*template.Extension]*lazyDestination
	outputs      []template.Output
	prepared     bool
}

// lazyDestination holds the destination of an import once it is known.
type lazyDestination struct {
	mu   sync.Mutex
	dest *applier.Destination
}

// maxRunResources limits the resources of one run to ten times the limit for a single template.
const maxRunResources = 8000

func (e *Engine) newRun(q Request, mode applier.Mode) *run {
	return &run{
		Run: e.Applier.NewRun(q.Settings, mode), e: e, req: q, mode: mode, api: cmp.Or(q.Resources, e.opts.Resources),
		names: map[string][]*node{}, azureGroups: map[string]map[string]any{}, written: map[string]*node{},
	}
}

// sleep waits between two attempts, except in a preview.
func (r *run) sleep(ctx context.Context, d time.Duration) error {
	if r.mode != applier.Write {
		return nil
	}
	return r.e.opts.Sleep(ctx, d)
}

func (r *run) newFrame(parent *node, p *template.Expansion) (*frame, error) {
	f := &frame{
		r: r, parent: parent, expansion: p, byResource: map[*template.Resource]*node{}, destinations: map[*template.Extension]*lazyDestination{},
	}
	if parent != nil {
		f.path = parent.Name()
	}
	for _, text := range p.Ignored() {
		r.Warn("%s", text)
	}
	for i, res := range p.Resources {
		n := f.newNode(res, i)
		f.nodes, f.items = append(f.nodes, n), append(f.items, n.Item)
		f.byResource[res] = n
	}
	for _, n := range f.nodes {
		for _, dep := range n.res.DependsOn {
			n.Needs = append(n.Needs, f.byResource[dep].index)
		}
	}
	for _, x := range p.Extensions {
		f.destinations[x] = &lazyDestination{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count += len(f.nodes)
	if r.count > r.e.maxResources {
		return nil, core.Errorf(core.CodeInvalidTemplate,
			"the deployment and its nested deployments have more than %d resources: split it into several deployments", r.e.maxResources)
	}
	return f, nil
}

// run deploys the resources of a frame and then evaluates its outputs.
func (f *frame) run(ctx context.Context) error {
	err := f.prepare(ctx)
	execute := (*node).execute
	if err == nil && f.r.mode.Partial() {
		execute, err = (*node).executePartly, f.preflight(ctx)
	}
	if err == nil {
		err = f.r.ApplyEach(ctx, f.items, func(ctx context.Context, i int) error { return execute(f.nodes[i], ctx) })
	}
	if err != nil {
		return err
	}
	return f.finish(ctx)
}

// finish evaluates the outputs and assertions after all resources have been deployed.
func (f *frame) finish(ctx context.Context) error {
	if f.r.mode.Partial() {
		return f.checkOutputs()
	}
	if err := f.r.AcquireSlot(ctx); err != nil {
		return err
	}
	defer f.r.ReleaseSlot()
	start := f.r.e.opts.Now()
	var err error
	if f.outputs, err = evaluatePatiently(ctx, f, f.expansion.Outputs); err == nil {
		err = f.assert(ctx)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	end := applier.Event{Deployment: f.path, Operation: "EvaluateDeploymentOutput", State: "Succeeded", Duration: f.r.e.opts.Now().Sub(start)}
	if err != nil {
		end.State, end.Error = "Failed", core.AsError(err)
		err = &applier.OutputsError{Err: err}
	}
	f.r.Emit(end)
	return err
}

// assert evaluates the asserts of the template and its resources.
func (f *frame) assert(ctx context.Context) error {
	all, err := evaluate(ctx, f, f.expansion.Asserts)
	if err != nil {
		return err
	}
	return assertionError(all)
}

// assertionError returns an error that lists the failed assertions, or nil if all passed.
func assertionError(all []template.Assertion) error {
	var failed []string
	for _, a := range all {
		if !a.Passed {
			name := a.Name
			if a.Resource != "" {
				name = a.Resource + "." + name
			}
			failed = append(failed, name)
		}
	}
	if len(failed) > 0 {
		return core.Errorf(codeAssertion, "template assertions failed: %s", strings.Join(failed, ", "))
	}
	return nil
}

// DeclaredDependencies returns the resources that must be deleted after the node. It follows dependencies
// through existing resources and through the nested deployments planned so far. A resource without dependencies
// inherits those of its nested deployment.
func (n *node) DeclaredDependencies() []*applier.Item {
	var found []*applier.Item
	seen := map[*node]bool{}
	var add, needs func(m *node)
	add = func(m *node) {
		if seen[m] {
			return
		}
		seen[m] = true
		switch before := len(found); {
		case m.writesResource():
			found = append(found, m.Item)
		case m.child != nil:
			for _, last := range m.child.finalNodes() {
				add(last)
			}
			if len(found) == before {
				needs(m)
			}
		default:
			needs(m)
		}
	}
	needs = func(m *node) {
		for _, i := range m.Needs {
			add(m.f.nodes[i])
		}
	}
	for at := n; at != nil && len(found) == 0; at = at.f.parent {
		needs(at)
	}
	return found
}

// finalNodes returns the nodes on which no other node of the frame depends.
func (f *frame) finalNodes() []*node {
	needed := make([]bool, len(f.nodes))
	for _, n := range f.nodes {
		for _, i := range n.Needs {
			needed[i] = true
		}
	}
	var last []*node
	for i, n := range f.nodes {
		if !needed[i] {
			last = append(last, n)
		}
	}
	return last
}

// walk calls do for every node in template order. The nodes of a nested deployment come just before the
// deployment's own node.
func (f *frame) walk(do func(n *node)) {
	for _, n := range f.nodes {
		if n.child != nil {
			n.child.walk(do)
		}
		do(n)
	}
}

// allItems returns the items of f and of the deployments nested in it, in the order of [frame.walk].
func (f *frame) allItems() (items []*applier.Item) {
	f.walk(func(n *node) { items = append(items, n.Item) })
	return items
}

// frames returns f and all deployments nested in it, parents first.
func (f *frame) frames() []*frame {
	all := []*frame{f}
	for _, n := range f.nodes {
		if n.child != nil {
			all = append(all, n.child.frames()...)
		}
	}
	return all
}

// The delays between the attempts of retryOn and between the reads of waitUntil.
var (
	retryBackoff = core.Backoff{Initial: time.Second, Max: time.Minute}
	waitBackoff  = core.Backoff{Initial: 200 * time.Millisecond, Max: 5 * time.Second}
)

// failure returns an error that reports each failed resource of a deployment and of those nested in it, or nil.
func (f *frame) failure() error { return f.r.FailureOf(f.allItems()) }

// codeAssertion means that an assertion in the template is false.
const codeAssertion core.Code = "AssertionFailed"
