// Package graph builds the graph of an application, an environment or the installation as a pure function of one
// store snapshot, and formats it. The graph contains IDs, types and provisioning states but no properties, so it cannot
// expose a secret. Its health comes from package topology.
package graph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/store"
)

// Directions of a connection.
const (
	Outbound = "Outbound"
	Inbound  = "Inbound"
)

// Each calls yield for every node of the snapshot g except root, so that a large response never has to be held
// in memory. The slices of a node are reused after yield returns.
//
// The output is deterministic. Nodes are ordered by ID, connections by direction, kind, name and ID, and
// outputs as in the inventory. Every edge appears at both of its ends, or only at its source if the target is not
// stored.
//
// If visible is not nil, the nodes that it rejects are omitted. Edges that name them by ID remain at the source,
// whose properties show the ID anyway, and look like those to a resource that does not exist.
func Each(g store.Graph, root core.ID, visible func(id string) bool, yield func(arm.GraphResource) error) error {
	s := newView(g, root, visible)
	return s.each(urlEdges(g, s.omitted, locationOf), yield)
}

// Derived holds the edges that the store does not have, by the ids of their sources. Their targets have the ids that they are stored with,
// and need not be in the graph.
type Derived map[string][]arm.TopologyEdge

// EachWith is [Each] with the given edges in place of those that it would derive from the URLs within the snapshot.
func EachWith(g store.Graph, root core.ID, visible func(id string) bool, derived Derived, yield func(arm.GraphResource) error) error {
	return newView(g, root, visible).each(derived, yield)
}

// view is a stored graph as one viewer sees it.
type view struct {
	nodes []store.Node
	// omitted marks the root, whose index is root, and the hidden nodes.
	omitted           []bool
	root              int32
	edges             []store.GraphEdge
	outbound, inbound edgeIndex
}

func newView(g store.Graph, root core.ID, visible func(id string) bool) view {
	s, rootKey := view{nodes: g.Nodes, omitted: make([]bool, len(g.Nodes)), root: -1, edges: g.Edges}, root.Key()
	for i, n := range g.Nodes {
		if strings.EqualFold(n.ID, rootKey) {
			s.root = int32(i)
		}
		s.omitted[i] = s.root == int32(i) || visible != nil && !visible(n.ID)
	}
	s.outbound, s.inbound = indexEdges(s.edges, len(g.Nodes), true), indexEdges(s.edges, len(g.Nodes), false)
	return s
}

// targetOf returns the id of an edge's target as it was written, and as it is stored if the viewer may know that.
func (s view) targetOf(e store.GraphEdge) (written, stored string) {
	switch {
	case e.To < 0:
		return e.ToID, ""
	case s.omitted[e.To] && e.To != s.root:
		return cmp.Or(e.ToID, s.nodes[e.To].ID), ""
	}
	return e.ToID, s.nodes[e.To].ID
}

// Node returns one node of a graph with its outbound connections, as [Each] yields it. Each edge has a ToID. storedID
// returns the id with which a target was created, or "" if the viewer does not see it.
func Node(n store.Node, edges []store.GraphEdge, derived []arm.TopologyEdge, storedID func(id string) string) (arm.GraphResource, error) {
	node := emptyNode()
	err := reset(&node, n)
	for _, e := range edges {
		addOutbound(&node, n, e, storedID(e.ToID))
	}
	for _, e := range derived {
		node.Connections = append(node.Connections, derivedConnection(e.To, Outbound, e))
	}
	sortConnections(node.Connections)
	return node, err
}

func addOutbound(node *arm.GraphResource, source store.Node, e store.GraphEdge, storedID string) {
	if storedID != "" || !isOutput(source, e) {
		node.Connections = append(node.Connections, connection(cmp.Or(storedID, e.ToID), Outbound, e))
	}
}

