package topology

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/share"
	"github.com/radial-project/radial/internal/core/task"
)

const (
	// maxWatches is the share of a lone tenant in the watches of all clusters. At most maxListedWatches of them serve only
	// objects that resources merely list, so that made-up ids cannot use them all.
	maxWatches       = 2000
	maxListedWatches = 100
	// maxLists limits the concurrent lists in one cluster.
	maxLists = 8
	// maxIncomplete is the number of incomplete tenants at which a watch counts as incomplete for all.
	maxIncomplete = 100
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
	// tenant is the tenant whose share the running watch uses.
	tenant string
	// incomplete holds the tenants whose objects the watch lacks in part, because they exceed their shares.
	incomplete map[string]bool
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

const overLimitWarning = "The server has reached its limit of watches or of watched objects, so the state of some objects is unknown."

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
		return overLimitWarning
	}
	return ""
}

// watchOf returns the watch of a scope. The next publication starts a new one, if a node uses it.
func (m *model) watchOf(s scope, trusted bool) *watch {
	w := m.watches[s]
	if w == nil {
		w = &watch{scope: s, objects: map[string]*object{}, failing: index{}, users: keySet{}, incomplete: map[string]bool{}}
		m.watches[s], m.watchesChanged = w, true
	}
	if w.stop == nil { // The tenant of a new node may be able to afford the watch.
		m.watchesChanged = true
	}
	if trusted && !w.trusted {
		w.trusted, m.watchesChanged = true, true
	}
	return w
}

// syncWatches stops the watches that are no longer used, and starts the new ones as far as the limits allow.
func (m *model) syncWatches(ctx context.Context) {
	m.watchesChanged = false
	all := share.NewUsage("watches", share.SizeFor(maxWatches))
	listed := share.NewUsage("watches of listed objects", share.SizeFor(maxListedWatches))
	count := func(w *watch) {
		if all.Add(w.tenant, 1); !w.trusted {
			listed.Add(w.tenant, 1)
		}
	}
	for s, w := range m.watches {
		switch {
		case len(w.users) == 0 && !w.permanent:
			m.endWatch(s, w)
		case w.stop != nil && !w.permanent:
			count(w)
		}
	}
	for _, w := range m.watches {
		switch {
		case w.stop != nil:
		case w.permanent:
			m.startWatch(ctx, w)
		case m.findPayer(w, func(tenant string) bool { return all.Left(tenant) > 0 && (w.trusted || listed.Left(tenant) > 0) }):
			count(w)
			m.startWatch(ctx, w)
		default:
			m.setState(w, overLimit)
		}
	}
}

// findPayer gives a watch the tenant of one of its nodes that can afford it, and reports whether there is one.
func (m *model) findPayer(w *watch, affords func(tenant string) bool) bool {
	for key := range w.users {
		if w.tenant = m.nodes[key].tenant; affords(w.tenant) {
			return true
		}
	}
	return false
}

func (m *model) endWatch(s scope, w *watch) {
	if delete(m.watches, s); w.stop != nil {
		w.stop()
	}
	for key, o := range w.objects {
		m.objectBytes.Add(o.tenant, -o.size(key))
	}
	w.objects = nil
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
	m.touchUsers(w)
}

func (m *model) touchUsers(w *watch) {
	for key := range w.users {
		m.dirty[key] = struct{}{}
	}
	m.signal()
}

// setObject replaces an object of a watch, or removes it if o is nil.
func (m *model) setObject(w *watch, key string, o *object) {
	if w.objects == nil {
		return // The watch has ended.
	}
	if old := w.objects[key]; old != nil {
		m.objectBytes.Add(old.tenant, -old.size(key))
	}
	if o != nil && o.size(key) > m.objectBytes.Left(o.tenant) {
		if !w.incomplete[o.tenant] && len(w.incomplete) < maxIncomplete {
			w.incomplete[o.tenant] = true
			m.touchUsers(w)
		}
		o = nil
	} else if o != nil {
		m.objectBytes.Add(o.tenant, o.size(key))
	}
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
			m.events[key] = fmt.Sprintf("%.64s", event.GetResourceVersion())
			m.touch(key)
		}
	}
}

// mayLack reports whether the watch may lack existing objects of a namespace.
func (w *watch) mayLack(namespace string) bool {
	return len(w.incomplete) >= maxIncomplete || len(w.incomplete) > 0 && w.incomplete[namespaceTenant(w.scope.cluster, namespace)]
}
