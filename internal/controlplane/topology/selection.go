package topology

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/radial-project/radial/internal/controlplane/graph"
)

// maxBacklog is how many batches a viewer may fall behind before it gets a new snapshot.
const maxBacklog = 32

// filter holds the keys of the application and the environment that a stream is limited to. Either may be empty.
type filter struct{ application, environment string }

func (f filter) matches(n *node) bool {
	if n == nil {
		return false
	}
	memberOf := n.memberOf.Value()
	return (f.application == "" || f.application == memberOf.application || f.application == n.key) &&
		(f.environment == "" || f.environment == memberOf.environment || f.environment == n.key)
}

// selection is the part of the topology that the viewers with one filter share.
type selection struct {
	filter filter
	// reach has a vertex for each key that the filter reaches, whose value is nil if there is no such node. It is nil
	// for the empty filter.
	reach         *graph.Reach[*node]
	subscriptions map[*subscription]struct{}
}

// batch is one publication for one selection. Its viewers share it.
type batch struct {
	changes      []change
	notices      notices
	rolesChanged bool
}

// subscription delivers batches to one viewer.
type subscription struct {
	selection *selection
	batches   chan *batch
	// behind is set when a batch was dropped.
	behind atomic.Bool
}

func (m *model) subscribe(f filter) (sub *subscription, unsubscribe func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.selections[f]
	if s == nil {
		s = &selection{filter: f, subscriptions: map[*subscription]struct{}{}}
		if f != (filter{}) {
			s.reach = &graph.Reach[*node]{}
			s.update(m.nodes, slices.Collect(maps.Keys(m.nodes)))
		}
		m.selections[f] = s
	}
	sub = &subscription{selection: s, batches: make(chan *batch, maxBacklog)}
	s.subscriptions[sub] = struct{}{}
	return sub, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if delete(s.subscriptions, sub); len(s.subscriptions) == 0 {
			delete(m.selections, f)
		}
	}
}

// snapshot returns the selected nodes, ordered by key. The subscription's next batch follows from them.
func (m *model) snapshot(sub *subscription) (nodes []*node, current notices) {
	defer func() { slices.SortFunc(nodes, func(a, b *node) int { return cmp.Compare(a.key, b.key) }) }()
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(sub.batches) > 0 {
		<-sub.batches
	}
	sub.behind.Store(false)
	if sub.selection.reach == nil {
		return slices.AppendSeq(make([]*node, 0, len(m.nodes)), maps.Values(m.nodes)), m.notices
	}
	for v := range sub.selection.reach.All {
		if v.Value != nil {
			nodes = append(nodes, v.Value)
		}
	}
	return nodes, m.notices
}

// apply updates the selection for changes of the model, and returns its own changes.
func (s *selection) apply(all map[string]*node, changes []change) []change {
	if s.reach == nil {
		return changes
	}
	keys := make([]string, len(changes))
	for i, c := range changes {
		keys[i] = cmp.Or(c.before, c.after).key
	}
	return s.update(all, keys)
}

// update takes the nodes with the given keys from the model, and those that they newly lead to. It returns the changes
// of the selection.
func (s *selection) update(all map[string]*node, keys []string) (selected []change) {
	before := map[*graph.Vertex[*node]]*node{}
	set := func(v *graph.Vertex[*node], n *node) {
		if _, recorded := before[v]; !recorded {
			before[v] = v.Value
		}
		v.Value = n
	}
	for ; len(keys) > 0; keys = keys[1:] {
		n := all[keys[0]]
		var targets []string
		if n != nil {
			targets = n.targets
		}
		if v, reached := s.reach.Set(keys[0], s.filter.matches(n), targets); v != nil {
			set(v, n)
			keys = append(keys, reached...)
		}
	}
	for _, v := range s.reach.Prune() {
		set(v, nil)
	}
	for v, old := range before {
		if old != v.Value {
			selected = append(selected, change{old, v.Value})
		}
	}
	return selected
}

// send hands a batch to the viewers without waiting for any, and returns their number.
func (s *selection) send(b *batch) int {
	for sub := range s.subscriptions {
		select {
		case sub.batches <- b:
		default:
			sub.behind.Store(true)
		}
	}
	return len(s.subscriptions)
}