// Equal reports whether two nodes are the same.
func Equal(a, b arm.GraphResource) bool {
	return a.ID == b.ID && a.ProvisioningState == b.ProvisioningState && a.Health == b.Health && a.HealthReason == b.HealthReason &&
		a.Incomplete == b.Incomplete && a.Team == b.Team && a.Outline == b.Outline && a.Stopped == b.Stopped &&
		a.Application == b.Application && a.Namespace == b.Namespace && a.Owner == b.Owner &&
		slices.Equal(a.Connections, b.Connections) && slices.Equal(a.OutputResources, b.OutputResources)
}

// inboundOf returns the inbound ends of derived edges, by the ids of their targets.
func (s view) inboundOf(derived Derived) map[string][]arm.GraphConnection {
	inbound := map[string][]arm.GraphConnection{}
	for i, n := range s.nodes {
		for _, e := range derived[n.ID] {
			if !s.omitted[i] {
				inbound[e.To] = append(inbound[e.To], derivedConnection(n.ID, Inbound, e))
			}
		}
	}
	return inbound
}

func (s view) each(derived Derived, yield func(arm.GraphResource) error) error {
	inbound := s.inboundOf(derived)
	node := emptyNode() // Its slices are reused for every node.
	for i, n := range s.nodes {
		if s.omitted[i] {
			continue
		}
		if err := reset(&node, n); err != nil {
			return err
		}
		for _, pos := range s.outbound.edgesOf(i) {
			e, storedID := s.edges[pos], ""
			e.ToID, storedID = s.targetOf(e)
			addOutbound(&node, n, e, storedID)
		}
		for _, pos := range s.inbound.edgesOf(i) {
			if e := s.edges[pos]; !s.omitted[e.From] {
				node.Connections = append(node.Connections, connection(s.nodes[e.From].ID, Inbound, e))
			}
		}
		for _, e := range derived[n.ID] {
			node.Connections = append(node.Connections, derivedConnection(e.To, Outbound, e))
		}
		node.Connections = append(node.Connections, inbound[n.ID]...)
		sortConnections(node.Connections)
		if err := yield(node); err != nil {
			return err
		}
	}
	return nil
}

// emptyNode returns a node whose lists are empty and not null in JSON.
func emptyNode() arm.GraphResource {
	return arm.GraphResource{Connections: []arm.GraphConnection{}, OutputResources: []arm.GraphOutput{}}
}

// reset makes node describe a stored resource, without connections and health.
func reset(node *arm.GraphResource, n store.Node) (err error) {
	node.ID, node.ProvisioningState, node.Connections = n.ID, string(stateOf(n)), node.Connections[:0]
	if node.Name, node.Type, err = NameAndType(n.ID); err != nil {
		return err
	}
	node.OutputResources, err = appendOutputs(node.OutputResources[:0], n.Outputs)
	return err
}

func stateOf(n store.Node) core.State { return cmp.Or(n.State, core.StateSucceeded) }

func connection(id, direction string, e store.GraphEdge) arm.GraphConnection {
	return arm.GraphConnection{ID: id, Direction: direction, Kind: string(e.Kind), Name: e.Name}
}

func derivedConnection(id, direction string, e arm.TopologyEdge) arm.GraphConnection {
	return arm.GraphConnection{ID: id, Direction: direction, Kind: e.Kind, Name: e.Name, FoundIn: e.FoundIn, Shared: e.Shared}
}

