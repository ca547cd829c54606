package topology

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/discovery"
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
// request's caller sees in the topology. The clients of an application are those of its members, outside it. Those of an external
// database include the workloads with its host for which mayInspect returns true.
func (h *Hub) Clients(ctx context.Context, id core.ID, name string, mayInspect Inspector) (arm.ClientList, error) {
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
	finder := m.awaitFindings(ctx)
	m.awaitClusters(ctx, m.keysFor(Question{}))

	nodes := m.publishedNodes()
	if err := budget.From(ctx).Need(len(nodes)*trackedBytes + maxClients*clientBytes); err != nil {
		return arm.ClientList{}, err
	}

	search := newClientSearch(r, nodes)
	search.finder, search.mayInspect = finder, mayInspect
	return search.answer(selects), ctx.Err()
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
	// lacksReaders is true if a reader was left out, because the caller may not see its namespace.
	lacksReaders bool
	// finder and mayInspect serve the search for the clients of external databases.
	finder     *discovery.Finder
	mayInspect Inspector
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

	slices.SortFunc(nodes, func(a, b *node) int { return cmp.Compare(a.key, b.key) })
	for _, n := range nodes {
		if n.reader == nil {
			continue
		}
		for _, key := range n.full.subject.uses {
			s.users[key] = append(s.users[key], n)
		}
	}

	s.nodes = slices.DeleteFunc(nodes, func(n *node) bool { return n.record == nil || n.omitted })
	for _, n := range s.nodes {
		if isSummary(n.record.layer) {
			continue
		}
		d := r.derivedEdges(n, true)
		s.derived[n] = d.edges
		if d.unexamined {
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
		found := arm.ResourceClients{ResourceOutline: s.outlineOf(n), Clients: s.clientsOf(n)}
		if s.tracker != nil && s.tracker.subjects[n.key].own.outline {
			found.Outline, found.Backups = true, s.rights.outlineBackups(n)
		}
		list.Value = append(list.Value, found)
	}

	if s.incomplete > 0 && len(list.Value) > 0 {
		list.Skipped = append(list.Skipped,
			fmt.Sprintf("some addresses of %d of the workloads, so the list of clients may be incomplete (radial graph says why)", s.incomplete))
	}
	if s.lacksReaders && !list.Partial {
		list.Skipped = append(list.Skipped, "the workloads without annotations that read a Recipe's Secret, which only their teams see")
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

// user is a node with an edge that the caller sees.
type user struct {
	node *node
	edge arm.TopologyEdge
}

// clientsOf searches breadth first, so that each client appears once, with its shortest path. The workloads that only have the subject's
// address from shared settings come last, and no path has a shared edge.
func (s *clientSearch) clientsOf(subject *node) (clients []arm.Client) {
	queue := []*node{subject}
	for _, n := range s.nodes {
		if n.full.subject.memberOf.Value().application == subject.key && s.sees(n) {
			queue = append(queue, n)
		}
	}
	servers := slices.Concat(s.serversOf(subject), s.describersOf(subject))
	queue = append(queue, servers...)

	subjects, reached := len(queue), map[*node]bool{}
	for _, n := range queue {
		reached[n] = true
	}
	add := func(u user, through string) {
		if reached[u.node] || u.node.full.subject.isMemberOf(subject.key) {
			return
		}
		if s.left--; s.left >= 0 {
			clients = append(clients, arm.Client{ResourceOutline: s.outlineOf(u.node), Through: through, Kind: u.edge.Kind, Shared: u.edge.Shared})
			queue, reached[u.node] = append(queue, u.node), true
		}
	}

	var direct []user
	for _, n := range queue {
		// The other databases of a server are not clients of this one.
		isSibling := func(u user) bool { return slices.Contains(servers, n) && u.node.described().describesServer() }
		direct = append(direct, slices.DeleteFunc(s.usersOf(n), isSibling)...)
	}
	direct = append(direct, s.hostUsers(subject)...)
	for _, u := range direct {
		if u.edge.Shared.IsZero() {
			add(u, "")
		}
	}

	for i := subjects; i < len(queue) && s.left >= 0; i++ {
		for _, u := range s.usersOf(queue[i]) {
			if u.edge.Shared.IsZero() {
				add(u, queue[i].described().id.String())
			}
		}
	}

	for _, u := range direct {
		add(u, "")
	}
	return clients
}

// usersOf returns the nodes whose edge to a node the caller sees.
func (s *clientSearch) usersOf(to *node) (users []user) {
	for _, from := range s.users[to.key] {
		if from.reader != nil && !s.rights.seesReader(from) {
			s.lacksReaders = true
			continue
		}
		if !s.sees(from) {
			continue
		}
		if e, visible := s.edge(from, to); visible {
			users = append(users, user{from, e})
		}
	}
	return users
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

// edge returns the first edge between two nodes that the caller sees.
func (s *clientSearch) edge(from, to *node) (_ arm.TopologyEdge, visible bool) {
	v := s.rights.viewOf(from)
	if v == nil {
		return arm.TopologyEdge{}, false
	}

	var shown struct{ Edges []arm.TopologyEdge }
	_ = json.Unmarshal([]byte(string(v.head)+"}"), &shown) // The head lacks only its closing brace.
	for _, e := range slices.Concat(shown.Edges, s.derived[from]) {
		if strings.EqualFold(e.To, to.key) {
			return e, true
		}
	}

	isParent := slices.ContainsFunc(from.described().links, func(l link) bool { return l.key == to.key && l.isChild() })
	return arm.TopologyEdge{Kind: arm.EdgeOutput}, isParent && (s.rights.graph || !v.subject.own.outline)
}

// isChild reports whether a link leads to a resource that the recipe of its source has created.
func (l link) isChild() bool {
	return l.output && l.relation == verified && strings.HasPrefix(l.key, "/planes/radius/")
}
