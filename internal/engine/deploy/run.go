package deploy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

// errWaiting is returned by a node that is waiting for a control plane operation, and errChildFailed by a
// deployment in which a resource failed. Both block dependents and are translated before they reach the caller.
var (
	errWaiting     = errors.New("waiting for a control plane operation")
	errChildFailed = errors.New("a resource in the deployment failed")
)

// run is the state of one engine call, covering the root deployment and all nested ones.
type run struct {
	e        *Engine
	req      Request
	api      ResourceAPI
	targets  *targets
	previous map[string]core.Output // by ID key
	rec      *recorder
	// slots is a semaphore that limits the resources in flight across all deployments of the run.
	slots chan struct{}
	// root is the frame of the template. A run without one has given items or removals instead.
	root  *frame
	given []*givenItem
	// descriptions counts the calls of [run.describeSubscription] that were not cached.
	descriptions atomic.Int32

	mu sync.Mutex // guards the fields below, and the states and journal entries of all nodes
	// claimed maps the key of each output ID to the first item that declares it.
	claimed map[string]*item
	// inline holds the keys of the children that the bodies of the items have declared so far.
	inline map[string]bool
	// closing reports that all items have had their turn, so that claimed and inline are complete.
	closing bool
	activity
	// names maps the key of each deployment ID to the nested deployments that have it.
	names         map[string][]*item
	count         int
	stateBytes    int // size of the cached live states
	warnings      []string
	nested        []Nested
	deleted, left []Affected
	// existing holds the resources that the template reads, and detached those that its deletedResources have left.
	existing, detached nameSet
	// byID indexes the resources of the control plane and of Azure by lower-case ID.
	byID map[string]*item
	// azureGroups holds the known bodies of the resource groups that the run declares, by lower-case ID.
	azureGroups map[string]map[string]any
	// previousByKey indexes the extension resources of [Request].Previous by [Affected.Key]. It is built when a
	// lookup by ID first fails.
	previousByKey map[string]core.Output
	// resumed reports that an earlier attempt of this run has recorded its plan.
	resumed bool
	// planRecorded reports that this attempt has recorded a planned resource.
	planRecorded bool
	// previewState is set for a preview. partial reports that it treats what only a real write returns as unknown.
	previewState *previewState
	partial      bool

	progressMu sync.Mutex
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
	items        []*item // of the nodes
	byResource   map[*template.Resource]*node
	destinations map[*template.Extension]*lazyDestination
	outputs      []template.Output
	prepared     bool
}

// lazyDestination holds the destination of an import once it is known.
type lazyDestination struct {
	mu   sync.Mutex
	dest *destination
}

// maxRunResources limits the resources of one run to ten times the limit for a single template.
const maxRunResources = 8000

func (e *Engine) newRun(q Request) *run {
	parallel := cmp.Or(q.Parallel, e.opts.Parallel)
	r := &run{e: e, req: q, api: cmp.Or(q.Resources, e.opts.Resources), targets: newTargets(e.opts.Resolver, q.Cache),
		previous: map[string]core.Output{}, existing: nameSet{}, detached: nameSet{}, azureGroups: map[string]map[string]any{},
		slots: make(chan struct{}, parallel), claimed: map[string]*item{}, names: map[string][]*item{}, byID: map[string]*item{},
		inline: map[string]bool{}, activity: activity{busy: 1, deployed: map[string]bool{}}}
	for _, o := range q.Previous {
		r.previous[o.ID.Key()] = o
		if !r.resumed && q.Run != "" && bytes.Contains(o.Handle, []byte(q.Run)) {
			h, err := readHandle(o)
			r.resumed = err == nil && h.Run == q.Run
		}
	}
	return r
}

