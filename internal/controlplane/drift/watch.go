package drift

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/share"
	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

const (
	// maxWatches is the share of a lone tenant in the watches. maxPolledWatches is that in the watches of registered clusters
	// with the controller of an earlier version, each of which writes to the store every few seconds.
	maxWatches, maxPolledWatches = 1000, 32
	// maxSightings limits the objects of one watch.
	maxSightings = 200_000
	// maxFailedLists is the number of failures in a row after which the objects of a watch are checked on the schedule.
	maxFailedLists = 5
	// trialWatch is how long a watch lasts that only tests a permission. Opening one in a registered cluster can take seconds.
	trialWatch = 15 * time.Second
)

var (
	watchBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: 30 * time.Second}
	// refusedBackoff is for a cluster that works but does not allow a watch, which rarely changes.
	refusedBackoff = core.Backoff{Initial: time.Minute, Max: time.Hour}

	errNoShare = errors.New("the server has reached its limit of watches")
)

// source is what one watch covers. Its namespace is empty unless the kind cannot be watched in the whole cluster.
type source struct {
	cluster   string
	kind      schema.GroupKind
	namespace string
}

type watchState int

const (
	starting watchState = iota
	synced
	// unavailable means that the objects are checked on the schedule.
	unavailable
)

// watch holds the metadata of the objects of a source. Its fields are guarded by the mutex of the tracker.
type watch struct {
	source source
	state  watchState
	// failures counts the failures since the last list.
	failures int
	// divided is true for a whole cluster's watch that was refused. Its namespaces are watched instead.
	divided   bool
	sightings map[types.NamespacedName]kubernetes.Sighting
	// users holds the objects that are followed. One of them is there twice while its owner is read again.
	users map[types.NamespacedName][]*object
	stop  context.CancelFunc
}

// object is an item that is followed.
type object struct {
	owner *tracked
	watch *watch
	// key and id are the key and the public form of the item's ID.
	key, id   string
	name      types.NamespacedName
	uid, mark string
}

// suspicion reports whether the object may differ from what was applied, and returns a stamp that changes when the object does.
func (o *object) suspicion() (stamp string, suspect bool) {
	s, exists := o.watch.sightings[o.name]
	switch {
	case o.watch.state != synced:
		return "", false
	case !exists:
		return "without " + o.uid, true
	case o.mark != "":
		return s.Stamp, s.Mark != o.mark
	}
	return s.Stamp, s.Touched || s.UID != o.uid // Terraform or an earlier release has written it.
}

// follow makes a watch cover an item. The caller holds the mutex.
func (t *tracker) follow(ctx context.Context, owner *tracked, it item) *object {
	s := source{cluster: strings.ToLower(it.handle.Ref.ID.Plane.Name), kind: it.kind}
	if w := t.watches[s]; w != nil && w.divided {
		s.namespace = it.name.Namespace
	}
	w := t.watches[s]
	if w == nil {
		w = &watch{source: s, users: map[types.NamespacedName][]*object{}}
		t.watches[s] = w
		ctx, w.stop = context.WithCancel(ctx)
		t.running.Go(func() { t.runWatch(ctx, w) })
	}
	o := &object{owner: owner, watch: w, key: it.ID.Key(), id: it.publicID(), name: it.name, uid: it.handle.Ref.UID, mark: it.handle.Mark}
	w.users[o.name] = append(w.users[o.name], o)
	return o
}

// unfollow ends the watch of an object with its last user. The caller holds the mutex.
func (t *tracker) unfollow(o *object) {
	w := o.watch
	if w.users[o.name] = slices.DeleteFunc(w.users[o.name], func(other *object) bool { return other == o }); len(w.users[o.name]) == 0 {
		delete(w.users, o.name)
	}
	if len(w.users) == 0 && !w.divided {
		w.stop()
		delete(t.watches, w.source)
	}
}

func (t *tracker) runWatch(ctx context.Context, w *watch) {
	for failures := 0; ; failures++ {
		began := time.Now()
		err := task.Catch(func() error { return t.listAndWatch(ctx, w) })
		if time.Since(began) > watchBackoff.Max {
			failures = 0
		}
		backoff := watchBackoff
		switch refused := apierrors.IsForbidden(err) || apierrors.IsMethodNotSupported(err) || errors.Is(err, kubernetes.ErrTooMany); {
		case ctx.Err() != nil:
			return
		case errors.Is(err, extension.ErrNotServed), apierrors.IsNotFound(err):
			t.replace(w, nil, synced)
		case refused && t.divide(w):
			if apierrors.IsForbidden(err) {
				t.reunite(ctx, w, refusedBackoff, t.mayWatch)
			}
			return
		case refused, errors.Is(err, errNoShare):
			backoff = refusedBackoff
			t.degrade(w, whyRefused(err))
		case err != nil && t.countFailure(w) >= maxFailedLists: // The scheduled check reports that it has failed too.
			t.degrade(w, "the cluster cannot be reached")
		case err != nil: // The next list finds what has changed meanwhile.
			t.o.Log.Debug("cannot watch for drift; will retry", "cluster", w.source.cluster, "kind", w.source.kind.String(), "error", err.Error())
		}
		if core.Sleep(ctx, backoff.Delay(failures)) != nil {
			return
		}
	}
}

func whyRefused(err error) string {
	if apierrors.IsForbidden(err) {
		return "the server's account lacks the permissions list and watch"
	}
	return err.Error()
}

func (t *tracker) countFailure(w *watch) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	w.failures++
	return w.failures
}

