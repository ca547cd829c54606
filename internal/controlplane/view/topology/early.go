package topology

// This file lets a stream begin with one application. While the shared model is still reading the whole installation, the stream has an
// early model of its own, which reads only that application and what it uses, and watches only their namespaces. It cannot know the
// workloads that are not registered in other namespaces, nor who else claims an object, and it discovers no dependencies. Its snapshots
// are therefore marked as partial, and no other view uses it.

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

const (
	// maxEarlyModels limits the early models of a server, and maxEarlyRecords the records and the reads of each. A stream that exceeds
	// either waits for the shared model.
	maxEarlyModels, maxEarlyRecords = 16, 500
	// headStart limits how long the shared model is not started, so that it does not compete with the lists of an early one.
	headStart = time.Second
)

var errNeedsAll = errors.New("the application depends on too much of the installation for a model of its own")

func (m *model) isEarly() bool { return !m.application.IsZero() }

// isSettled reports whether the shared model is running, and has had the first result of its watches.
func (h *Hub) isSettled() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.current != nil && h.current.model.settled.Load()
}

// streamEarly streams an application from an early model, until the shared one knows as much. It reports whether the response has begun.
// If not, the shared model has to serve the application, or to report the error.
func (h *Hub) streamEarly(ctx context.Context, w http.ResponseWriter, application core.ID, found bool) (begun bool) {
	if !application.IsResource() || h.isSettled() || !mayRead(ctx, application) {
		return false
	}
	tenant := cmp.Or(share.TenantOf(ctx), share.Anonymous)
	if !h.earlyModels.TryAcquire(tenant) {
		return false
	}
	defer h.earlyModels.Release(tenant)

	// Like the shared model, it reads with the rights and the budget of the server, and not with those of the request.
	lifetime, end := context.WithCancel(context.Background())
	defer end()
	task.CancelOn(lifetime, h.o.Stopping, end)
	task.CancelOn(lifetime, ctx.Done(), end)
	early := newModel(h.o)
	early.application, early.objectBytes = application, newObjectUsage(maxObjectBytes/maxEarlyModels)
	if early.start(lifetime, func(error) { end() }) != nil {
		return false
	}
	task.Go(func() error { return h.overtake(ctx, early) }, func(error) { end() })

	sub, unsubscribe := early.subscribe(filter{application: application.Key()})
	defer unsubscribe()
	v := &viewer{model: early, sub: sub, found: found, held: h.viewedNodes.holdingFor(ctx)}
	defer v.held.set(0)
	return v.stream(ctx, w, &topologyEncoder{partial: true}) == nil
}

func mayRead(ctx context.Context, id core.ID) bool {
	r, err := rightsOf(ctx)
	if err != nil {
		return false
	}
	return r.plane || r.mayRead(id)
}

// overtake starts the shared model, and keeps it until ctx is done. It returns when the nodes of that model reflect every watch whose
// result an early one has, so that no health becomes unknown again when a stream changes over.
func (h *Hub) overtake(ctx context.Context, early *model) error {
	limited, cancel := context.WithTimeout(ctx, headStart)
	defer cancel()
	early.await(limited, early.settled.Load)

	m, release, err := h.acquire(ctx)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, release)

	isAwaited := func(s watchKey) bool { return m.watches[s] != nil && m.watches[s].isAwaited() }
	for {
		known := early.syncedWatches()
		m.mu.Lock()
		behind, advanced := slices.ContainsFunc(known, isAwaited), m.progress.advanced
		m.mu.Unlock()
		if !behind {
			m.awaitPublication(ctx)
			return nil
		}

		select {
		case <-advanced:
		case <-m.ended:
			return nil
		case <-early.ended:
			return nil
		}
	}
}

func (m *model) syncedWatches() (keys []watchKey) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for s, w := range m.watches {
		if w.state == synced {
			keys = append(keys, s)
		}
	}
	return keys
}

