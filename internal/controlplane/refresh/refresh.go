// Package refresh follows the change feed and finds the resources whose inputs may have changed. For each of them,
// [resource.Controller.Refresh] decides from the stored state whether to provision it again.
//
// The package stores nothing. It checks all provisioned resources when it starts and whenever the feed has lost
// changes, so any number of processes can run it.
package refresh

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// outageDelay is the pause after a task found the store unavailable.
const outageDelay = time.Second

// Options configures [Run]. All fields are required.
type Options struct {
	Store     store.Reader
	Feed      *changefeed.Broker
	Types     *manifest.Registry
	Resources *resource.Controller
	Log       *slog.Logger
}

// task checks one resource or, if that is zero, queues a check of the resources that a query selects.
type task struct {
	resource core.ID
	query    store.DependentsQuery
}

func (t task) key() [3]string { return [3]string{t.resource.Key(), t.query.Of.Key(), t.query.Type} }

type retry struct {
	id  core.ID
	due time.Time
}

// watcher reads the feed only between tasks. A dependency that changes during a check is therefore in used by the
// time its change is read.
type watcher struct {
	Options
	queue  []task
	queued map[[3]string]bool
	// used contains the keys of the resources that provisioned resources depend on. Changes of other resources
	// cause no search for dependents.
	used    map[string]bool
	retries map[string]retry
}

// Run refreshes resources until ctx is done.
func Run(ctx context.Context, o Options) {
	w := &watcher{Options: o, queued: map[[3]string]bool{}, used: map[string]bool{}, retries: map[string]retry{}}
	changes := o.Feed.Subscribe(0) // The first batch is a reset.
	for ctx.Err() == nil {
		wait, cancel := w.idleContext(ctx)
		batch, _ := changes.Next(wait) // The batch is empty if the wait ends first.
		cancel()
		w.observe(batch)
		if len(w.queue) > 0 {
			w.runNext(ctx)
		}
	}
}

// idleContext queues the retries that are due, and returns a context that is done when there is a task to run.
func (w *watcher) idleContext(ctx context.Context) (context.Context, context.CancelFunc) {
	var next time.Time
	now := time.Now()
	for key, r := range w.retries {
		if !r.due.After(now) {
			delete(w.retries, key)
			w.add(task{resource: r.id})
		} else if next.IsZero() || r.due.Before(next) {
			next = r.due
		}
	}
	if len(w.queue) > 0 {
		next = now
	}
	if next.IsZero() {
		return ctx, func() {}
	}
	return context.WithDeadline(ctx, next)
}

func (w *watcher) add(t task) {
	if key := t.key(); !w.queued[key] {
		w.queued[key], w.queue = true, append(w.queue, t)
	}
}

// observe queues the tasks for a batch of changes.
func (w *watcher) observe(batch changefeed.Batch) {
	if batch.Reset {
		for _, name := range w.Types.Types() {
			if w.Types.Provisioned(name) {
				w.add(task{query: store.DependentsQuery{Type: name}})
			}
		}
	}
	for _, c := range batch.Changes {
		if c.Kind != store.ChangeState || !c.State.Terminal() || !c.ID.IsResource() {
			continue
		}
		resourceType := c.ID.Type()
		if !c.Deleted && w.Types.Provisioned(resourceType) {
			w.add(task{resource: c.ID}) // Its inputs may have changed during the operation.
		}
		if w.used[c.ID.Key()] || affectsEnvironments(resourceType) {
			w.add(task{query: store.DependentsQuery{Of: c.ID}})
		}
	}
}

// affectsEnvironments reports whether resources of a type are inputs of the recipes of the environments that use them.
func affectsEnvironments(resourceType string) bool {
	return application.IsRecipePack(resourceType) || strings.EqualFold(resourceType, recipeconfig.TypeTerraformSettings)
}

// runNext runs the oldest task, and queues it again if the store is unavailable.
func (w *watcher) runNext(ctx context.Context) {
	t := w.queue[0]
	w.queue = w.queue[1:]
	delete(w.queued, t.key())
	var err error
	if t.resource.IsZero() {
		err = w.expand(ctx, t.query)
	} else {
		err = w.check(ctx, t.resource)
	}
	switch {
	case err == nil, ctx.Err() != nil:
	case core.IsCode(err, core.CodeUnavailable), t.resource.IsZero():
		w.add(t)
		_ = core.Sleep(ctx, outageDelay)
	default:
		w.Log.Info("resource cannot be refreshed", "resource", t.resource.String(), "reason", err.Error())
	}
}

func (w *watcher) check(ctx context.Context, id core.ID) error {
	recheck, err := w.Resources.Refresh(ctx, id)
	for _, dependency := range recheck.Dependencies {
		w.used[dependency.Key()] = true
	}
	if recheck.After > 0 {
		w.retries[id.Key()] = retry{id, time.Now().Add(recheck.After)}
	}
	return err
}

// expand queues a check of the resources that a query selects. A recipe pack affects the members of its environments.
func (w *watcher) expand(ctx context.Context, query store.DependentsQuery) error {
	dependents, err := w.Store.Dependents(ctx, query)
	if err != nil {
		return err
	}
	delete(w.used, query.Of.Key()) // The checks add it again if it is still in use.
	for _, id := range dependents.IDs {
		if w.Types.Provisioned(id.Type()) {
			w.add(task{resource: id})
		} else if affectsEnvironments(query.Of.Type()) && application.IsEnvironment(id.Type()) {
			w.add(task{query: store.DependentsQuery{Of: id}})
		}
	}
	return nil
}
