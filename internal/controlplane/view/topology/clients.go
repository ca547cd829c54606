package topology

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

const (
	// maxClients limits the clients in one answer, and maxNamesakes the resources whose clients it lists.
	maxClients, maxNamesakes = 2000, 100
	// clientBytes estimates the memory of one client in an answer.
	clientBytes = 1000
)

// Clients returns what depends on the resource with an id or, if that is zero, on those with a name. It follows only the edges that the
// request's caller sees in the topology. The clients of an application are those of its members, outside it.
func (h *Hub) Clients(ctx context.Context, id core.ID, name string) (arm.ClientList, error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return arm.ClientList{}, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return arm.ClientList{}, err
	}
	defer release()
	if err := m.catchUp(ctx, nil); err != nil {
		return arm.ClientList{}, err
	}

	selects := func(candidate core.ID) bool {
		return candidate.Equal(id) || (id.IsZero() && strings.EqualFold(candidate.Name(), name))
	}
	isSubject := func(n *node) bool { return n.record != nil && selects(n.record.id) && r.subjectOf(n) != nil }
	if !slices.ContainsFunc(m.publishedNodes(), isSubject) { // A misspelt name must not wait for all workloads to be read.
		return newClientSearch(r, nil).answer(selects), ctx.Err()
	}

	defer m.findEdges()()
	m.awaitFindings(ctx)
	m.awaitClusters(ctx, m.withMembers(""))

	nodes := m.publishedNodes()
	if err := budget.From(ctx).Need(len(nodes)*trackedBytes + maxClients*clientBytes); err != nil {
		return arm.ClientList{}, err
	}

	return newClientSearch(r, nodes).answer(selects), ctx.Err()
}

// publishedNodes returns all nodes for use without the lock, because a check of rights may read the store.
func (m *model) publishedNodes() []*node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.allNodes()
}

// clientSearch finds clients among the published nodes, for one caller.
type clientSearch struct {
	rights rights
	nodes  []*node
	// users has the workloads and resources with an edge to each key, whether the caller sees them or not.
	users map[string][]*node
	// derived has the derived edges that the caller sees, and incomplete counts the workloads that may lack some.
	derived    map[*node][]arm.TopologyEdge
	incomplete int
	// tracker is nil for a reader of the plane.
	tracker *tracker
	// left is the number of clients that the answer may still get. It is negative if some were omitted.
	left int
}

func newClientSearch(r rights, nodes []*node) *clientSearch {
	s := &clientSearch{rights: r, users: map[string][]*node{}, derived: map[*node][]arm.TopologyEdge{}, left: maxClients}
	if !r.plane {
		s.tracker = r.track(nodes)
	}

	s.nodes = slices.DeleteFunc(nodes, func(n *node) bool { return n.record == nil || n.omitted })
	slices.SortFunc(s.nodes, func(a, b *node) int { return cmp.Compare(a.key, b.key) })
	for _, n := range s.nodes {
		if isSummary(n.record.layer) {
			continue
		}
		d := r.derivedEdges(n, true)
		s.derived[n] = d.edges
		if d.incomplete != "" {
			s.incomplete++
		}
		for _, key := range slices.Concat(n.full.subject.uses, targetsOf(d.edges)) {
			s.users[key] = append(s.users[key], n)
		}
		for _, l := range n.record.links {
			if l.isChild() {
				s.users[l.key] = append(s.users[l.key], n)
			}
		}
	}
	return s
}