func sortConnections(connections []arm.GraphConnection) {
	slices.SortFunc(connections, func(a, b arm.GraphConnection) int {
		return cmp.Or(-cmp.Compare(a.Direction, b.Direction), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
}

// edgeIndex maps nodes to their edges. The edges of node i are list[first[i]:first[i+1]].
type edgeIndex struct{ first, list []int32 }

func (index edgeIndex) edgesOf(node int) []int32 {
	return index.list[index.first[node]:index.first[node+1]]
}

// indexEdges groups edges by their source node if outbound is set, and by their target node otherwise.
func indexEdges(edges []store.GraphEdge, nodes int, outbound bool) edgeIndex {
	node := func(e store.GraphEdge) int32 {
		if outbound {
			return e.From
		}
		return e.To
	}
	index := edgeIndex{first: make([]int32, nodes+1), list: make([]int32, len(edges))}
	for _, e := range edges {
		if n := node(e); n >= 0 {
			index.first[n+1]++
		}
	}
	for i := range nodes {
		index.first[i+1] += index.first[i]
	}
	next := slices.Clone(index.first)
	for i, e := range edges {
		if n := node(e); n >= 0 {
			index.list[next[n]] = int32(i)
			next[n]++
		}
	}
	return index
}

// isOutput reports whether an edge that leads to no node only repeats an output resource of its source.
func isOutput(source store.Node, e store.GraphEdge) bool {
	return e.Kind == core.EdgeReference && slices.ContainsFunc(source.Outputs, func(o string) bool { return strings.EqualFold(o, e.ToID) })
}

// appendOutputs appends the outputs with the given IDs to out.
func appendOutputs(out []arm.GraphOutput, list []string) ([]arm.GraphOutput, error) {
	for _, o := range list {
		name, kind, err := NameAndType(o)
		if err != nil {
			return nil, err
		}
		if armID, ok := armIDOf(o); ok {
			o = armID
		}
		out = append(out, arm.GraphOutput{ID: o, Type: kind, Name: name})
	}
	return out, nil
}

// groupOf returns the resource group in an ID, or "" if it has none.
func groupOf(id string) string {
	parsed, err := core.ParseID(id)
	if err != nil {
		return ""
	}
	return parsed.Group()
}

// armIDOf returns the ARM ID of a stored ID in Azure.
func armIDOf(id string) (string, bool) {
	if !strings.HasPrefix(id, "/planes/azure/") { // This spares most IDs the parser.
		return "", false
	}
	parsed, _ := core.ParseID(id) // The zero ID is not in Azure.
	return azureid.ARMID(parsed)
}

// NameAndType returns the same name and type for a stored ID as [core.ID], or as a template has them if it is in Azure. It does
// not allocate in the common case of an ID that ends in /providers/<namespace>/<type>/<name>.
func NameAndType(id string) (name, kind string, err error) {
	if armID, ok := armIDOf(id); ok {
		kind, name = azureid.Name(armID)
		return name, kind, nil
	}
	const providers = "/providers/"
	// Types and names come in pairs after /planes, so "providers" is the keyword, and not a name, only if an
	// odd number of segments precedes it.
	if scope, rest, ok := strings.Cut(id, providers); ok && strings.Count(scope, "/") >= 3 && strings.Count(scope, "/")%2 == 1 {
		if last := strings.LastIndexByte(rest, '/'); last > 0 && last < len(rest)-1 && strings.Count(rest, "/") == 2 {
			return rest[last+1:], rest[:last], nil
		}
	}
	parsed, err := core.ParseID(id)
	return parsed.Name(), parsed.Type(), err
}

// Filter returns the function that tells [Each] which nodes of root to show to a viewer. mayRead is nil for
// a viewer who may read everything.
func Filter(root core.ID, mayRead func(core.ID) bool) (visible func(id string) bool) {
	installation := root.IsScope() && root.Group() == ""
	if !installation && mayRead == nil {
		return nil
	}
	return func(id string) bool {
		if _, kind, err := NameAndType(id); err != nil || installation && IsAdministrative(kind) {
			return false
		}
		if mayRead == nil {
			return true
		}
		parsed, err := core.ParseID(id)
		return err == nil && mayRead(parsed)
	}
}

// IsAdministrative reports whether a type holds the control plane's own records, such as role assignments and
// deployments, which the graph of the installation omits.
func IsAdministrative(resourceType string) bool {
	t := strings.ToLower(resourceType)
	return strings.HasPrefix(t, "system.") || strings.HasPrefix(t, "microsoft.resources/") || t == "radial.services/retirednames"
}
