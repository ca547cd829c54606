package resourceapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// getInstallationGraph serves POST {plane}/getGraph.
func (s *API) getInstallationGraph(w http.ResponseWriter, r *armhttp.Request) error {
	plane, err := r.ParentID()
	if err != nil {
		return err
	}
	if _, err := armhttp.ReadObject(w, r, armhttp.MediaJSON); err != nil {
		return err
	}
	return s.writeGraph(w, r, plane, cmp.Or(r.Query("format"), "json"))
}

// getGraph serves the getGraph action of a resource. Without a format and without found edges, it streams the response that Radius
// clients expect, which has no health.
func (s *API) getGraph(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	found, err := topology.AsksForFound(r)
	if err != nil {
		return err
	}
	if format := r.Query("format"); format != "" || found {
		return s.writeGraph(w, r, id, cmp.Or(format, "json"))
	}
	root, _, err := s.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	g, err := s.Store.Graph(r.Context(), root.ID)
	if err != nil {
		return err
	}
	return writeNodes(w, func(yield func(wire.GraphResource) error) error {
		return graph.Each(g, root.ID, visibleNodes(r.Context(), root.ID), yield)
	})
}

// writeGraph responds with a graph and the health of its nodes.
func (s *API) writeGraph(w http.ResponseWriter, r *armhttp.Request, id core.ID, format string) error {
	if !slices.Contains([]string{"json", "text", "mermaid", "dot"}, format) {
		return core.Errorf(core.CodeBadRequest, "invalid format %.40q: use json, text, mermaid or dot", format).WithTarget("format")
	}
	found, err := topology.AsksForFound(r)
	if err != nil {
		return err
	}
	root, _, err := s.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	each, err := s.readNodes(r.Context(), root.ID, found)
	if err != nil {
		return err
	}
	if format == "json" {
		return writeNodes(w, each)
	}
	nodes, err := each.collect()
	if err == nil {
		armhttp.WriteText(w, graph.Format(format, root.ID, nodes))
	}
	return err
}

// eachNode yields the nodes of a graph. The slices of a node may be reused after yield returns.
type eachNode func(yield func(wire.GraphResource) error) error

func (each eachNode) collect() (nodes []wire.GraphResource, err error) {
	err = each(func(node wire.GraphResource) error {
		node.Connections, node.OutputResources = slices.Clone(node.Connections), slices.Clone(node.OutputResources)
		nodes = append(nodes, node)
		return nil
	})
	return nodes, err
}

func writeNodes(w http.ResponseWriter, each eachNode) error {
	return armhttp.WriteEach(w, http.StatusOK, "resources", func(yield func(any) error) error {
		var current wire.GraphResource // Passing a pointer saves an allocation for each node.
		return each(func(node wire.GraphResource) error {
			current = node
			return yield(&current)
		})
	})
}

// readNodes reads a graph and returns the nodes that the caller may read, with their health.
func (s *API) readNodes(ctx context.Context, root core.ID, found bool) (eachNode, error) {
	installation := root.Equal(armhttp.LocalPlane)
	if installation {
		leave, err := budget.Enter(ctx, s.installationGraph)
		if err != nil {
			return nil, err
		}
		defer leave()
	}
	each, err := s.Topology.Graph(ctx, root, found)
	if err != nil {
		return nil, err
	}
	if !installation || auth.Viewer(ctx)(root) {
		return each, nil
	}
	// A caller who may read only a part of the store must not keep all of it in memory by reading slowly.
	nodes, err := eachNode(each).collect()
	return func(yield func(wire.GraphResource) error) error {
		for _, node := range nodes {
			if err := yield(node); err != nil {
				return err
			}
		}
		return nil
	}, err
}

func visibleNodes(ctx context.Context, root core.ID) func(id string) bool {
	if auth.From(ctx) == nil {
		return graph.Filter(root, nil)
	}
	return graph.Filter(root, auth.Viewer(ctx))
}