func (s *clientSearch) answer(selects func(core.ID) bool) arm.ClientList {
	list := arm.ClientList{Value: []arm.ResourceClients{}, Partial: !s.rights.plane && !s.rights.graph}
	for _, n := range s.nodes {
		if !selects(n.record.id) || !s.sees(n) {
			continue
		}
		if len(list.Value) == maxNamesakes {
			list.Skipped = append(list.Skipped, fmt.Sprintf("the resources of that name after the first %d", maxNamesakes))
			break
		}
		isOutline := s.tracker != nil && s.tracker.subjects[n.key].own.outline
		list.Value = append(list.Value, arm.ResourceClients{ResourceOutline: s.outlineOf(n), Outline: isOutline, Clients: s.clientsOf(n)})
	}

	if s.incomplete > 0 && len(list.Value) > 0 {
		list.Skipped = append(list.Skipped,
			fmt.Sprintf("some addresses of %d of the workloads, so the list of clients may be incomplete (radial graph says why)", s.incomplete))
	}
	if s.left < 0 {
		list.Skipped = append(list.Skipped, fmt.Sprintf("the clients after the first %d", maxClients))
	}
	return list
}

func (s *clientSearch) sees(n *node) bool {
	return s.tracker == nil || s.tracker.subjects[n.key] != nil
}

func (s *clientSearch) outlineOf(n *node) arm.ResourceOutline {
	if s.tracker == nil {
		return n.outline(n.overall)
	}
	return n.outline(s.tracker.healthOf(n.key))
}

// clientsOf searches breadth first, so that each client appears once, with its shortest path.
func (s *clientSearch) clientsOf(subject *node) (clients []arm.Client) {
	queue, reached := []*node{subject}, map[*node]bool{subject: true}
	for _, n := range s.nodes {
		if n.full.subject.memberOf.Value().application == subject.key && s.sees(n) {
			queue, reached[n] = append(queue, n), true
		}
	}

	servers := s.serversOf(subject)
	for _, n := range servers {
		queue, reached[n] = append(queue, n), true
	}

	subjects := len(queue)
	for i := 0; i < len(queue); i++ {
		for _, user := range s.users[queue[i].key] {
			// The other databases of a server are not clients of this one.
			isSibling := slices.Contains(servers, queue[i]) && user.record.describesServer()
			if reached[user] || isSibling || !s.sees(user) {
				continue
			}
			kind, visible := s.edge(user, queue[i])
			if !visible {
				continue
			}
			if s.left--; s.left < 0 {
				return clients
			}

			client := arm.Client{ResourceOutline: s.outlineOf(user), Kind: kind}
			if i >= subjects {
				client.Through = queue[i].record.id.String()
			}
			clients = append(clients, client)
			queue, reached[user] = append(queue, user), true
		}
	}
	return clients
}

// describesServer reports whether a resource is that of a Recipe with values, as for an adopted database.
func (r *record) describesServer() bool { return r.owner.Kind == "Recipe" && r.recipe == nil }

// serversOf returns the workloads behind a Recipe with values. The addresses of its clients lead to those, and not to the Recipe.
func (s *clientSearch) serversOf(n *node) (servers []*node) {
	if !n.record.describesServer() {
		return nil
	}
	for _, key := range targetsOf(s.derived[n]) {
		if i, found := slices.BinarySearchFunc(s.nodes, key, func(n *node, key string) int { return cmp.Compare(n.key, key) }); found {
			servers = append(servers, s.nodes[i])
		}
	}
	return servers
}

// edge returns the kind of the first edge between two nodes that the caller sees.
func (s *clientSearch) edge(from, to *node) (kind string, visible bool) {
	v := s.rights.viewOf(from)
	if v == nil {
		return "", false
	}

	var shown struct{ Edges []arm.TopologyEdge }
	_ = json.Unmarshal([]byte(string(v.head)+"}"), &shown) // The head lacks only its closing brace.
	for _, e := range slices.Concat(shown.Edges, s.derived[from]) {
		if strings.EqualFold(e.To, to.key) {
			return e.Kind, true
		}
	}

	isParent := slices.ContainsFunc(from.record.links, func(l link) bool { return l.key == to.key && l.isChild() })
	return arm.EdgeOutput, isParent && (s.rights.graph || !v.subject.own.outline)
}

// isChild reports whether a link leads to a resource that the recipe of its source has created.
func (l link) isChild() bool {
	return l.output && l.relation == verified && strings.HasPrefix(l.key, "/planes/radius/")
}