// readApplication replaces the records of an early model with its application, the members of that, and all that their health depends on.
func (m *model) readApplication(ctx context.Context) error {
	records, asked := map[string]*record{}, keySet{}
	for queue := []store.Query{queryFor(m.application), {Application: m.application}}; len(queue) > 0; queue = queue[1:] {
		queue[0].Limit = maxEarlyRecords
		page, err := m.o.Store.List(ctx, queue[0])
		if err != nil {
			return err
		}
		read, err := m.toRecords(ctx, slices.DeleteFunc(page.Resources, func(r core.Resource) bool { return !isShown(r.ID) }))
		if err != nil {
			return err
		}

		for _, r := range read {
			records[r.key] = r
		}
		for _, r := range read {
			for key, q := range r.queriesForUsed() {
				if _, done := asked[key]; !done && records[key] == nil {
					asked[key], queue = struct{}{}, append(queue, q)
				}
			}
		}
		if page.Next != "" || max(len(records), len(asked)) > maxEarlyRecords {
			return errNeedsAll
		}
	}

	if !standsAlone(records) {
		return errNeedsAll
	}
	m.update(func() {
		for _, r := range records {
			m.setRecord(r.key, r)
		}
	})
	m.removeRecords(func(key string) bool { return records[key] == nil })
	return nil
}

// standsAlone reports whether the records of an application are enough for its picture, and need only a few watches.
func standsAlone(records map[string]*record) bool {
	all := slices.Collect(maps.Values(records))
	// Without a registered member, nothing says in which namespaces the others are.
	isMember := func(r *record) bool { return !isSummary(r.layer) }
	// The health of another application or of an environment follows from members that have not been read.
	usesSummary := func(r *record) bool {
		return slices.ContainsFunc(targetsOf(r.edges), func(key string) bool { return records[key] != nil && !isMember(records[key]) })
	}
	return slices.ContainsFunc(all, isMember) && !slices.ContainsFunc(all, usesSummary) && len(namespacesOf(all)) < minParts
}

func queryFor(id core.ID) store.Query {
	return store.Query{Scope: id.Scope(), Type: id.Type(), Name: id.Name()}
}

// queriesForUsed returns the queries for the resources that a resource's edges, outputs and URLs lead to, by a key of what they look for.
func (r *record) queriesForUsed() map[string]store.Query {
	queries := map[string]store.Query{}
	for _, text := range slices.Concat(targetsOf(r.declared), r.outputs) {
		id, _ := core.ParseID(text) // It was formatted from an id.
		if isResource(id) && isShown(id) {
			queries[id.Key()] = queryFor(id)
		}
	}
	for _, c := range r.urls {
		if c.Namespace == "" {
			queries[r.location().GroupKey(c.Host)] = store.Query{Scope: r.id.Scope(), Name: c.Host}
		}
	}
	return queries
}

// aroundApplication returns those of a snapshot's nodes that the page of an application shows: its members, what they use, the targets of
// their discovered dependencies, the applications of all those, and the applications with its name. nodes are ordered by key.
func aroundApplication(nodes []sight, application core.ID) []sight {
	var around []sight
	added := keySet{}
	add := func(key string) {
		i, exists := slices.BinarySearchFunc(nodes, key, func(seen sight, key string) int { return strings.Compare(seen.node.key, key) })
		if _, done := added[key]; exists && !done {
			added[key], around = struct{}{}, append(around, nodes[i])
		}
	}

	key := application.Key()
	for _, seen := range nodes {
		s := seen.view.subject
		if seen.applicationKey() == key || (s.layer == arm.LayerApplication && strings.EqualFold(s.name, application.Name())) {
			add(seen.node.key)
		}
	}

	var discovered []string
	for i := 0; i < len(around); i++ {
		seen := around[i]
		for _, used := range seen.view.subject.uses {
			add(used)
		}
		for _, e := range slices.Concat(seen.view.outlineEdges, seen.derived.edges) {
			if e.Kind != arm.EdgeFound {
				add(strings.ToLower(e.To))
			} else if seen.applicationKey() == key {
				discovered = append(discovered, strings.ToLower(e.To))
			}
		}
	}
	for _, target := range discovered {
		add(target)
	}
	for _, seen := range around {
		add(seen.applicationKey())
	}
	return around
}

// applicationKey returns the key of the application that the viewer sees a node in, or "".
func (s sight) applicationKey() string {
	if s.view.subject.own.outline {
		return s.node.full.subject.memberOf.Value().application
	}
	return s.view.subject.memberOf.Value().application
}
