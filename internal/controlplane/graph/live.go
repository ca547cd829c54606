package graph

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Live is the graph of one viewer, kept up to date by reading only the resources that have changed. Its nodes always
// equal those of [EachWithHealth] without their inbound connections. Leaving those out keeps a change small when it
// concerns a resource that thousands use. A Live is not safe for concurrent use.
type Live struct {
	root  core.ID
	reach Reach[liveNode]
	// containers and callers index the shown nodes by their own host name and by those in their URLs. See [hostKey].
	containers, callers map[string][]*vertex
	// stale holds the vertices that must be drawn again.
	stale vertexSet
}

type (
	vertex    = Vertex[liveNode]
	vertexSet map[*vertex]struct{}
)

// liveNode is what a [Live] knows about a key.
type liveNode struct {
	// stored has no ID if there is no such resource. Its properties are replaced by urls.
	stored store.Node
	// edges correspond to the targets of the vertex, and always have a ToID.
	edges []store.GraphEdge
	urls  []URLConnection
	shown bool
	// drawn is the node that the viewer has, or nil. uses are the shown targets of its connections.
	drawn    *arm.GraphResource
	uses     []*vertex
	distance int
}

// NewLive returns an empty graph of root.
func NewLive(root core.ID) *Live {
	return &Live{root: root, containers: map[string][]*vertex{}, callers: map[string][]*vertex{}, stale: vertexSet{}}
}

// Size returns the number of resources and other targets that the graph holds, including hidden ones.
func (l *Live) Size() int { return l.reach.Len() }

// Load fills an empty graph with a snapshot of all of it. visible is as for [Each].
func (l *Live) Load(g store.Graph, visible func(id string) bool) { l.Update(nil, g, visible) }

// Update replaces the resources with the given keys by those in g, and deletes those that g lacks. It returns the keys
// that edges have brought into the graph. The caller must read and pass these as well before it calls [Live.Changes].
func (l *Live) Update(keys []string, g store.Graph, visible func(id string) bool) (reached []string) {
	read, nodeKeys := make(map[string]int, len(g.Nodes)), make([]string, len(g.Nodes))
	for i, n := range g.Nodes {
		nodeKeys[i] = strings.ToLower(n.ID)
		read[nodeKeys[i]] = i
	}
	for _, key := range keys {
		if _, exists := read[key]; !exists {
			if v, _ := l.reach.Set(key, false, nil); v != nil {
				l.replace(v, store.Node{}, nil, false)
			}
		}
	}
	outbound, rootKey := indexEdges(g.Edges, len(g.Nodes), true), l.root.Key()
	done := make([]bool, len(g.Nodes))
	for queue := slices.Clone(nodeKeys); len(queue) > 0; queue = queue[1:] {
		i, exists := read[queue[0]]
		if !exists {
			reached = append(reached, queue[0])
		}
		if !exists || done[i] {
			continue
		}
		n := g.Nodes[i]
		var edges []store.GraphEdge
		var targets []string
		for _, pos := range outbound.edgesOf(i) {
			e := g.Edges[pos]
			if e.To >= 0 {
				e.ToID, targets = cmp.Or(e.ToID, g.Nodes[e.To].ID), append(targets, nodeKeys[e.To])
			} else {
				targets = append(targets, strings.ToLower(e.ToID))
			}
			edges = append(edges, e)
		}
		if v, next := l.reach.Set(nodeKeys[i], !n.Outside, targets); v != nil {
			l.replace(v, n, edges, v.Key != rootKey && (visible == nil || visible(n.ID)))
			done[i], queue = true, append(queue, next...)
		}
	}
	return reached
}

// replace stores a resource in its vertex, and marks the nodes that may look different because of it.
func (l *Live) replace(v *vertex, stored store.Node, edges []store.GraphEdge, shown bool) {
	n := &v.Value
	identityChanged := n.stored.ID != stored.ID || n.shown != shown
	l.indexURLs(v, false)
	if identityChanged {
		l.indexContainer(v, false)
	}
	n.urls, stored.Properties = URLConnections(stored.Properties), nil
	n.stored, n.edges, n.shown = stored, edges, shown
	l.indexURLs(v, true)
	l.stale.add(v)
	if identityChanged {
		l.indexContainer(v, true)
		l.stale.add(v.users...)
	}
}

func (s vertexSet) add(vertices ...*vertex) {
	for _, v := range vertices {
		s[v] = struct{}{}
	}
}

func (l *Live) indexURLs(v *vertex, present bool) {
	if n := &v.Value; n.shown {
		for _, c := range n.urls {
			setEntry(l.callers, hostKey(n.stored.ID, c.Host, l.root.IsScope()), v, present)
		}
	}
}

func (l *Live) indexContainer(v *vertex, present bool) {
	if host := l.hostOf(v); host != "" {
		setEntry(l.containers, host, v, present)
		l.stale.add(l.callers[host]...)
	}
}

// hostOf returns the host name of a shown container, and "" for any other vertex.
func (l *Live) hostOf(v *vertex) string {
	if !v.Value.shown {
		return ""
	}
	name, kind, err := nameAndType(v.Value.stored.ID)
	if err != nil || !IsContainer(kind) {
		return ""
	}
	return hostKey(v.Value.stored.ID, name, l.root.IsScope())
}

