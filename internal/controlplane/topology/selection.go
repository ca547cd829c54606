package topology

import (
	"cmp"
	"slices"
	"sync/atomic"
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
	// nodes has an entry for each key that the filter reaches, which is nil if there is no such node. The map is nil
	// for the empty filter.
	nodes         map[string]*node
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
			s.nodes = s.collect(m.nodes)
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
	selected := sub.selection.nodes
	if selected == nil {
		selected = m.nodes
	}
	nodes = make([]*node, 0, len(selected))
	for _, n := range selected {
		if n != nil {
			nodes = append(nodes, n)
		}
	}
	return nodes, m.notices
}

// collect returns the nodes that match the filter and all nodes that they use. It visits each once, so cycles end.
func (s *selection) collect(all map[string]*node) map[string]*node {
	selected := map[string]*node{}
	var queue []string
	for key, n := range all {
		if s.filter.matches(n) {
			queue = append(queue, key)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		key := queue[0]
		if _, seen := selected[key]; seen {
			continue
		}
		if selected[key] = all[key]; all[key] != nil {
			queue = append(queue, all[key].targets...)
		}
	}
	return selected
}

// apply updates the selection for changes of the model, and returns its own changes.
func (s *selection) apply(all map[string]*node, changes []change) (selected []change) {
	if s.nodes == nil {
		return changes
	}
	if !slices.ContainsFunc(changes, s.isReshapedBy) {
		for _, c := range changes {
			if c.after != nil && s.nodes[c.after.key] != nil {
				s.nodes[c.after.key], selected = c.after, append(selected, c)
			}
		}
		return selected
	}
	before := s.nodes
	s.nodes = s.collect(all)
	for key, n := range s.nodes {
		if n != nil && n != before[key] {
			selected = append(selected, change{before[key], n})
		}
	}
	for key, n := range before {
		if n != nil && s.nodes[key] == nil {
			selected = append(selected, change{before: n})
		}
	}
	return selected
}

// isReshapedBy reports whether a change may add nodes to the selection or remove some.
func (s *selection) isReshapedBy(c change) bool {
	if s.filter.matches(c.before) != s.filter.matches(c.after) {
		return true
	}
	_, reached := s.nodes[cmp.Or(c.before, c.after).key]
	return reached && (c.before == nil || c.after == nil || !slices.Equal(c.before.targets, c.after.targets))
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
