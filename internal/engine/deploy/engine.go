package deploy

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// EngineOptions configures an Engine.
type EngineOptions struct {
	// Resolver resolves the targets of extension resources. The engine limits them to the authority of its run.
	Resolver extension.Resolver
	// Resources is the default for [Request].Resources. If both are nil, control plane resources are rejected.
	Resources ResourceAPI
	// Link loads a linked template or parameter file. If nil, links are rejected.
	Link func(ctx context.Context, l template.Link) ([]byte, error)
	// Parallel limits the number of resources in flight per run. The default is 16.
	Parallel int
	// NewGUID implements newGuid() for requests without a seed. It must be unpredictable, because templates
	// derive passwords from it. If nil, each such request gets a random seed.
	NewGUID func() string
	// Now is the clock for events and durations. The default is [time.Now].
	Now func() time.Time
	// Sleep waits between retries (retryOn) and polls (waitUntil), and returns early if ctx is done. The
	// default uses a timer.
	Sleep func(ctx context.Context, d time.Duration) error
}

// Engine is an applier that also runs templates. It is stateless and safe for concurrent use.
type Engine struct {
	*applier.Applier
	execution applier.Execution
	opts      EngineOptions
	// maxStateBytes limits the live state that one run caches, and maxResources the number of its resources.
	maxStateBytes, maxResources int
	// bodyFields are the fields allowed in the body of a control plane resource.
	bodyFields []string
}

// New returns an Engine that works for the run that x describes.
func New(x applier.Execution, o EngineOptions) *Engine {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Sleep == nil {
		o.Sleep = core.Pause
	}

	return &Engine{
		Applier:   applier.New(x, applier.Options{Resolver: o.Resolver, Resources: o.Resources, Parallel: o.Parallel, Now: o.Now}),
		execution: x, opts: o, maxStateBytes: maxCachedStateBytes, maxResources: maxRunResources, bodyFields: applier.ControlPlaneFields,
	}
}

// Deploy runs a deployment to completion or, with [Request].Park, until only control plane operations are
// pending. Once the template has been planned, the Result is non-nil even on error and lists the resources
// deployed so far.
func (e *Engine) Deploy(ctx context.Context, q Request) (*Result, error) {
	return e.execute(ctx, q, applier.Write)
}

// execute runs a template in a mode.
func (e *Engine) execute(ctx context.Context, q Request, mode applier.Mode) (*Result, error) {
	ctx, err := e.execution.Enter(ctx)
	if err != nil {
		return nil, err
	}

	r, err := e.start(ctx, q, mode)
	if err != nil {
		return nil, err
	}

	applied, err := r.Execute(ctx, r.source())
	res := &Result{Result: *applied, Deployments: r.nested}
	slices.SortFunc(res.Deployments, func(a, b Nested) int { return cmp.Compare(a.Path, b.Path) })
	if err == nil {
		res.Outputs = r.root.outputs
	}

	if !mode.Partial() {
		return res, err
	}
	if err != nil {
		return nil, err
	}
	res.Changes, err = r.whatIfChanges(ctx)
	return res, err
}

// source returns the template as the applier sees it.
func (r *run) source() applier.Source {
	return applier.Source{Work: r.work, Items: r.root.allItems, Used: r.used, Survey: r.survey}
}

// work applies the resources of the template, and then carries out its deletedResources.
func (r *run) work(ctx context.Context) error {
	err := r.root.run(ctx)
	r.warnOfRedacted()
	if err == nil {
		err = r.CloseItems(ctx)
	}

	realRunMaySucceed := r.mode == applier.Estimate && applier.IsOutputsError(err)
	if err == nil || realRunMaySucceed {
		err = cmp.Or(r.findExisting(ctx), err)
	}
	if err != nil {
		return err
	}

	return r.RemoveNamed(ctx, r.deletedResources())
}

// used returns the lineage of all nodes.
func (r *run) used() (ids []core.ID) {
	r.root.walk(func(n *node) { ids = append(ids, n.lineage()...) })
	return ids
}

// survey starts a second run of the template that only identifies its resources.
func (r *run) survey(ctx context.Context) (*applier.Run, applier.Source, error) {
	q := r.req
	q.Applied, q.Draft = nil, nil

	ahead, err := r.e.start(ctx, q, applier.Survey)
	if err != nil {
		return nil, applier.Source{}, err
	}
	return ahead.Run, ahead.source(), nil
}

