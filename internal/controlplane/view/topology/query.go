package topology

import (
	"context"
	"slices"
	"strings"
	"unique"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Health returns the health of resources, applications or environments for the request's caller, in their order. Each
// needs the id and the provisioning state that were read from the store, and the result is at least as new as that
// read. It waits a few seconds for the clusters that the server has only begun to watch.
//
// A resource that the topology lacks, or that the caller may not see, gets the health of the given state.
func (h *Hub) Health(ctx context.Context, resources ...store.Node) ([]Health, error) {
	healths, _, err := h.assess(ctx, resources, false)
	return healths, err
}

// assess returns the result of [Hub.Health], and the nodes of the resources, which are nil where the topology has none. With
// found, the nodes have their findings.
func (h *Hub) assess(ctx context.Context, resources []store.Node, found bool) ([]Health, []*node, error) {
	r, err := rightsOf(ctx)
	if err != nil || len(resources) == 0 {
		return nil, nil, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	if err := m.catchUp(ctx, resources); err != nil {
		return nil, nil, err
	}
	keys := make([]string, len(resources))
	for i, n := range resources {
		keys[i] = strings.ToLower(n.ID)
	}
	if found && len(m.adoptedAt(keys)) > 0 {
		defer m.findEdges()()
		m.awaitFindings(ctx)
	}
	if len(keys) == 1 {
		m.awaitClusters(ctx, m.withMembers(keys[0]))
	} else {
		m.awaitClusters(ctx, keys)
	}
	healths := m.healthOf(r, keys)
	for i, n := range resources {
		if stored := stateHealth(n.State); healths[i] == (Health{}) {
			healths[i] = Health{stored.value, stored.reason}
		}
	}
	return healths, m.nodesAt(keys), ctx.Err()
}

// nodesAt returns the nodes with the given keys, which are nil where there is none.
func (m *model) nodesAt(keys []string) []*node {
	m.mu.Lock()
	defer m.mu.Unlock()
	nodes := make([]*node, len(keys))
	for i, key := range keys {
		nodes[i] = m.nodes[key]
	}
	return nodes
}

// healthOf returns the overall health of nodes, which is zero for those that the caller does not see.
func (m *model) healthOf(r rights, keys []string) []Health {
	m.mu.Lock()
	t := m.tracker
	if r.plane {
		defer m.mu.Unlock()
	} else {
		nodes := m.nodesAround(keys)
		m.mu.Unlock() // A check of rights may read the store.
		t = r.track(nodes)
	}
	healths := make([]Health, len(keys))
	for i, key := range keys {
		if t.subjects[key] != nil {
			healths[i] = t.healthOf(key)
		}
	}
	return healths
}

// Graph reads the graph of root, and returns the function that yields the nodes that the request's caller may read,
// with their health. The nodes are as described for [graph.Each]. found adds the found edges, the readers and the edges
// through Secrets, the teams and the outlines.
func (h *Hub) Graph(ctx context.Context, root core.ID, found bool) (each func(yield func(arm.GraphResource) error) error, err error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, err
	}
	g, err := h.o.Store.Graph(ctx, root)
	if err != nil {
		return nil, err
	}
	hidden, filter := map[string]bool{}, graph.Filter(root, r.mayRead)
	for _, n := range g.Nodes {
		if filter != nil && !filter(n.ID) {
			hidden[n.ID] = true
		}
	}
	if len(g.Nodes) > h.o.MaxNodes {
		return storedGraph(g, root, hidden, found)
	}

	assessed := slices.DeleteFunc(slices.Clone(g.Nodes), func(n store.Node) bool { return hidden[n.ID] && !found })
	healths, nodes, err := h.assess(ctx, assessed, found)
	if err != nil {
		return nil, err
	}

	if found {
		readers, readerHealths, err := h.readers(ctx, nil, graphFilter(root), true)
		if err != nil {
			return nil, err
		}
		nodes, healths = append(nodes, readers...), append(healths, readerHealths...)
		for _, n := range readers {
			stored := store.Node{ID: n.reader.id.String()}
			g.Nodes, assessed = append(g.Nodes, stored), append(assessed, stored)
		}
	}

	return r.drawGraph(g, root, found, hidden, assessment{assessed, nodes, healths}), nil
}

// assessment has the node of the model, which may be nil, and the health for some nodes of a stored graph.
type assessment struct {
	stored  []store.Node
	nodes   []*node
	healths []Health
}

// drawGraph returns the function that yields the nodes of a stored graph, with what the model knows about them.
func (r rights) drawGraph(
	g store.Graph, root core.ID, found bool, hidden map[string]bool, a assessment,
) func(yield func(arm.GraphResource) error) error {
	nodes := a.nodes
	position, edges := make(map[string]int, len(nodes)), graph.Derived{}
	incomplete, outlined := map[string]string{}, map[string]bool{}
	for i, n := range nodes {
		id := a.stored[i].ID
		position[id] = i
		if hidden[id] && r.seesOutline(n) {
			hidden[id], outlined[id] = false, true
			edges[id] = r.outlineEdges(n)
		}
		if n == nil || hidden[id] {
			continue
		}
		if found && !outlined[id] {
			edges[id] = slices.Clone(n.reads)
		}
		if d := r.derivedEdges(n, found); len(d.edges) > 0 || d.incomplete != "" {
			edges[id], incomplete[id] = append(edges[id], d.edges...), d.incomplete
		}
	}

	g = withoutEdgesFrom(g, outlined)
	return func(yield func(arm.GraphResource) error) error {
		return graph.EachWith(g, root, func(id string) bool { return !hidden[id] }, edges, func(n arm.GraphResource) error {
			i := position[n.ID]
			setHealth(&n, a.healths[i])
			n.Incomplete = incomplete[n.ID]
			if nodes[i] != nil {
				nodes[i].complete(&n, found)
			}
			if outlined[n.ID] {
				reduceToOutline(&n, nodes[i].overall)
			}
			return yield(n)
		})
	}
}

// complete gives a graph's node the roles of its grants, and with found what else the store does not know.
func (n *node) complete(in *arm.GraphResource, found bool) {
	n.record.setRoles(in)
	if !found {
		return
	}

	if n.reader != nil {
		in.ProvisioningState = ""
	}
	o := n.outline(Health{})
	in.Team, in.Application = o.Team, o.Application
	in.Namespace, in.Owner = o.Namespace, o.Owner
	in.Technology, in.Stopped = n.technology, n.full.subject.own.stopped
}

// setHealth sets the health of a graph's node. The released form of a graph has another word for Ready.
func setHealth(n *arm.GraphResource, h Health) {
	if n.Health, n.HealthReason = h.Value, h.Reason; h.Value == arm.HealthReady {
		n.Health = arm.HealthProvisioned
	}
}

// storedGraph is [Hub.Graph] for a graph that is too large for the model.
func storedGraph(g store.Graph, root core.ID, hidden map[string]bool, found bool) (func(func(arm.GraphResource) error) error, error) {
	t, err := trackStored(g, root, hidden)
	return func(yield func(arm.GraphResource) error) error {
		return graph.Each(g, root, func(id string) bool { return !hidden[id] }, func(n arm.GraphResource) error {
			setHealth(&n, t.healthOf(n.ID))
			if found && graph.IsContainer(n.Type) {
				n.Incomplete = "The graph is too large for discovered dependencies."
			}
			return yield(n)
		})
	}, err
}

// trackStored applies the rules of health to the provisioning states of a graph that is too large for the model. The
// keys of the tracker are the ids of the nodes. To save memory, it gets only the nodes that may not be ready.
func trackStored(g store.Graph, root core.ID, hidden map[string]bool) (*tracker, error) {
	needs := map[string][]string{}
	for _, e := range g.Edges {
		source, target := g.Nodes[e.From], e.ToID
		if e.To >= 0 && !hidden[g.Nodes[e.To].ID] {
			continue
		} else if target == "" {
			target = g.Nodes[e.To].ID
		}
		if id, err := core.ParseID(target); err == nil && isNeeded(id, e.Kind, source.Outputs) {
			needs[source.ID] = append(needs[source.ID], target)
		}
	}
	anyFailed := slices.ContainsFunc(g.Nodes, func(n store.Node) bool { return stateHealth(n.State).value == arm.HealthFailed })
	matters := func(id string, state core.State) bool { return anyFailed || isBusy(state) || needs[id] != nil }
	visible := make(map[string]bool)
	for _, n := range g.Nodes {
		if !hidden[n.ID] && matters(n.ID, n.State) {
			visible[n.ID] = true
		}
	}
	t, memberOfNothing := newTracker(), unique.Make(filter{})
	if len(visible) == 0 {
		return t, nil
	}
	isVisible := func(id string) bool { return visible[id] }
	err := graph.EachWith(g, root, isVisible, graph.EdgesInGroups(g, isVisible), func(n arm.GraphResource) error {
		s := &subject{
			key: n.ID, name: n.Name, kind: n.Type, own: stateHealth(core.State(n.ProvisioningState)), needs: needs[n.ID], memberOf: memberOfNothing,
		}
		for _, c := range n.Connections {
			if c.Direction == graph.Outbound {
				s.uses = append(s.uses, c.ID)
			}
		}
		t.set(n.ID, s)
		return nil
	})
	t.settle()
	return t, err
}
