package deployment

import (
	"cmp"
	"net/http"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
)

// graph answers getGraph of a deployment: itself with the objects that it made as
// output resources, and the resources of the control plane that it made, with
// theirs. In the graphs of applications these stand by themselves: a deployment
// belongs to none, so that its history keeps none from being deleted.
func (s *Service) graph(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error {
	ctx := r.Context()
	outputs, err := s.o.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return err
	}
	visible := auth.Viewer(ctx)
	own := graphNode(stored)
	own.ProvisioningState = stateOf(stored.State)
	var made []core.ID
	for _, o := range outputs {
		switch {
		case o.State != core.OutputMade:
		case !isOwn(o.ID):
			own.OutputResources = append(own.OutputResources, graphOutput(o.ID))
		case visible(o.ID):
			made = append(made, o.ID)
		}
	}
	below, err := s.o.Store.OutputsOf(ctx, made)
	if err != nil {
		return err
	}
	nodes := []arm.GraphResource{}
	for _, id := range made {
		res, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue // deleted since
		}
		if err != nil {
			return err
		}
		node := graphNode(res)
		node.Connections = append(node.Connections, arm.GraphConnection{ID: own.ID, Direction: graph.Inbound, Kind: string(core.EdgeDependency)})
		for _, o := range below[id.Key()] {
			node.OutputResources = append(node.OutputResources, graphOutput(o.ID))
		}
		own.Connections = append(own.Connections, arm.GraphConnection{ID: node.ID, Direction: graph.Outbound, Kind: string(core.EdgeDependency)})
		nodes = append(nodes, node)
	}
	return armhttp.WriteJSON(w, http.StatusOK, arm.Graph{Resources: append([]arm.GraphResource{own}, nodes...)})
}

func graphNode(r core.Resource) arm.GraphResource {
	state := cmp.Or(r.State, core.StateSucceeded)
	return arm.GraphResource{ID: r.ID.String(), Name: r.ID.Name(), Type: r.ID.Type(), ProvisioningState: string(state),
		Connections: []arm.GraphConnection{}, OutputResources: []arm.GraphOutput{}}
}

func graphOutput(id core.ID) arm.GraphOutput {
	return arm.GraphOutput{ID: id.String(), Type: id.Type(), Name: id.Name()}
}
