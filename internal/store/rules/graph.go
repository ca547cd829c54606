package rules

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// GraphBuilder builds a [store.Graph] from rows. A node must be added before its edges and outputs. The builder
// uses little memory per node, because graphs can be very large. In particular, it stores no keys.
type GraphBuilder struct {
	g store.Graph
	// index maps the hash of a key to its node. If a hash is taken, the next free number replaces it. indexOf fills
	// the map lazily.
	index     map[uint64]int32
	interned  map[string]string
	keyBuffer []byte // keyBuffer is reused so that lookups do not allocate.
	// bytes estimates the memory of the graph, and allowed is how much was requested from the budget. err is set if the budget refused.
	workBudget     *budget.Budget
	bytes, allowed int
	err            error
}

var keySeed = maphash.MakeSeed()

// NewGraphBuilder returns an empty builder without a budget.
func NewGraphBuilder() *GraphBuilder {
	return &GraphBuilder{interned: map[string]string{}, allowed: graphUnit}
}

// These estimate the bytes of the parts of a graph without their strings. The budget is asked once for every graphUnit bytes.
const (
	nodeBytes   = 176
	edgeBytes   = 96
	outputBytes = 32
	graphUnit   = 256 << 10
)

// BuildGraph returns the graph that read adds to a builder, and charges it to the budget of ctx. read stops at [GraphBuilder.Err]. Because
// read holds a connection of the store, a request that must wait for memory waits after read has returned, and then calls it again.
func BuildGraph(ctx context.Context, read func(*GraphBuilder) error) (store.Graph, error) {
	for workBudget := budget.From(ctx); ; {
		gb := NewGraphBuilder()
		gb.workBudget = workBudget
		err := read(gb)
		if errors.Is(gb.err, budget.ErrMustWait) {
			if err = workBudget.Need(gb.allowed); err == nil {
				continue
			}
		} else if err = cmp.Or(gb.err, err); err == nil {
			err = workBudget.Charge(gb.bytes)
		}
		if err != nil {
			return store.Graph{}, err
		}
		return gb.Graph(), nil
	}
}

// Err returns an error once the graph has outgrown its budget.
func (gb *GraphBuilder) Err() error { return gb.err }

func (gb *GraphBuilder) count(bytes int) {
	if gb.bytes += bytes; gb.bytes > gb.allowed && gb.err == nil {
		gb.allowed = gb.bytes + graphUnit
		gb.err = gb.workBudget.TryNeed(gb.allowed)
	}
}

// CountEdge counts an edge that the caller holds until all nodes are added.
func (gb *GraphBuilder) CountEdge(toID, name string) { gb.count(edgeBytes + len(toID) + len(name)) }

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
func (gb *GraphBuilder) Len() int { return len(gb.g.Nodes) }

// AddNode adds a resource unless it is present, and returns its index. It detects only duplicates of nodes that
// were added before the most recent edge, so nodes that are added consecutively must be distinct.
func (gb *GraphBuilder) AddNode(n store.Node) (index int32, added bool) {
	if len(gb.index) > 0 {
		if found, _ := gb.find(n.ID); found >= 0 {
			return found, false
		}
	}
	n.State = core.State(gb.intern(string(n.State)))
	n.Namespace = core.Namespace{Cluster: gb.intern(n.Namespace.Cluster), Name: gb.intern(n.Namespace.Name)}
	n.Application = gb.intern(n.Application)
	gb.g.Nodes = append(gb.g.Nodes, n)
	gb.count(nodeBytes + len(n.ID) + len(n.Properties))
	return int32(gb.Len() - 1), true
}

// AddEdge adds an outgoing edge to the node with the index from.
func (gb *GraphBuilder) AddEdge(from int32, toID, kind, name string) {
	if gb.g.Edges == nil {
		gb.g.Edges = make([]store.GraphEdge, 0, gb.Len())
	}
	e := store.GraphEdge{From: from, ToID: toID, Kind: core.EdgeKind(gb.intern(kind)), Name: gb.intern(name)}
	gb.resolve(&e)
	gb.g.Edges = append(gb.g.Edges, e)
	gb.CountEdge(e.ToID, name)
}