func setEntry(index map[string][]*vertex, key string, v *vertex, present bool) {
	if present {
		index[key] = append(index[key], v)
	} else if index[key] = without(index[key], v); len(index[key]) == 0 {
		delete(index, key)
	}
}

// Changes returns the nodes that are new or have changed since the last call, and the ids of those that have gone.
// Both are ordered by key.
func (l *Live) Changes() (changed []arm.GraphResource, removed []string, err error) {
	for _, v := range l.reach.Prune() {
		l.replace(v, store.Node{}, nil, false)
	}
	before := map[*vertex]*arm.GraphResource{}
	for v := range l.stale {
		before[v] = v.Value.drawn
		if err := l.draw(v); err != nil {
			return nil, nil, err
		}
	}
	l.stale = vertexSet{}
	for v := range l.updateDistances(before) {
		if _, redrawn := before[v]; !redrawn {
			before[v], v.Value.drawn = v.Value.drawn, new(*v.Value.drawn)
		}
	}
	rule := newHealthRule(l.root, func(id string) (bool, int) {
		v := l.reach.Get(strings.ToLower(id))
		return v.Value.shown, v.Value.distance
	})
	for _, v := range slices.SortedFunc(maps.Keys(before), func(a, b *vertex) int { return strings.Compare(a.Key, b.Key) }) {
		switch old, drawn := before[v], v.Value.drawn; {
		case drawn != nil:
			if rule.apply(drawn); old == nil || !equal(*old, *drawn) {
				changed = append(changed, *drawn)
			}
		case old != nil:
			removed = append(removed, old.ID)
		}
	}
	return changed, removed, nil
}

func equal(a, b arm.GraphResource) bool {
	return a.ID == b.ID && a.ProvisioningState == b.ProvisioningState && a.Health == b.Health && a.HealthReason == b.HealthReason &&
		slices.Equal(a.Connections, b.Connections) && slices.Equal(a.OutputResources, b.OutputResources)
}

// draw replaces the node of a vertex by a new one without health.
func (l *Live) draw(v *vertex) error {
	n := &v.Value
	if n.drawn, n.uses = nil, nil; !n.shown {
		return nil
	}
	node := emptyNode()
	if err := reset(&node, n.stored); err != nil {
		return err
	}
	for _, c := range n.urls {
		hosts := l.containers[hostKey(n.stored.ID, c.Host, l.root.IsScope())]
		if len(hosts) != 1 || hosts[0] == v {
			continue
		}
		found := connection(hosts[0].Value.stored.ID, Outbound, store.GraphEdge{Kind: core.EdgeConnection, Name: c.Name})
		if !slices.Contains(node.Connections, found) {
			node.Connections, n.uses = append(node.Connections, found), append(n.uses, hosts[0])
		}
	}
	for i, e := range n.edges {
		target := v.targets[i]
		if id := target.Value.stored.ID; id != "" || !isOutput(n.stored, e) {
			node.Connections = append(node.Connections, connection(cmp.Or(id, e.ToID), Outbound, e))
		}
		if target.Value.shown {
			n.uses = append(n.uses, target)
		}
	}
	sortConnections(node.Connections)
	n.drawn = &node
	return nil
}

// updateDistances corrects the distances after some vertices were drawn again. before holds their previous nodes. It
// returns the shown vertices whose health may have changed.
func (l *Live) updateDistances(before map[*vertex]*arm.GraphResource) vertexSet {
	// First forget each distance that may have depended on a changed vertex. Otherwise the vertices of a cycle would keep
	// deriving outdated distances from one another.
	var queue []*vertex
	for v, old := range before {
		if drawn := v.Value.drawn; old == nil || drawn == nil || old.ProvisioningState != drawn.ProvisioningState ||
			!slices.Equal(old.Connections, drawn.Connections) {
			queue = append(queue, v)
		}
	}
	for i := 0; i < len(queue); i++ {
		n := &queue[i].Value
		if n.distance == distanceNone || n.distance == distanceFailed && n.nearestFailure() == distanceFailed {
			continue
		}
		for _, user := range l.usersOf(queue[i]) {
			if user.Value.distance == n.distance+1 {
				queue = append(queue, user)
			}
		}
		n.distance = distanceNone
	}
	// Then spread the distances from the vertices that still have one.
	touched := vertexSet{}
	for ; len(queue) > 0; queue = queue[1:] {
		v := queue[0]
		if v.Value.drawn == nil {
			continue
		}
		touched.add(v)
		if distance := v.Value.nearestFailure(); distance != v.Value.distance {
			v.Value.distance, queue = distance, append(queue, l.usersOf(v)...)
		}
	}
	return touched
}

// nearestFailure returns the distance that follows from a node's state and the distances of those that it uses.
func (n *liveNode) nearestFailure() int {
	nearest := distanceNone
	switch state := stateOf(n.stored); {
	case !n.shown:
	case hasFailed(state):
		return distanceFailed
	case state == core.StateSucceeded:
		for _, used := range n.uses {
			if d := used.Value.distance; d != distanceNone && isNearer(d+1, nearest) {
				nearest = d + 1
			}
		}
	}
	return nearest
}

// usersOf returns at least the vertices that use v.
func (l *Live) usersOf(v *vertex) []*vertex { return slices.Concat(v.users, l.callers[l.hostOf(v)]) }
