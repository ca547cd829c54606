package deploy

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// EngineOptions make an Engine.
type EngineOptions struct {
	// Resolver finds the targets of extensions' resources.
	Resolver extension.Resolver
	// Resources are the control plane's own, for requests that bring none of
	// their own; nil refuses them.
	Resources ResourceAPI
	// Link loads a linked template or the parameters of one; nil refuses them.
	Link func(ctx context.Context, l template.Link) ([]byte, error)
	// Parallel bounds the resources of one run in flight, 0 is 16.
	Parallel int
	// NewGUID is the source of newGuid() for requests without a seed: it must be
	// unguessable, since passwords are made of it. nil is a seed made for each.
	NewGUID func() string
	// Now is the clock of events and durations; nil is the system's.
	Now func() time.Time
	// Pause waits between attempts (retryOn) and looks (waitUntil), until ctx
	// ends; nil waits by a timer.
	Pause func(ctx context.Context, d time.Duration) error
}

// Engine runs deployments. It keeps nothing between calls and is safe for
// concurrent use.
type Engine struct {
	o EngineOptions
	// keep bounds the live states that one run holds, in bytes; most its
	// resources.
	keep, most int
	// members are those that the body of a control plane resource may have.
	members []string
}

// New makes an engine.
func New(o EngineOptions) *Engine {
	o.Parallel = cmp.Or(o.Parallel, defaultParallel)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Pause == nil {
		o.Pause = core.Pause
	}
	return &Engine{o, keptBytes, mostResources, controlPlaneMembers}
}

// Deploy runs a deployment to its end, or until nothing but operations of the
// control plane is left to wait for ([Request].Park). Result is not nil with an
// error too, once the template has been planned: what was made so far.
func (e *Engine) Deploy(ctx context.Context, q Request) (*Result, error) {
	ctx = withRedaction(ctx)
	r, err := e.start(ctx, q)
	if err != nil {
		return nil, err
	}
	runCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.rec = startRecorder(ctx, q.Record, cancel)
	if err = r.root.prepare(runCtx); err == nil {
		err = r.root.run(runCtx)
	}
	if err == nil {
		err = r.remove(runCtx)
	}
	if err == nil {
		r.forget()
	}
	lost := r.rec.close()
	res, err := r.result(runCtx, err)
	return res, cmp.Or(lost, err)
}

// start plans a request's template and returns a run of it.
func (e *Engine) start(ctx context.Context, q Request) (*run, error) {
	p, err := e.plan(ctx, q)
	if err != nil {
		return nil, err
	}
	r := e.newRun(q)
	r.root, err = r.newFrame(nil, p)
	return r, err
}

// withRedaction returns a context that collects the secrets to redact.
func withRedaction(ctx context.Context) context.Context {
	if redact.From(ctx) == nil {
		ctx, _ = redact.With(ctx)
	}
	return ctx
}

// forget drops from the journal of a deployment that owns nothing what it does
// not make any more. What an owner's deployment no longer makes is the owner's
// to delete.
func (r *run) forget() {
	if !r.q.Owner.IsZero() {
		return
	}
	for _, o := range r.q.Previous {
		if r.claimed[o.ID.Key()] == "" {
			r.rec.drop(o.ID)
		}
	}
}

// plan makes the plan of a request's template.
func (e *Engine) plan(ctx context.Context, q Request) (*template.Plan, error) {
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
		Now: q.Started, URI: q.URI, Secret: q.Secret, CheckQuestion: checkQuestion,
		Conceal: func(v any) { redact.Add(ctx, v) },
	}
	if q.Kind != "" { // The context of a recipe carries secrets in a plain parameter.
		o.IsSecret = redact.From(ctx).Has
	}
	if e.o.Link != nil {
		o.Link = func(l template.Link) ([]byte, error) { return e.o.Link(ctx, l) }
	}
	seed := q.Seed
	if len(seed) == 0 && e.o.NewGUID != nil {
		o.NewGUID = e.o.NewGUID
		return t.Plan(o)
	}
	if len(seed) == 0 {
		seed = make([]byte, 32)
		rand.Read(seed)
	}
	o.NewGUID = guids(seed, "")
	o.Nest = nest(seed, "")
	return t.Plan(o)
}

// deploymentName returns the value of deployment().name. A request without an id
// is named after a resource or a stack, whose names may be longer than that of a
// deployment. Such a name is cut and ends in a hash; the result is well below the
// limit, because templates append to it to name their modules.
func (q *Request) deploymentName() string {
	if !q.ID.IsZero() || utf8.RuneCountInString(q.Name) <= template.DefaultLimits().DeploymentName {
		return q.Name
	}
	sum := sha256.Sum256([]byte(q.Name))
	return fmt.Sprintf("%.23s-%x", q.Name, sum[:8])
}

// nest gives each nested deployment GUIDs of its own.
func nest(seed []byte, path string) func(*template.Resource, *template.Options) {
	return func(res *template.Resource, o *template.Options) {
		path := path + "/" + res.Symbol
		o.NewGUID, o.Nest = guids(seed, path), nest(seed, path)
	}
}

// guids are the GUIDs of one deployment of a run, by its path: the same in every
// attempt, whatever else runs at the time, and not to be guessed without the
// seed.
func guids(seed []byte, path string) func() string {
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