// resolve sets the target of an edge from its ToID, and clears ToID if it is exactly the ID of the target.
func (gb *GraphBuilder) resolve(e *store.GraphEdge) {
	if e.To = gb.indexOf(e.ToID); e.To >= 0 && gb.g.Nodes[e.To].ID == e.ToID {
		e.ToID = ""
	}
}

// AddOutput appends an output to a node. Outputs must be added in their planned order.
func (gb *GraphBuilder) AddOutput(node int32, id string) {
	n := &gb.g.Nodes[node]
	n.Outputs = append(n.Outputs, id)
	gb.count(outputBytes + len(id))
}

// indexOf returns the index of the node with the given id, or -1.
func (gb *GraphBuilder) indexOf(id string) int32 {
	if gb.index == nil {
		gb.index = make(map[uint64]int32, gb.Len()) // Preallocating halves the time.
	}
	for i := len(gb.index); i < gb.Len(); i++ {
		_, free := gb.find(gb.g.Nodes[i].ID)
		gb.index[free] = int32(i)
	}
	found, _ := gb.find(id)
	return found
}

// find returns the node with an id, or -1, and the key in gb.index under which that node is or would be stored.
func (gb *GraphBuilder) find(id string) (node int32, number uint64) {
	for number = gb.hash(id); ; number++ {
		node, taken := gb.index[number]
		if !taken {
			return -1, number
		}
		if compareKeys(gb.g.Nodes[node].ID, id) == 0 {
			return node, number
		}
	}
}

// hash returns the hash of an id's key.
func (gb *GraphBuilder) hash(id string) uint64 {
	key := append(gb.keyBuffer[:0], id...)
	gb.keyBuffer = key
	for i, c := range key {
		if c >= utf8.RuneSelf {
			return maphash.String(keySeed, strings.ToLower(id))
		}
		key[i] = lower(c)
	}
	return maphash.Bytes(keySeed, key)
}

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// compareKeys compares the keys of two ids. It allocates only if they differ in characters that are not ASCII.
func compareKeys(a, b string) int {
	const chunk = 8 // Ids have long common prefixes.
	i, n := 0, min(len(a), len(b))
	for i+chunk <= n && a[i:i+chunk] == b[i:i+chunk] {
		i += chunk
	}
	for ; i < n; i++ {
		switch x, y := lower(a[i]), lower(b[i]); {
		case x == y:
		case x >= utf8.RuneSelf || y >= utf8.RuneSelf:
			return strings.Compare(strings.ToLower(a), strings.ToLower(b))
		default:
			return cmp.Compare(x, y)
		}
	}
	return cmp.Compare(len(a), len(b))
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
			gb.resolve(e)
		}
	}
	gb.index = nil
	if !slices.IsSortedFunc(gb.g.Nodes, func(a, b store.Node) int { return compareKeys(a.ID, b.ID) }) {
		gb.sortNodes()
	}
	target := func(e store.GraphEdge) string {
		if e.To >= 0 {
			return gb.g.Nodes[e.To].ID
		}
		return e.ToID
	}
	compareEdges := func(a, b store.GraphEdge) int {
		if a.From != b.From {
			return cmp.Compare(a.From, b.From)
		}
		return cmp.Or(compareKeys(target(a), target(b)), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	}
	if !slices.IsSortedFunc(gb.g.Edges, compareEdges) {
		slices.SortFunc(gb.g.Edges, compareEdges)
	}
	if gb.g.Edges == nil {
		gb.g.Edges = []store.GraphEdge{}
	}
	return gb.g
}

// sortNodes sorts the nodes by key, in place, and updates the indexes in the edges.
func (gb *GraphBuilder) sortNodes() {
	nodes := gb.g.Nodes
	order := make([]int32, len(nodes)) // order maps new indexes to old ones, and index old ones to new ones.
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, func(a, b int32) int { return compareKeys(nodes[a].ID, nodes[b].ID) })
	index := make([]int32, len(order))
	for i, old := range order {
		index[old] = int32(i)
	}
	for i := range gb.g.Edges {
		e := &gb.g.Edges[i]
		e.From = index[e.From]
		if e.To >= 0 {
			e.To = index[e.To]
		}
	}
	for i := range int32(len(nodes)) {
		for to := index[i]; to != i; to = index[i] { // Each swap moves one node to its place.
			nodes[i], nodes[to] = nodes[to], nodes[i]
			index[i], index[to] = index[to], to
		}
	}
}
