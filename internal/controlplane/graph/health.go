package graph

import (
	"iter"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// EachWithHealth is like [Each], and sets the health of each node.
func EachWithHealth(g store.Graph, root core.ID, visible func(id string) bool, yield func(arm.GraphResource) error) error {
	s := newView(g, root, visible)
	absent := map[string]bool{}
	for _, e := range s.edges {
		if e.To < 0 || s.omitted[e.To] {
			absent[s.targetOf(e)] = true
		}
	}
	distances := failureDistances(len(s.nodes), func(i int) (string, core.State) {
		if s.omitted[i] {
			return "", ""
		}
		return s.nodes[i].ID, stateOf(s.nodes[i])
	}, func(i int) iter.Seq[int] {
		return func(yield func(int) bool) {
			for _, pos := range s.inbound.edgesOf(i) {
				if !yield(int(s.edges[pos].From)) {
					return
				}
			}
		}
	})
	rule := newHealthRule(root, func(id string) (bool, int) { return !absent[id], distances[id] })
	return s.each(func(node arm.GraphResource) error {
		rule.apply(&node)
		return yield(node)
	})
}

// SetHealth sets the health of the nodes that [Each] yielded for root. It uses only their provisioning states and
// connections, so the result reveals nothing about hidden resources, and a client can compute it too.
func SetHealth(root core.ID, nodes []arm.GraphResource) {
	byID := make(map[string]int, len(nodes))
	for i := range nodes {
		byID[nodes[i].ID] = i
	}
	distances := failureDistances(len(nodes), func(i int) (string, core.State) {
		return nodes[i].ID, core.State(nodes[i].ProvisioningState)
	}, func(i int) iter.Seq[int] {
		return func(yield func(int) bool) {
			for _, c := range nodes[i].Connections {
				if user, shown := byID[c.ID]; shown && c.Direction == Inbound && !yield(user) {
					return
				}
			}
		}
	})
	rule := newHealthRule(root, func(id string) (bool, int) {
		_, shown := byID[id]
		return shown, distances[id]
	})
	for i := range nodes {
		rule.apply(&nodes[i])
	}
}

// The distance of a node is the number of nodes on the shortest path from it to a failed one, on which all others have
// been provisioned. A node with a greater distance than these is degraded.
const (
	distanceNone   = 0
	distanceFailed = 1
)

func hasFailed(state core.State) bool {
	return state != "" && state != core.StateSucceeded && state.Terminal()
}

// failureDistances searches n nodes breadth-first and returns the distances of those that have one, by id. node
// returns an empty state for a node that is not shown, and users the nodes that have an edge to one.
func failureDistances(n int, node func(i int) (id string, state core.State), users func(i int) iter.Seq[int]) map[string]int {
	distances := map[string]int{}
	var queue []int
	for i := range n {
		if id, state := node(i); hasFailed(state) {
			distances[id], queue = distanceFailed, append(queue, i)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		used, _ := node(queue[0])
		for user := range users(queue[0]) {
			if id, state := node(user); state == core.StateSucceeded && distances[id] == distanceNone {
				distances[id], queue = distances[used]+1, append(queue, user)
			}
		}
	}
	return distances
}

// healthRule derives the health of a node from its state and from the targets of its connections.
type healthRule struct {
	planePrefix, rootKey string
	// lookUp reports whether the graph shows the target of a connection, and returns its distance.
	lookUp func(id string) (shown bool, distance int)
}

func newHealthRule(root core.ID, lookUp func(id string) (shown bool, distance int)) healthRule {
	return healthRule{planePrefix: core.ID{Plane: root.Plane}.Key() + "/", rootKey: root.Key(), lookUp: lookUp}
}

// apply sets the health of a node. The reasons of degraded nodes lead to a failure by the shortest path.
func (r healthRule) apply(n *arm.GraphResource) {
	if state := core.State(n.ProvisioningState); state != core.StateSucceeded {
		n.Health, n.HealthReason = arm.HealthProgressing, "its provisioning state is "+n.ProvisioningState
		if state.Terminal() {
			n.Health = arm.HealthFailed
		}
		return
	}
	cause, nearest, absent := "", distanceNone, ""
	for _, c := range n.Connections {
		if c.Direction != Outbound {
			continue
		}
		switch shown, distance := r.lookUp(c.ID); {
		case !shown && absent == "" && r.couldBeNode(c.ID):
			absent = c.ID
		case isNearer(distance, nearest):
			cause, nearest = c.ID, distance
		}
	}
	switch {
	case nearest == distanceFailed:
		n.Health, n.HealthReason = arm.HealthDegraded, "it uses "+Describe(cause)+", which is "+arm.HealthFailed
	case nearest != distanceNone:
		n.Health, n.HealthReason = arm.HealthDegraded, "it uses "+Describe(cause)+", which is "+arm.HealthDegraded
	case absent != "":
		n.Health, n.HealthReason = arm.HealthUnknown, "it uses "+Describe(absent)+", which does not exist or which you may not read"
	default:
		n.Health, n.HealthReason = arm.HealthProvisioned, ""
	}
}

func isNearer(distance, than int) bool {
	return distance != distanceNone && (than == distanceNone || distance < than)
}

// couldBeNode is false for the root and for targets in other planes, such as Kubernetes objects.
func (r healthRule) couldBeNode(id string) bool {
	return strings.HasPrefix(strings.ToLower(id), r.planePrefix) && !strings.EqualFold(id, r.rootKey)
}
