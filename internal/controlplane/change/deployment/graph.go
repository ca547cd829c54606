package deployment

import (
	"cmp"
	"net/http"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// graph serves getGraph. The graph has the deployment, with its extension objects as output resources, and the
// control-plane resources that it created, with their outputs. Application graphs do not include the
// deployment: it belongs to no application, so its history never blocks the deletion of one.
func (s *Service) graph(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error {
	ctx := r.Context()
	outputs, err := s.o.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return err
	}
	visible := auth.Viewer(ctx)
	root := graphNode(stored)
	root.ProvisioningState = deploymentState(stored.State)
	var created []core.ID
	for _, o := range outputs {
		switch {
		case o.State != core.OutputCreated:
		case !isControlPlaneID(o.ID):
			root.OutputResources = append(root.OutputResources, graphOutput(o.ID))
		case visible(o.ID):
			created = append(created, o.ID)
		}
	}
	childOutputs, err := s.o.Store.OutputsOf(ctx, created)
	if err != nil {
		return err
	}
	nodes := []arm.GraphResource{}
	for _, id := range created {
		res, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue // The resource has since been deleted.
		}
		if err != nil {
			return err
		}
		node := graphNode(res)
		node.Connections = append(node.Connections, arm.GraphConnection{ID: root.ID, Direction: graph.Inbound, Kind: string(core.EdgeDependency)})
		for _, o := range childOutputs[id.Key()] {
			node.OutputResources = append(node.OutputResources, graphOutput(o.ID))
		}
		root.Connections = append(root.Connections,
			arm.GraphConnection{ID: node.ID, Direction: graph.Outbound, Kind: string(core.EdgeDependency)})
		nodes = append(nodes, node)
	}
	return armhttp.WriteJSON(w, http.StatusOK, arm.Graph{Resources: append([]arm.GraphResource{root}, nodes...)})
}

func graphNode(r core.Resource) arm.GraphResource {
	state := cmp.Or(r.State, core.StateSucceeded)
	return arm.GraphResource{ID: r.ID.String(), Name: r.ID.Name(), Type: r.ID.Type(), ProvisioningState: string(state),
		Connections: []arm.GraphConnection{}, OutputResources: []arm.GraphOutput{}}
}

func graphOutput(id core.ID) arm.GraphOutput {
	if armID, ok := azureid.ARMID(id); ok {
		kind, _ := azureid.Name(armID)
		return arm.GraphOutput{ID: armID, Type: kind, Name: id.Name()}
	}
	return arm.GraphOutput{ID: id.String(), Type: id.Type(), Name: id.Name()}
}