// start returns the run of a request, and plans its template.
func (e *Engine) start(ctx context.Context, q Request, mode applier.Mode) (*run, error) {
	r := e.newRun(q, mode)
	p, err := e.expand(ctx, q, r.azureOptions(ctx))
	if err != nil {
		return nil, err
	}
	r.root, err = r.newFrame(nil, p)
	return r, err
}

// expand parses and expands a request's template.
func (e *Engine) expand(ctx context.Context, q Request, azure template.Azure) (*template.Expansion, error) {
	t := q.Parsed
	if t == nil {
		var err error
		if t, err = template.Parse(q.Template); err != nil {
			return nil, err
		}
	}
	o := template.Options{
		Parameters: q.Parameters, ExtensionConfigs: q.ExtensionConfigs, ExternalInputs: q.ExternalInputs,
		Deployment: q.deploymentName(), Scope: q.Scope, At: q.At, Location: q.Location, Namespace: q.Base.Namespace,
		Now: q.Started, URI: q.URI, CheckQuery: checkQuery, Azure: azure,
		Redact: func(v any) { redact.Mask(ctx, v) }, Hold: budget.From(ctx).Charge,
		Run: redact.From(ctx), FindSecrets: q.Kind != "", // The context of a recipe carries secrets in a plain parameter.
	}
	if e.opts.Link != nil {
		o.Link = func(l template.Link) ([]byte, error) { return e.loadLink(ctx, l, q.Fetched) }
	}
	seed := q.Seed
	if len(seed) == 0 && e.opts.NewGUID != nil {
		o.NewGUID = q.reporting(e.opts.NewGUID)
		return t.Expand(o)
	}
	if len(seed) == 0 {
		seed = make([]byte, 32)
		rand.Read(seed)
	}
	o.NewGUID = q.reporting(guidGenerator(seed, ""))
	o.ConfigureNested = q.nestedGUIDs(seed, "")
	return t.Expand(o)
}

// loadLink loads a linked template or parameter file, and checks it against the plan of the run.
func (e *Engine) loadLink(ctx context.Context, l template.Link, fetched Fetched) (text []byte, err error) {
	if text = fetched.Get(l); text == nil {
		text, err = e.opts.Link(ctx, l)
	}
	if err != nil {
		return nil, err
	}
	subject := plancheck.Link(redact.Text(ctx, template.RedactURI(l.URI)))
	return text, e.execution.PlanCheck().CheckContent(subject, fmt.Sprintf("%x", sha256.Sum256(text)))
}

// deploymentName returns the value of deployment().name. A request without an ID is named after a resource or a
// stack, whose name may exceed the limit for deployments. Such a name is truncated and suffixed with a hash.
// The result is well below the limit, because templates append to it to name their modules.
func (q *Request) deploymentName() string {
	if !q.ID.IsZero() || utf8.RuneCountInString(q.Name) <= template.DefaultLimits().DeploymentName {
		return q.Name
	}
	sum := sha256.Sum256([]byte(q.Name))
	return fmt.Sprintf("%.23s-%x", q.Name, sum[:8])
}

// nestedGUIDs returns a hook that gives each nested deployment its own GUID sequence.
func (q *Request) nestedGUIDs(seed []byte, path string) func(*template.Resource, *template.Options) {
	return func(res *template.Resource, o *template.Options) {
		path := path + "/" + res.Symbol
		o.NewGUID, o.ConfigureNested = q.reporting(guidGenerator(seed, path)), q.nestedGUIDs(seed, path)
	}
}

// reporting returns a newGuid() function that passes its results to [Request].Generated.
func (q *Request) reporting(newGUID func() string) func() string {
	if q.Generated == nil {
		return newGUID
	}
	return func() string {
		guid := newGUID()
		q.Generated(guid)
		return guid
	}
}

// guidGenerator returns the newGuid() function of the deployment at path. Its sequence is the same in every
// attempt, regardless of scheduling, and cannot be predicted without the seed.
func guidGenerator(seed []byte, path string) func() string {
	n := 0
	return func() string {
		n++
		h := hmac.New(sha256.New, seed)
		fmt.Fprintf(h, "newGuid/%d/%s", n, path)
		var id uuid.UUID
		copy(id[:], h.Sum(nil))
		id[6] = id[6]&0x0f | 0x40 // version 4
		id[8] = id[8]&0x3f | 0x80
		return id.String()
	}
}