func (r *run) newFrame(parent *node, p *template.Expansion) (*frame, error) {
	f := &frame{
		r: r, parent: parent, expansion: p, byResource: map[*template.Resource]*node{}, destinations: map[*template.Extension]*lazyDestination{},
	}
	if parent != nil {
		f.path = parent.name()
	}
	for _, text := range p.Ignored() {
		r.warn("%s", text)
	}
	for i, res := range p.Resources {
		n := f.newNode(res, i)
		f.nodes, f.items = append(f.nodes, n), append(f.items, &n.item)
		f.byResource[res] = n
	}
	for _, n := range f.nodes {
		for _, dep := range n.res.DependsOn {
			n.needs = append(n.needs, f.byResource[dep].index)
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

// acquireSlot blocks until another resource may be in flight.
func (r *run) acquireSlot(ctx context.Context) error {
	return core.Wait(ctx, func(ctx context.Context) error {
		select {
		case r.slots <- struct{}{}:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
}

func (r *run) releaseSlot() { <-r.slots }

// emit sends an event to [Request].Progress.
func (r *run) emit(e Event) {
	if r.req.Progress == nil {
		return
	}
	r.progressMu.Lock()
	defer r.progressMu.Unlock()
	e.Time = r.e.opts.Now()
	r.req.Progress(e)
}

func (r *run) warn(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// claim reserves id for an item and fails if another resource of the run has the same ID, unless its target lets several nested
// deployments declare it. Concurrent callers must hold r.mu.
func (r *run) claim(id core.ID, it *item) error {
	if id.IsZero() { // The ID is only assigned on creation.
		return nil
	}
	switch other := r.claimed[id.Key()]; {
	case other == nil:
		r.claimed[id.Key()] = it
	case other.name() != it.name() && (other.path == it.path || !it.relations.Repeatable):
		return it.producer.errorf("%s and %s are the same object, %s: rename one of them", other.name(), it.name(), id)
	}
	return nil
}

// run deploys the resources of a frame and then evaluates its outputs.
func (f *frame) run(ctx context.Context) error {
	err := f.prepare(ctx)
	execute := (*node).execute
	if err == nil && f.r.partial {
		execute, err = (*node).executePartly, f.preflight(ctx)
	}
	if err == nil {
		err = f.r.applyEach(ctx, f.items, func(ctx context.Context, i int) error { return execute(f.nodes[i], ctx) })
	}
	if err != nil {
		return err
	}
	return f.finish(ctx)
}

// finish evaluates the outputs and assertions after all resources have been deployed.
func (f *frame) finish(ctx context.Context) error {
	if f.r.partial {
		return f.checkOutputs()
	}
	if err := f.r.acquireSlot(ctx); err != nil {
		return err
	}
	defer f.r.releaseSlot()
	start := f.r.e.opts.Now()
	var err error
	if f.outputs, err = evaluatePatiently(ctx, f, f.expansion.Outputs); err == nil {
		err = f.assert(ctx)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	end := Event{Deployment: f.path, Operation: "EvaluateDeploymentOutput", State: "Succeeded", Duration: f.r.e.opts.Now().Sub(start)}
	if err != nil {
		end.State, end.Error = "Failed", core.AsError(err)
		err = &outputsError{err}
	}
	f.r.emit(end)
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

// declaredDependencies returns the resources that must be deleted after the node. It follows dependencies
// through existing resources and through the nested deployments planned so far. A resource without dependencies
// inherits those of its nested deployment.
func (n *node) declaredDependencies() []*item {
	var found []*item
	seen := map[*node]bool{}
	var add, needs func(m *node)
	add = func(m *node) {
		if seen[m] {
			return
		}
		seen[m] = true
		switch before := len(found); {
		case m.writesResource():
			found = append(found, &m.item)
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
		for _, i := range m.needs {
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
		for _, i := range n.needs {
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
	if f == nil {
		return
	}
	for _, n := range f.nodes {
		if n.child != nil {
			n.child.walk(do)
		}
		do(n)
	}
}

// allItems returns the items of f and of the deployments nested in it, in the order of [frame.walk].
func (f *frame) allItems() (items []*item) {
	f.walk(func(n *node) { items = append(items, &n.item) })
	return items
}

// items returns all items of the run.
func (r *run) items() []*item {
	items := r.root.allItems()
	for _, g := range r.given {
		items = append(items, &g.item)
	}
	return items
}

// frames returns f and all deployments nested in it, parents first.
func (f *frame) frames() []*frame {
	if f == nil {
		return nil
	}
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
