package topology

// This file finds the resources that are scaled to zero. That changes no health, because somebody has asked for it.

import (
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// detailStopped is the detail of a node that is stopped.
const detailStopped = "stopped"

// isStopped reports whether a resource has servers, and all of them are scaled to zero. owner is the state of its owner.
func (b builder) isStopped(r *record, owner liveState) bool {
	var servers []*object
	switch {
	case workload.KindNamed(r.owner.Kind) != nil:
		servers = []*object{owner.object}
	case r.recipe == nil && r.ownerKey != "":
		servers = b.adoptedServers(r)
	default:
		servers = b.createdServers(r)
	}
	return len(servers) > 0 && !slices.ContainsFunc(servers, func(o *object) bool { return o == nil || !o.stopped })
}

// adoptedServers returns the workloads that serve a Recipe for an existing server, in its own namespace. One that is not known is nil.
func (b builder) adoptedServers(r *record) (servers []*object) {
	for _, key := range b.usedInGroup(r) {
		b.read(key)
		if server := b.m.records[key]; server.ownerKey != "" && server.owner.ClusterNamespace() == r.owner.ClusterNamespace() {
			servers = append(servers, b.ownerState(server).object)
		}
	}
	return servers
}

// createdServers returns the StatefulSets that Radial has created for a resource, or else its Deployments, which beside a StatefulSet
// are proxies or exporters. One that is not known is nil.
func (b builder) createdServers(r *record) []*object {
	byKind := map[*workload.Kind][]*object{}
	for _, l := range r.links {
		if !l.workload || l.relation != verified {
			continue
		}
		id, _ := core.ParseID(l.id) // It is the id of a workload.
		s, _ := watchKeyOf(id)
		if kind := workload.KindOf(s.group, s.kind); kind == workload.StatefulSet || kind == workload.Deployment {
			b.read(l.key)
			byKind[kind] = append(byKind[kind], b.live(s, l.key, true).object)
		}
	}

	if servers := byKind[workload.StatefulSet]; servers != nil {
		return servers
	}
	return byKind[workload.Deployment]
}
