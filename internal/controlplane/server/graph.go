package server

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
)

// getInstallationGraph serves POST {plane}/getGraph.
func (s *resourceAPI) getInstallationGraph(w http.ResponseWriter, r *armhttp.Request) error {
	plane, err := r.ParentID()
	if err != nil {
		return err
	}
	if _, err := armhttp.ReadObject(w, r, armhttp.MediaJSON); err != nil {
		return err
	}
	return s.writeGraph(w, r, plane, cmp.Or(r.Query("format"), "json"))
}

// getGraph serves the getGraph action of a resource. Without a format, it streams the response that Radius
// clients expect, which has no health.
func (s *resourceAPI) getGraph(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	if format := r.Query("format"); format != "" {
		return s.writeGraph(w, r, id, format)
	}
	root, _, err := s.store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	return armhttp.WriteEach(w, http.StatusOK, "resources", func(yield func(any) error) error {
		return s.eachNode(r.Context(), root.ID, func(node wire.GraphResource) error { return yield(node) })
	})
}

// writeGraph responds with a graph and the health of its nodes.
func (s *resourceAPI) writeGraph(w http.ResponseWriter, r *armhttp.Request, id core.ID, format string) error {
	if !slices.Contains([]string{"json", "text", "mermaid", "dot"}, format) {
		return core.Errorf(core.CodeBadRequest, "invalid format %.40q: use json, text, mermaid or dot", format).WithTarget("format")
	}
	root, _, err := s.store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	nodes, err := s.readNodes(r.Context(), root.ID)
	if err != nil {
		return err
	}
	graph.SetHealth(root.ID, nodes)
	if format != "json" {
		armhttp.WriteText(w, graph.Format(format, root.ID, nodes))
		return nil
	}
	return armhttp.WriteEach(w, http.StatusOK, "resources", func(yield func(any) error) error {
		for _, node := range nodes {
			if err := yield(node); err != nil {
				return err
			}
		}
		return nil
	})
}

// readNodes returns the nodes that the caller may read.
func (s *resourceAPI) readNodes(ctx context.Context, root core.ID) (nodes []wire.GraphResource, err error) {
	if root.Equal(localPlane) {
		s.installationGraph.Lock()
		defer s.installationGraph.Unlock()
	}
	err = s.eachNode(ctx, root, func(node wire.GraphResource) error {
		node.Connections, node.OutputResources = slices.Clone(node.Connections), slices.Clone(node.OutputResources)
		nodes = append(nodes, node)
		return nil
	})
	return nodes, err
}

// eachNode reads a graph and yields the nodes that the caller may read.
func (s *resourceAPI) eachNode(ctx context.Context, root core.ID, yield func(wire.GraphResource) error) error {
	g, err := s.store.Graph(ctx, root)
	if err != nil {
		return err
	}
	installation, mayRead := root.Equal(localPlane), auth.Viewer(ctx)
	if !installation && auth.From(ctx) == nil {
		return graph.Each(g, root, nil, yield)
	}
	return graph.Each(g, root, func(id string) bool {
		parsed, err := core.ParseID(id)
		return err == nil && !(installation && graph.IsAdministrative(parsed.Type())) && mayRead(parsed)
	}, yield)
}
