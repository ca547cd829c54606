package topology

// An outline is a resource as those see it who may not read it: its names, its team, its edges and its health, without the reason. The role
// GraphReader shows the outlines of all resources. Both ends of a connection that its owner has allowed see each other's.
//
// A GraphReader also sees when a database was backed up, and the outline of a failed Recipe or workload that has no resource, because its
// application would otherwise fail without a cause.

import (
	"slices"
	"strings"
	"unique"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/store"
)

// sharesWith reports whether the owner of a resource has allowed the connections of a client in another namespace.
func (r *record) sharesWith(client *record) bool {
	target := core.Resource{Owner: r.owner, Tags: map[string]string{core.TagAllowedNamespaces: r.allowedNamespaces}}
	return auth.IsSharedWith(target, client.origin)
}

// isShared reports whether a record, which may be nil, allows other namespaces.
func (r *record) isShared() bool { return r != nil && r.allowedNamespaces != "" }

// indexClient adds a record to the clients of the resources that it needs, or removes it. It marks the peers of the record as dirty.
func (m *model) indexClient(r *record, present bool) {
	if r.origin.IsZero() {
		return
	}
	for _, id := range r.needs {
		key := strings.ToLower(id)
		m.clients.set(key, r.key, present)
		if m.records[key].isShared() {
			m.dirty[key] = struct{}{}
		}
	}

	if r.isShared() {
		for _, key := range m.clients[r.key] {
			m.dirty[key] = struct{}{}
		}
	}
}

// peersOf returns the resources at the other ends of a resource's allowed connections, in either direction.
func (m *model) peersOf(r *record) (peers []core.ID) {
	for _, id := range r.needs {
		if target := m.records[strings.ToLower(id)]; target.isShared() && target.sharesWith(r) {
			peers = append(peers, target.id)
		}
	}
	if !r.isShared() {
		return peers
	}

	for _, key := range m.clients[r.key] {
		if client := m.records[key]; r.sharesWith(client) {
			peers = append(peers, client.id)
		}
	}
	return peers
}

// seesOutline reports whether the caller may see the outline of a node, which may be nil.
func (r rights) seesOutline(n *node) bool {
	return n != nil && n.record != nil && (r.graph || slices.ContainsFunc(n.peers, r.mayRead))
}

// seesFailure reports whether the caller may see the outline of a node without a resource, which may be nil.
func (r rights) seesFailure(n *node) bool {
	if n == nil || !r.graph {
		return false
	}
	isMember := n.unregistered != nil || n.reader != nil
	hasFailed := n.overall.Value == arm.HealthFailed || n.overall.Value == arm.HealthDegraded
	return isMember && hasFailed
}

// outlineSubject returns an outline for the rules of health. Its health is the one that the readers of the plane see, because the viewer
// does not see what that follows from. It counts for no application.
func (n *node) outlineSubject() *subject {
	full := n.full.subject
	isDegradedByFailure := n.overall.Value == arm.HealthDegraded && !full.own.dangling
	return &subject{
		key: n.key, name: full.name, kind: full.kind, owner: full.owner, layer: full.layer, memberOf: unique.Make(filter{}),
		own: health{
			value: n.overall.Value, outline: true,
			broken: !isSummary(full.layer) && (n.overall.Value == arm.HealthFailed || isDegradedByFailure),
		},
	}
}

// outlineView returns the outline of a node with the edges that the caller may see.
func (r rights) outlineView(n *node) *view {
	v := &view{subject: n.outlineSubject(), outlineEdges: r.outlineEdges(n)}
	if n.omitted {
		return v
	}

	d := n.describe(rights{plane: true})
	v.head, v.tail = encode(arm.TopologyNode{
		ID: d.ID, Name: d.Name, Type: d.Type, Layer: d.Layer, Team: d.Team, Application: d.Application, Environment: d.Environment,
		Group: d.Group, Cluster: d.Cluster, Namespace: d.Namespace, Owner: d.Owner,
		Health: n.overall.Value, Outline: true, Edges: v.outlineEdges, Backups: r.outlineBackups(n),
	})
	return v
}

// outlineBackups returns what the outline of a node says about its backups, or nil. The message of a problem may quote a team's log.
func (r rights) outlineBackups(n *node) *arm.BackupStatus {
	if !r.graph || n.record == nil {
		return nil
	}
	full := n.record.backups
	if full == nil && product.OfType(n.record.id.Type()).Title != "" {
		return &arm.BackupStatus{} // That a database has no backups is an answer too.
	}
	if full == nil {
		return nil
	}

	status := &arm.BackupStatus{Scheduled: full.Scheduled, LastBackup: full.LastBackup, LastProof: full.LastProof, HasEarlier: full.HasEarlier}
	if full.HasProblem() {
		status.Problem = arm.BackupProblem{
			Reason: full.Problem.Reason, Message: "its backups have the problem " + full.Problem.Reason, NextStep: "ask its team, which can see why",
		}
	}
	return status
}

// outline returns the names and the team of a resource or a reader, with a health.
func (n *node) outline(h Health) arm.ResourceOutline {
	r := n.described()
	o := arm.ResourceOutline{
		ID: r.id.String(), Name: r.id.Name(), Type: r.id.Type(), Team: n.team,
		Application: r.application.Value(), Environment: r.environment.Value(), Health: h.Value,
	}
	if r.ownerKey != "" {
		o.Cluster, o.Namespace = r.owner.Cluster, r.owner.Namespace
		o.Owner = r.owner.Kind + "/" + r.owner.Name
	}
	return o
}

// outlineEdges returns the edges of an outline, without their names. The other end of a connection sees only those to its own resources,
// because the rest would name the resources of third parties.
func (r rights) outlineEdges(n *node) (edges []arm.TopologyEdge) {
	for _, e := range n.describe(r).Edges {
		to, err := core.ParseID(e.To)
		if err != nil {
			continue
		}
		if !isResource(to) || !isShown(to) || e.Kind == arm.EdgeRecipe {
			continue
		}

		edge := arm.TopologyEdge{To: e.To, Kind: e.Kind}
		isOwnPeer := slices.ContainsFunc(n.peers, to.Equal) && r.mayRead(to)
		if (r.graph || isOwnPeer) && !slices.Contains(edges, edge) {
			edges = append(edges, edge)
		}
	}
	return edges
}

// withoutEdgesFrom returns a graph without the stored edges of the nodes with some ids.
func withoutEdgesFrom(g store.Graph, ids map[string]bool) store.Graph {
	if len(ids) > 0 {
		g.Edges = slices.DeleteFunc(slices.Clone(g.Edges), func(e store.GraphEdge) bool { return ids[g.Nodes[e.From].ID] })
	}
	return g
}

// reduceToOutline leaves of a graph's node what an outline has. Its connections must be those of an outline already.
func reduceToOutline(n *arm.GraphResource, overall Health) {
	*n = arm.GraphResource{
		ID: n.ID, Name: n.Name, Type: n.Type, Team: n.Team, Outline: true, Application: n.Application, Namespace: n.Namespace, Owner: n.Owner,
		Connections: n.Connections, Incomplete: n.Incomplete, OutputResources: []arm.GraphOutput{},
	}
	setHealth(n, Health{Value: overall.Value})
}
