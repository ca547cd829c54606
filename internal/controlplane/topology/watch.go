package topology

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/task"
)

const (
	// maxWatches limits the watches of all clusters. At most maxListedWatches of them serve only objects that
	// resources merely list, so that made-up ids cannot use them all.
	maxWatches       = 2000
	maxListedWatches = 100
	// maxLists limits the concurrent lists in one cluster.
	maxLists = 8
)

// watchState says whether the objects of a watch are known.
type watchState int

const (
	starting watchState = iota
	synced
	forbidden
	unreachable
	overLimit
)

// watch holds the objects of one scope. Its fields are guarded by the mutex of the model.
type watch struct {
	scope scope
	state watchState
	// objects are indexed by key, and failing indexes the keys of failing pods by their workload.
	objects map[string]*object
	failing index
	// users are the keys of the nodes that were built from the watch. It ends with the last, unless it is permanent.
	users     keySet
	permanent bool
	// trusted is true if more than a listed id asked for the watch.
	trusted bool
	// stop and cluster are nil until the watch has been started.
	stop    context.CancelFunc
	cluster *clusterState
}

// clusterState is shared by the running watches of one cluster.
type clusterState struct {
	// slots limits the concurrent lists.
	slots chan struct{}
	// logged is true once a failure has been logged, so that the many watches and their retries do not fill the log.
	logged atomic.Bool
}

// warning says what a node lacks because of the watch, or returns "" if nothing is wrong.
func (w *watch) warning() string {
	s := w.scope
	switch w.state {
	case forbidden:
		where := "cluster " + s.cluster
		if s.namespace != "" {
			where = "namespace " + s.namespace + " of " + where
		}
		return fmt.Sprintf("Radial may not watch %s objects in %s, so their state is unknown. An administrator can grant it list and watch.",
			strings.TrimSuffix(s.kind+"."+s.group, "."), where)
	case unreachable:
		return fmt.Sprintf("Radial cannot read from cluster %s, so the state of objects there is unknown. It keeps trying.", s.cluster)
	case overLimit:
		return "The server has reached its limit of watches, so the state of some objects is unknown."
	}
	return ""
}

// watchOf returns the watch of a scope. The next publication starts a new one, if a node uses it.
func (m *model) watchOf(s scope, trusted bool) *watch {
	w := m.watches[s]
	if w == nil {
		w = &watch{scope: s, objects: map[string]*object{}, failing: index{}, users: keySet{}}
		m.watches[s], m.watchesChanged = w, true
	}
	if trusted && !w.trusted {
		w.trusted, m.watchesChanged = true, true
	}
	return w
}

// syncWatches stops the watches that are no longer used, and starts the new ones as far as the limits allow.
func (m *model) syncWatches(ctx context.Context) {
	m.watchesChanged = false
	running, untrusted := 0, 0
	count := func(w *watch) {
		if running++; !w.trusted {
			untrusted++
		}
	}
	for s, w := range m.watches {
		switch {
		case len(w.users) == 0 && !w.permanent:
			if delete(m.watches, s); w.stop != nil {
				w.stop()
			}
		case w.stop != nil:
			count(w)
		}
	}
	for _, w := range m.watches {
		switch {
		case w.stop != nil:
		case !w.permanent && (running >= maxWatches || !w.trusted && untrusted >= maxListedWatches):
			m.setState(w, overLimit)
		default:
			count(w)
			m.startWatch(ctx, w)
		}
	}
}

func (m *model) startWatch(ctx context.Context, w *watch) {
	w.cluster = &clusterState{slots: make(chan struct{}, maxLists)}
	for s, other := range m.watches {
		if s.cluster == w.scope.cluster && other.stop != nil {
			w.cluster = other.cluster
			break
		}
	}
	ctx, w.stop = context.WithCancel(ctx)
	m.setState(w, starting)
	m.progress.starting[w] = time.Now()
	new(task.Group).Supervise(ctx, (&watcher{model: m, watch: w, scope: w.scope, cluster: w.cluster}).run)
}

func (m *model) setState(w *watch, state watchState) {
	if w.state == state {
		return
	}
	w.state = state
	for key := range w.users {
		m.dirty[key] = struct{}{}
	}
	m.signal()
}

// setObject replaces an object of a watch, or removes it if o is nil.
func (m *model) setObject(w *watch, key string, o *object) {
	set := func(o *object, present bool) {
		if o == nil {
			return
		}
		if o.failure != "" && o.workload != "" {
			w.failing.set(o.workload, key, present)
			m.touch(o.workload)
		}
		if o.registration != nil || m.shows(key) {
			m.touch(key)
		}
	}
	set(w.objects[key], false)
	set(o, true)
	if w.objects[key] = o; o == nil {
		delete(w.objects, key)
	}
}

// addEvent changes the revision of the nodes that show the subject of an event, or the workload of that subject.
func (m *model) addEvent(s scope, event *unstructured.Unstructured) {
	subject := func(field string) string { return text(event, "involvedObject", field) }
	keys := []string{workloadKey(s, subject("apiVersion"), subject("kind"), subject("name"))}
	if pods := m.watches[s.pods()]; pods != nil && pods.objects[keys[0]] != nil {
		keys = append(keys, pods.objects[keys[0]].workload)
	}
	for _, key := range keys {
		if m.shows(key) {
			m.events[key] = event.GetResourceVersion()
			m.touch(key)
		}
	}
}
