package applier

import (
	"cmp"
	"context"
	"time"

	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Execution is the part of an execution.Context that the applier uses. That package has the settings of recipes, and with them the
// clients of registries and clusters, on which the applier must not depend.
type Execution interface {
	Enter(ctx context.Context) (context.Context, error)
	Cloud() extension.Cloud
	PlanCheck() plancheck.Checker
	Resolver(r extension.Resolver) extension.Resolver
}

// Options configures an [Applier].
type Options struct {
	// Resolver resolves the targets of resources. The applier limits them to the authority of its run.
	Resolver extension.Resolver
	// Resources is the default for [Settings].Resources. If both are nil, control plane resources are rejected.
	Resources extension.ResourceAPI
	// Parallel limits the number of resources in flight per run. The default is 16.
	Parallel int
	// Now is the clock for events and durations. The default is [time.Now].
	Now func() time.Time
}

// defaultParallel is the default number of resources created or deleted concurrently.
const defaultParallel = 16

// Applier applies, previews and removes the resources of one execution. It is stateless and safe for concurrent use.
type Applier struct {
	execution Execution
	opts      Options
}

// New returns an Applier that has the authority and the plan check of x.
func New(x Execution, o Options) *Applier {
	o.Resolver = x.Resolver(o.Resolver)
	o.Parallel = cmp.Or(o.Parallel, defaultParallel)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Applier{execution: x, opts: o}
}

// Request describes objects to apply.
type Request struct {
	Settings
	Objects []Object
}

// Apply writes objects in the order of their dependencies. Once it has begun, the result is non-nil even on error and lists the
// resources that were written so far.
func (a *Applier) Apply(ctx context.Context, q Request) (*Result, error) {
	return a.runObjects(ctx, q, Write)
}

// Preview predicts [Applier.Apply] in the mode [Estimate], and returns the result with its Changes.
func (a *Applier) Preview(ctx context.Context, q Request) (*Result, error) {
	return a.runObjects(ctx, q, Estimate)
}

func (a *Applier) runObjects(ctx context.Context, q Request, mode Mode) (*Result, error) {
	ctx, err := a.execution.Enter(ctx)
	if err != nil {
		return nil, err
	}

	s := &objectSource{r: a.NewRun(q.Settings, mode), objects: q.Objects}
	res, err := s.r.Execute(ctx, Source{Work: s.apply, Items: s.items})
	res.States = s.states()
	return res, err
}
