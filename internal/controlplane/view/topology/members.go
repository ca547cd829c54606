package topology

// This file finds the few nodes that a question depends on, so that its cost does not grow with the installation.

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// lookups index the keys of nodes for questions. The mutex of the model guards them.
type lookups struct {
	// members has the nodes by the keys of the applications and environments that any viewer sees them in.
	members map[string]keySet
	// applications has the applications by their names in lower case.
	applications index
	unregistered keySet
}

func newLookups() lookups {
	return lookups{members: map[string]keySet{}, applications: index{}, unregistered: keySet{}}
}

// set adds a node, or removes it.
func (l lookups) set(n *node, present bool) {
	if s := n.full.subject; s.layer == arm.LayerApplication {
		l.applications.set(strings.ToLower(s.name), n.key, present)
	}
	if n.unregistered != nil {
		l.unregistered.set(n.key, present)
	}
	for _, s := range n.subjects() {
		for _, of := range append([]filter{s.memberOf.Value()}, s.alsoMemberOf...) {
			l.setMember(of.application, n.key, present)
			l.setMember(of.environment, n.key, present)
		}
	}
}

func (l lookups) setMember(of, key string, present bool) {
	if of == "" {
		return
	}
	if l.members[of] == nil {
		l.members[of] = keySet{}
	}
	l.members[of].set(key, present)
	if len(l.members[of]) == 0 {
		delete(l.members, of)
	}
}

// subjects returns the node in each of its forms, apart from its outline, which has neither edges nor memberships.
func (n *node) subjects() []*subject {
	all := []*subject{n.full.subject}
	for _, v := range n.views {
		if v.subject != n.full.subject {
			all = append(all, v.subject)
		}
	}
	return all
}

// nodesAround returns the nodes with some keys, their members, and all that those use, directly or not. For any viewer, the health of the
// first two follows from these nodes alone. The caller holds the lock.
func (m *model) nodesAround(keys []string) (nodes []*node) {
	added := keySet{}
	add := func(key string) {
		if _, done := added[key]; !done && m.nodes[key] != nil {
			added.set(key, true)
			nodes = append(nodes, m.nodes[key])
		}
	}

	for _, key := range keys {
		add(key)
	}
	for i := 0; i < len(nodes); i++ {
		for member := range m.lookups.members[nodes[i].key] {
			add(member)
		}
	}
	for i := 0; i < len(nodes); i++ {
		for _, s := range nodes[i].subjects() {
			for _, key := range s.uses {
				add(key)
			}
			for _, id := range s.needs {
				add(strings.ToLower(id))
			}
		}
	}
	return nodes
}

// withMembers returns a key, and those of its members if it is the key of an application.
func (m *model) withMembers(key string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.appendWithMembers(nil, key)
}

// appendWithMembers appends the result of [model.withMembers]. The caller holds the lock.
func (m *model) appendWithMembers(keys []string, key string) []string {
	keys = append(keys, key)
	for member := range m.lookups.members[key] {
		if m.nodes[member].full.subject.isMemberOf(key) {
			keys = append(keys, member)
		}
	}
	return keys
}

// nodesIn returns the published nodes that a filter matches.
func (m *model) nodesIn(f filter) (nodes []*node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case f.application != "":
		nodes = m.nodesAround([]string{f.application})
	case f.environment != "":
		nodes = m.nodesAround([]string{f.environment})
	default:
		nodes = m.allNodes()
	}
	return slices.DeleteFunc(nodes, func(n *node) bool { return !f.matches(n) })
}

// subjectsOf returns the keys of the nodes that a question is about, without their members. The caller holds the lock.
func (m *model) subjectsOf(q Question) []string {
	switch {
	case q.Subject.ID != "":
		return []string{strings.ToLower(q.Subject.ID)}
	case q.Name != "":
		return slices.Clone(m.lookups.applications[strings.ToLower(q.Name)])
	}
	return slices.Concat(slices.Collect(maps.Values(m.lookups.applications))...)
}

// unregisteredNodes returns the workloads and Recipes without a resource. Any of them may name an application. The caller holds the lock.
func (m *model) unregisteredNodes() (nodes []*node) {
	for key := range m.lookups.unregistered {
		nodes = append(nodes, m.nodes[key])
	}
	return nodes
}

// Elsewhere returns a test for whether the request's caller can see that a resource belongs to other namespaces than the named one: by its
// owner, or for an application by its members. The test is false for a resource that has no namespace, or that the topology lacks.
// It is safe for concurrent use.
func (h *Hub) Elsewhere(ctx context.Context, namespace string) (func(core.ID) bool, error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, err
	}
	m, release, err := h.acquireFor(ctx, Question{})
	if err != nil {
		return nil, err
	}
	defer release()

	var checking sync.Mutex // The checks of rights remember their failures.
	return func(id core.ID) bool {
		checking.Lock()
		defer checking.Unlock()
		located := false
		for _, n := range m.nodesAt(m.withMembers(id.Key())) {
			switch in := n.namespace(); {
			case in == "", r.readableView(n) == nil:
			case in == namespace:
				return false
			default:
				located = true
			}
		}
		return located
	}, nil
}

// namespace returns the namespace of the workload or the Recipe that a node represents, or "". The node may be nil.
func (n *node) namespace() string {
	if n == nil {
		return ""
	}
	if n.unregistered != nil {
		return n.unregistered.namespace().Name
	}
	if r := n.described(); r != nil {
		return r.owner.Namespace
	}
	return ""
}
