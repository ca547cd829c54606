package refresh

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// outageDelay is the pause after a task found the store unavailable.
const outageDelay = time.Second

// Refresher provisions a resource again if its inputs have changed. It is implemented by [Service].
type Refresher interface {
	Refresh(ctx context.Context, id core.ID) (Recheck, error)
}

// Finder is the part of [store.Reader] that finds the resources which a change may affect.
type Finder interface {
	Dependents(ctx context.Context, q store.DependentsQuery) (store.Dependents, error)
}

// Plans is the part of the service of plans that a refresh needs while it waits for approval.
type Plans interface {
	// Decided returns the change of a resource that the decision about one of its plans stands for.
	Decided(context.Context, store.Change) (store.Change, bool)
	// Abandon ends the plan of a refresh that is no longer due.
	Abandon(ctx context.Context, plan core.ID) error
	// ReleasePacks lets an environment use the newest versions of the recipe packs that it holds, or fails with the plan for that.
	ReleasePacks(ctx context.Context, environment core.ID) error
}

// Options configures [Run]. All fields but Plans are required.
type Options struct {
	Store     Finder
	Feed      *changefeed.Broker
	Types     *manifest.Registry
	Resources Refresher
	Log       *slog.Logger
	Plans     Plans
}

// request is an item of the queue, and has exactly one field set. It holds IDs as text, because items must be comparable.
type request struct {
	// resource is checked.
	resource string
	// dependentsOf and ofType queue a check of the dependents of a resource, and of all resources of a type.
	dependentsOf, ofType string
}

type watcher struct {
	Options
	queue workqueue.TypedDelayingInterface[request]
	// mu is held for the whole of a request, so that changes are observed only between requests. A dependency that changes
	// during a check is therefore in used by the time its change is observed.
	mu sync.Mutex
	// used contains the keys of the resources that provisioned resources depend on. Changes of other resources
	// cause no search for dependents.
	used map[string]bool
	// waiting holds the plan that holds back the refresh of a resource, by the key of the resource.
	waiting map[string]core.ID
}

// Run refreshes resources until ctx is done.
func Run(ctx context.Context, o Options) {
	w := &watcher{Options: o, queue: workqueue.NewTypedDelayingQueue[request](), used: map[string]bool{}, waiting: map[string]core.ID{}}
	var worker task.Group
	defer worker.Wait()
	defer w.queue.ShutDown()
	worker.Supervise(ctx, func(ctx context.Context) {
		for w.runNext(ctx) {
		}
	})
	changes := o.Feed.Subscribe(0) // The first batch is a reset.
	for ctx.Err() == nil {
		batch, _ := changes.Next(ctx) // The batch is empty if ctx is done.
		w.observe(batch)
		w.observeDecisions(ctx, batch)
	}
}

// follows reports whether the resources of a type must be checked when other resources change. That holds for the types that recipes
// provision and, if there are plans, for environments, which depend on their recipe packs.
func (w *watcher) follows(resourceType string) bool {
	return w.Types.Provisioned(resourceType) || w.Plans != nil && core.IsEnvironment(resourceType)
}

// observe queues the requests for a batch of changes.
func (w *watcher) observe(batch changefeed.Batch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if batch.Reset {
		for _, name := range w.Types.Types() {
			if w.follows(name) {
				w.queue.Add(request{ofType: name})
			}
		}
	}
	for _, c := range batch.Changes {
		if c.Kind != store.ChangeState || !c.State.Terminal() || !c.ID.IsResource() {
			continue
		}
		resourceType := c.ID.Type()
		if !c.Deleted && w.follows(resourceType) {
			w.queue.Add(request{resource: c.ID.String()}) // Its inputs may have changed during the operation.
		}
		if w.used[c.ID.Key()] || AffectsEnvironments(resourceType) {
			w.queue.Add(request{dependentsOf: c.ID.String()})
		}
	}
}