// degrade has the objects of a watch checked on the schedule, and logs that once for a kind of a cluster.
func (t *tracker) degrade(w *watch, reason string) {
	t.replace(w, nil, unavailable)
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := (source{cluster: w.source.cluster, kind: w.source.kind}); !t.unwatched[s] {
		t.unwatched[s] = true
		t.o.Log.Info("cannot watch a kind for drift; checking it on the schedule", "cluster", s.cluster, "kind", s.kind.String(),
			"reason", reason)
	}
}

// listAndWatch returns nil if the watch has ended in a way that only requires another list.
func (t *tracker) listAndWatch(ctx context.Context, w *watch) error {
	s := w.source
	payer := payerOf(s)
	ctx = share.WithTenant(ctx, payer)
	objects, err := t.objectsOf(ctx, s)
	if err != nil {
		return err
	}
	polled, err := objects.Polled(ctx)
	if err != nil {
		return err
	}
	pool := t.watchPool(polled)
	if !pool.TryAcquire(payer) {
		return errNoShare
	}
	defer pool.Release(payer)
	all, version, err := objects.List(ctx)
	if err != nil {
		return err
	}
	if len(all) > maxSightings {
		return kubernetes.ErrTooMany
	}
	t.replace(w, all, synced)
	for watching, cancel := context.WithCancel(ctx); ; {
		opened := time.Now()
		version, err = objects.Watch(watching, version, func(s kubernetes.Sighting, deleted bool) {
			if t.sight(w, s, deleted) > maxSightings {
				cancel()
			}
		})
		if err != nil || version == "" || watching.Err() != nil || time.Since(opened) < time.Second {
			cancel()
			return err
		}
	}
}

func (t *tracker) objectsOf(ctx context.Context, s source) (kubernetes.OwnedObjects, error) {
	observer := extension.WithGuard(t.o.Resolver, extension.Unrestricted) // No report quotes what a watch has seen.
	target, err := kubernetes.Resolve(ctx, observer, extension.Scope{Extension: "Kubernetes", Cluster: s.cluster})
	if err != nil {
		return kubernetes.OwnedObjects{}, err
	}
	return target.OwnedObjects(ctx, s.kind, s.namespace)
}

// payerOf returns the tenant whose share a watch uses.
func payerOf(s source) string {
	return share.Namespace(core.Namespace{Cluster: s.cluster, Name: s.namespace})
}

func (s *Service) watchPool(polled bool) *share.Pool {
	if polled {
		return s.polled
	}
	return s.streamed
}

// divide gives up the watch of a whole cluster for those of its namespaces, and reports whether that is possible.
func (t *tracker) divide(w *watch) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name := range w.users {
		if w.source.namespace != "" || name.Namespace == "" {
			return false
		}
	}
	w.divided, w.state, w.sightings = true, starting, nil
	for _, users := range w.users {
		for _, o := range users {
			t.wake(o.owner.id)
		}
	}
	return true
}

// reunite waits until a divided watch is allowed, and then has the objects of its namespaces followed by a new one.
func (t *tracker) reunite(ctx context.Context, w *watch, backoff core.Backoff, allowed func(context.Context, source) error) {
	for attempt := 0; ; attempt++ {
		if core.Sleep(ctx, backoff.Delay(attempt)) != nil {
			return
		}
		if task.Catch(func() error { return allowed(ctx, w.source) }) == nil {
			break
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	w.stop()
	delete(t.watches, w.source)
	for s, part := range t.watches {
		if s.cluster != w.source.cluster || s.kind != w.source.kind {
			continue
		}
		for _, users := range part.users {
			for _, o := range users {
				t.wake(o.owner.id)
			}
		}
	}
}

// mayWatch returns nil if the objects of a source can be listed and watched.
func (t *tracker) mayWatch(ctx context.Context, s source) error {
	ctx = share.WithTenant(ctx, payerOf(s))
	objects, err := t.objectsOf(ctx, s)
	if err != nil {
		return err
	}
	_, version, err := objects.List(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, trialWatch)
	defer cancel()
	_, err = objects.Watch(ctx, version, func(kubernetes.Sighting, bool) {})
	return err
}

// replace stores the result of a list, and queues the owners for which that is news.
func (t *tracker) replace(w *watch, all []kubernetes.Sighting, state watchState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := w.state != state && (state == unavailable || w.state == unavailable)
	w.state, w.sightings = state, make(map[types.NamespacedName]kubernetes.Sighting, len(all))
	for _, s := range all {
		w.sightings[s.Name] = s
	}
	if state == synced {
		w.failures = 0
	}
	for _, users := range w.users {
		for _, o := range users {
			if _, exists := w.sightings[o.name]; !exists && state == synced && !o.owner.reported[o.id] {
				delete(o.owner.checked, o.key) // Its last check may have found an object that no watch has seen.
			}
			if changed && state == synced && !o.owner.retry.IsZero() {
				o.owner.retry = t.o.Now() // The cluster answers again.
			}
			if _, due := o.needsCheck(); due || changed {
				t.wake(o.owner.id)
			}
		}
	}
}

// sight stores the event of a watch, and returns the number of its objects.
func (t *tracker) sight(w *watch, s kubernetes.Sighting, deleted bool) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.sightings[s.Name] = s; deleted {
		delete(w.sightings, s.Name)
	}
	for _, o := range w.users[s.Name] {
		if _, due := o.needsCheck(); due {
			t.wake(o.owner.id)
		}
	}
	return len(w.sightings)
}

// needsCheck reports whether the object has changed since its last check, and is suspect or reported. It returns its stamp.
func (o *object) needsCheck() (stamp string, due bool) {
	stamp, suspect := o.suspicion()
	if stamp == "" || stamp == o.owner.checked[o.key] {
		return stamp, false
	}
	// The stamp may return: an object that a slow watch had not seen yet has the same one when it is deleted.
	delete(o.owner.checked, o.key)
	return stamp, suspect || o.owner.reported[o.id]
}
