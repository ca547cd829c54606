package graph

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
)

// Replica is a client's copy of a graph, which it builds from the events of a graph stream. It restores the inbound
// connections that the stream leaves out. The zero value is empty. A Replica is not safe for concurrent use.
type Replica struct {
	nodes map[string]arm.GraphResource
	// users holds, for each key, the keys of the nodes that have a connection to it.
	users map[string]map[string]struct{}
	// snapshot collects the nodes of an incomplete snapshot, and is nil otherwise.
	snapshot map[string]arm.GraphResource
	// before holds the nodes that were set since the last call of Changes, as they were then. Absent ones have no ID.
	before map[string]arm.GraphResource
}

// Apply applies an event. It ignores inbound connections, so a whole graph can serve as a snapshot. A snapshot takes
// effect only when it is complete.
func (r *Replica) Apply(e arm.GraphEvent) {
	if r.nodes == nil {
		r.nodes, r.before, r.users = map[string]arm.GraphResource{}, map[string]arm.GraphResource{}, map[string]map[string]struct{}{}
	}
	if e.Reset {
		r.snapshot = map[string]arm.GraphResource{}
	}
	for _, id := range e.Removed {
		r.set(strings.ToLower(id), arm.GraphResource{})
	}
	for _, n := range e.Resources {
		n.Connections = slices.DeleteFunc(slices.Clone(n.Connections), func(c arm.GraphConnection) bool { return c.Direction == Inbound })
		if key := strings.ToLower(n.ID); r.snapshot != nil {
			r.snapshot[key] = n
		} else {
			r.set(key, n)
		}
	}
	if !e.Synced || r.snapshot == nil {
		return
	}
	for key := range r.nodes {
		r.set(key, arm.GraphResource{})
	}
	for key, n := range r.snapshot {
		r.set(key, n)
	}
	r.snapshot = nil
}

// set replaces a node, or removes it if n has no ID.
func (r *Replica) set(key string, n arm.GraphResource) {
	old := r.nodes[key]
	if _, recorded := r.before[key]; !recorded {
		r.before[key] = old
	}
	for _, c := range old.Connections {
		target := strings.ToLower(c.ID)
		if delete(r.users[target], key); len(r.users[target]) == 0 {
			delete(r.users, target)
		}
	}
	for _, c := range n.Connections {
		target := strings.ToLower(c.ID)
		if r.users[target] == nil {
			r.users[target] = map[string]struct{}{}
		}
		r.users[target][key] = struct{}{}
	}
	if r.nodes[key] = n; n.ID == "" {
		delete(r.nodes, key)
	}
}

// Changes returns the nodes that are new or have changed since the last call, and the last state of those that have
// gone. A node does not count as changed if only its inbound connections have.
func (r *Replica) Changes() (changed, removed []arm.GraphResource) {
	for _, key := range slices.Sorted(maps.Keys(r.before)) {
		switch old, n := r.before[key], r.nodes[key]; {
		case Equal(old, n):
		case n.ID == "":
			removed = append(removed, old)
		default:
			changed = append(changed, r.withInbound(key))
		}
	}
	r.before = map[string]arm.GraphResource{}
	return changed, removed
}

// Nodes returns the whole graph, as getGraph returns it.
func (r *Replica) Nodes() []arm.GraphResource {
	nodes := make([]arm.GraphResource, 0, len(r.nodes))
	for _, key := range slices.Sorted(maps.Keys(r.nodes)) {
		nodes = append(nodes, r.withInbound(key))
	}
	return nodes
}

func (r *Replica) withInbound(key string) arm.GraphResource {
	n := r.nodes[key]
	n.Connections = slices.Clone(n.Connections)
	for userKey := range r.users[key] {
		user := r.nodes[userKey]
		for _, c := range user.Connections {
			if strings.EqualFold(c.ID, n.ID) {
				c.ID, c.Direction = user.ID, Inbound
				n.Connections = append(n.Connections, c)
			}
		}
	}
	sortConnections(n.Connections)
	return n
}