// observeDecisions queues the resources whose refresh may have been waiting for approval.
func (w *watcher) observeDecisions(ctx context.Context, batch changefeed.Batch) {
	if w.Plans == nil {
		return
	}
	for _, c := range batch.Changes {
		if target, ok := w.Plans.Decided(ctx, c); ok && w.follows(target.ID.Type()) {
			w.queue.Add(request{resource: target.ID.String()})
		}
	}
}

// AffectsEnvironments reports whether resources of a type are inputs of the recipes of the environments that use them.
func AffectsEnvironments(resourceType string) bool {
	return application.IsRecipePack(resourceType) || strings.EqualFold(resourceType, recipeconfig.TypeTerraformSettings)
}

// runNext runs the oldest request, and queues it again if the store is unavailable. It returns false when ctx is done.
func (w *watcher) runNext(ctx context.Context) bool {
	t, shutdown := w.queue.Get()
	if shutdown || ctx.Err() != nil {
		return false
	}
	defer w.queue.Done(t)
	switch err := task.Catch(func() error { return w.run(ctx, t) }); {
	case err == nil, ctx.Err() != nil:
	case core.IsCode(err, core.CodeUnavailable), t.resource == "":
		w.queue.Add(t)
		_ = core.Sleep(ctx, outageDelay) // The other requests would fail too.
	default:
		w.Log.Info("resource cannot be refreshed", "resource", t.resource, "reason", err.Error())
	}
	return true
}

func (w *watcher) run(ctx context.Context, t request) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if t.ofType != "" {
		return w.expand(ctx, store.DependentsQuery{Type: t.ofType})
	}
	id, err := core.ParseID(cmp.Or(t.resource, t.dependentsOf))
	switch {
	case err != nil:
		return err
	case t.resource != "":
		return w.check(ctx, id)
	}
	return w.expand(ctx, store.DependentsQuery{Of: id})
}

func (w *watcher) check(ctx context.Context, id core.ID) error {
	if core.IsEnvironment(id.Type()) {
		return w.followPlan(ctx, id, w.Plans.ReleasePacks(ctx, id))
	}
	recheck, err := w.Resources.Refresh(ctx, id)
	for _, dependency := range recheck.Dependencies {
		w.used[dependency.Key()] = true
	}
	for _, holder := range recheck.Holders {
		w.queue.Add(request{resource: holder.String()})
	}
	if recheck.After > 0 {
		w.queue.AddAfter(request{resource: id.String()}, recheck.After)
	}
	return w.followPlan(ctx, id, err)
}

// followPlan remembers the plan that has refused a refresh until it expires, and abandons it when the refresh is no longer due.
func (w *watcher) followPlan(ctx context.Context, id core.ID, refusal error) error {
	if refusal == nil {
		plan, waited := w.waiting[id.Key()]
		if delete(w.waiting, id.Key()); waited {
			return w.Plans.Abandon(ctx, plan)
		}
		return nil
	}
	for _, info := range core.AsError(refusal).Info {
		if p, ok := info.Info.(arm.Plan); ok {
			w.waiting[id.Key()], _ = core.ParseID(p.ID) // The server wrote it.
			w.queue.AddAfter(request{resource: id.String()}, max(time.Until(p.ExpiresAt), time.Minute))
		}
	}
	return refusal
}

// expand queues a check of the resources that a query selects. A recipe pack affects the members of its environments.
func (w *watcher) expand(ctx context.Context, query store.DependentsQuery) error {
	dependents, err := w.Store.Dependents(ctx, query)
	if err != nil {
		return err
	}
	delete(w.used, query.Of.Key()) // The checks add it again if it is still in use.
	for _, id := range dependents.IDs {
		if w.follows(id.Type()) {
			w.queue.Add(request{resource: id.String()})
		}
		if AffectsEnvironments(query.Of.Type()) && core.IsEnvironment(id.Type()) {
			w.queue.Add(request{dependentsOf: id.String()})
		}
	}
	return nil
}
