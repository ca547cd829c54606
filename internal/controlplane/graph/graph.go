// Package graph builds the graph of an application, an environment or the installation as a pure function of one
// store snapshot, derives its health and formats it. The graph contains IDs, types and states but no properties,
// so it cannot expose a secret.
package graph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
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
// outputs in plan order. Every edge appears at both of its ends, or only at its source if the target is not
// stored.
//
// If visible is not nil, the nodes that it rejects are omitted. Edges that name them by ID remain at the source,
// whose properties show the ID anyway.
func Each(g store.Graph, root core.ID, visible func(id string) bool, yield func(arm.GraphResource) error) error {
	omitted, rootKey := make([]bool, len(g.Nodes)), root.Key()
	for i, n := range g.Nodes {
		omitted[i] = strings.EqualFold(n.ID, rootKey) || visible != nil && !visible(n.ID)
	}
	edges := append(hostEdges(g, omitted, root.IsScope()), g.Edges...)
	outbound, inbound := indexEdges(edges, len(g.Nodes), true), indexEdges(edges, len(g.Nodes), false)
	connections, outputBuf := []arm.GraphConnection{}, []arm.GraphOutput{} // These buffers are reused for every node.
	for i, n := range g.Nodes {
		if omitted[i] {
			continue
		}
		name, kind, err := nameAndType(n.ID)
		if err != nil {
			return err
		}
		state := cmp.Or(n.State, core.StateSucceeded)
		node := arm.GraphResource{ID: n.ID, Name: name, Type: kind, ProvisioningState: string(state), Connections: connections[:0]}
		if outputBuf, err = appendOutputs(outputBuf[:0], n.Outputs); err != nil {
			return err
		}
		node.OutputResources = outputBuf
		for _, pos := range outbound.edgesOf(i) {
			e := edges[pos]
			target := e.ToID
			if e.To >= 0 {
				target = g.Nodes[e.To].ID // Use the casing that the target was created with.
			}
			if e.Kind == core.EdgeReference && e.To < 0 && containsID(n.Outputs, target) {
				continue // The target is already listed as an output resource.
			}
			node.Connections = append(node.Connections, arm.GraphConnection{ID: target, Direction: Outbound, Kind: string(e.Kind), Name: e.Name})
		}
		for _, pos := range inbound.edgesOf(i) {
			if e := edges[pos]; !omitted[e.From] {
				node.Connections = append(node.Connections,
					arm.GraphConnection{ID: g.Nodes[e.From].ID, Direction: Inbound, Kind: string(e.Kind), Name: e.Name})
			}
		}
		slices.SortFunc(node.Connections, func(a, b arm.GraphConnection) int {
			return cmp.Or(-cmp.Compare(a.Direction, b.Direction), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
		})
		connections = node.Connections
		if err := yield(node); err != nil {
			return err
		}
	}
	return nil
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

func containsID(outputs []string, id string) bool {
	return slices.ContainsFunc(outputs, func(o string) bool { return strings.EqualFold(o, id) })
}

// appendOutputs appends the outputs with the given IDs to out.
func appendOutputs(out []arm.GraphOutput, list []string) ([]arm.GraphOutput, error) {
	for _, o := range list {
		name, kind, err := nameAndType(o)
		if err != nil {
			return nil, err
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

// nameAndType returns the same name and type for a stored ID as [core.ID]. It does not allocate in the common
// case of an ID that ends in /providers/<namespace>/<type>/<name>.
func nameAndType(id string) (name, kind string, err error) {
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

// IsAdministrative reports whether a type holds the control plane's own records, such as role assignments and
// deployments, which the graph of the installation omits.
func IsAdministrative(resourceType string) bool {
	t := strings.ToLower(resourceType)
	return strings.HasPrefix(t, "system.") || strings.HasPrefix(t, "microsoft.resources/") || t == "radial.services/retirednames"
}
