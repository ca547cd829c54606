package rules

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// GraphBuilder builds a [store.Graph] from rows. A node must be added before its edges and outputs. The builder
// uses little memory per node, because graphs can be very large.
type GraphBuilder struct {
	g          store.Graph
	keys       []string         // keys holds the key of each node.
	indexByKey map[string]int32 // indexByKey is filled lazily by indexOf.
	interned   map[string]string
	keyBuffer  []byte // keyBuffer is reused so that lookups do not allocate.
}

// NewGraphBuilder returns an empty builder.
func NewGraphBuilder() *GraphBuilder { return &GraphBuilder{interned: map[string]string{}} }

// intern returns a shared copy of s.
func (gb *GraphBuilder) intern(s string) string {
	w, ok := gb.interned[s]
	if !ok {
		w = strings.Clone(s)
		gb.interned[w] = w
	}
	return w
}

// Len returns the number of nodes.
func (gb *GraphBuilder) Len() int { return len(gb.keys) }

// AddNode adds a resource unless it is present, and returns its index. It detects only duplicates of nodes that
// were added before the most recent edge, so nodes that are added consecutively must be distinct.
func (gb *GraphBuilder) AddNode(key, id, state string, properties json.RawMessage) (index int32, added bool) {
	if found, ok := gb.indexByKey[key]; ok {
		return found, false
	}
	index = int32(len(gb.keys))
	gb.keys = append(gb.keys, key)
	gb.g.Nodes = append(gb.g.Nodes, store.Node{ID: id, State: core.State(gb.intern(state)), Properties: properties})
	return index, true
}

// AddEdge adds an outgoing edge to the node with the index from.
func (gb *GraphBuilder) AddEdge(from int32, toID, kind, name string) {
	e := store.GraphEdge{From: from, To: gb.indexOf(toID), Kind: core.EdgeKind(gb.intern(kind)), Name: gb.intern(name)}
	if e.To < 0 {
		e.ToID = toID
	}
	gb.g.Edges = append(gb.g.Edges, e)
}

// AddOutput appends an output to a node. Outputs must be added in their planned order.
func (gb *GraphBuilder) AddOutput(node int32, id string) {
	n := &gb.g.Nodes[node]
	n.Outputs = append(n.Outputs, id)
}

// indexOf returns the index of the node with the given id, or -1.
func (gb *GraphBuilder) indexOf(id string) int32 {
	if gb.indexByKey == nil {
		gb.indexByKey = make(map[string]int32, len(gb.keys)) // Preallocating halves the time.
	}
	for i := len(gb.indexByKey); i < len(gb.keys); i++ {
		gb.indexByKey[gb.keys[i]] = int32(i)
	}
	gb.keyBuffer = gb.keyBuffer[:0]
	for i := range len(id) {
		c := id[i]
		if c >= utf8.RuneSelf {
			gb.keyBuffer = append(gb.keyBuffer[:0], strings.ToLower(id)...)
			break
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		gb.keyBuffer = append(gb.keyBuffer, c)
	}
	if found, ok := gb.indexByKey[string(gb.keyBuffer)]; ok {
		return found
	}
	return -1
}

// MissingTargets returns the sorted keys of the edge targets that are not nodes yet.
func (gb *GraphBuilder) MissingTargets() []string {
	var keys []string
	for _, e := range gb.g.Edges {
		if e.To < 0 {
			keys = append(keys, strings.ToLower(e.ToID))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Graph sorts and returns the graph. The builder must not be used afterwards.
func (gb *GraphBuilder) Graph() store.Graph {
	for i := range gb.g.Edges {
		if e := &gb.g.Edges[i]; e.To < 0 {
			if found := gb.indexOf(e.ToID); found >= 0 {
				e.To, e.ToID = found, ""
			}
		}
	}
	if !slices.IsSorted(gb.keys) {
		gb.sortNodes()
	}
	targetKey := func(e store.GraphEdge) string {
		if e.To >= 0 {
			return gb.keys[e.To]
		}
		return strings.ToLower(e.ToID)
	}
	compareEdges := func(a, b store.GraphEdge) int {
		if a.From != b.From {
			return cmp.Compare(a.From, b.From)
		}
		return cmp.Or(cmp.Compare(targetKey(a), targetKey(b)), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	}
	if !slices.IsSortedFunc(gb.g.Edges, compareEdges) {
		slices.SortFunc(gb.g.Edges, compareEdges)
	}
	if gb.g.Edges == nil {
		gb.g.Edges = []store.GraphEdge{}
	}
	return gb.g
}

// sortNodes sorts the nodes by key and updates the indexes in the edges.
func (gb *GraphBuilder) sortNodes() {
	order := make([]int32, len(gb.keys)) // order maps new indexes to old ones.
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, func(a, b int32) int { return cmp.Compare(gb.keys[a], gb.keys[b]) })
	nodes, keys, index := make([]store.Node, len(order)), make([]string, len(order)), make([]int32, len(order))
	for i, old := range order {
		nodes[i], keys[i], index[old] = gb.g.Nodes[old], gb.keys[old], int32(i)
	}
	gb.g.Nodes, gb.keys = nodes, keys
	for i := range gb.g.Edges {
		e := &gb.g.Edges[i]
		e.From = index[e.From]
		if e.To >= 0 {
			e.To = index[e.To]
		}
	}
}
