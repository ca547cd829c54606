package graph

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// SetHealth sets the health of the nodes that [Each] yielded for root. It uses only their provisioning states and
// connections, so the result reveals nothing about hidden resources, and a client can compute it too.
func SetHealth(root core.ID, nodes []arm.GraphResource) {
	byID := make(map[string]*arm.GraphResource, len(nodes))
	for i := range nodes {
		byID[nodes[i].ID] = &nodes[i]
	}
	plane, rootKey := core.ID{Plane: root.Plane}.Key()+"/", root.Key()
	// Targets in other planes, such as Kubernetes objects, are never nodes, and neither is the root.
	absent := func(id string) bool {
		return byID[id] == nil && strings.HasPrefix(strings.ToLower(id), plane) && !strings.EqualFold(id, rootKey)
	}
	var queue []*arm.GraphResource
	for i := range nodes {
		n := &nodes[i]
		if n.Health, n.HealthReason = ownHealth(n, absent); n.Health == arm.HealthFailed {
			queue = append(queue, n)
		}
	}
	// The search is breadth-first, so that the reasons lead to a failure by the shortest path.
	for ; len(queue) > 0; queue = queue[1:] {
		used := queue[0]
		for _, c := range used.Connections {
			if n := byID[c.ID]; c.Direction == Inbound && n != nil && (n.Health == arm.HealthProvisioned || n.Health == arm.HealthUnknown) {
				n.Health, n.HealthReason = arm.HealthDegraded, "it uses "+Describe(used.ID)+", which is "+used.Health
				queue = append(queue, n)
			}
		}
	}
}

// ownHealth returns the health of a node without regard to the health of other nodes.
func ownHealth(n *arm.GraphResource, absent func(id string) bool) (health, reason string) {
	if state := core.State(n.ProvisioningState); state != core.StateSucceeded {
		health = arm.HealthProgressing
		if state.Terminal() {
			health = arm.HealthFailed
		}
		return health, "its provisioning state is " + n.ProvisioningState
	}
	for _, c := range n.Connections {
		if c.Direction == Outbound && absent(c.ID) {
			return arm.HealthUnknown, "it uses " + Describe(c.ID) + ", which does not exist or which you may not read"
		}
	}
	return arm.HealthProvisioned, ""
}
