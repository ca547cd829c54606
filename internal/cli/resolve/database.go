package resolve

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// workloadType is the type of the resources of adopted workloads.
const workloadType = "Applications.Core/containers"

// serverIDs returns the workloads that a Recipe for an existing server names as its own. It is empty for any other resource.
func serverIDs(r *arm.Resource) (servers []core.ID) {
	status, _ := r.Properties["status"].(map[string]any)
	outputs, _ := status["outputResources"].([]any)
	if r.Owner == nil || r.Owner.Kind != RecipeKind.Kind || status["recipe"] != nil || len(outputs) > 0 {
		return nil
	}

	id, _ := core.ParseID(r.ID) // The server has formatted it.
	connections, _ := r.Properties["connections"].(map[string]any)
	for connection := range connections {
		if name, ok := strings.CutPrefix(core.StringAt(connections, connection, "source"), "http://"); ok {
			servers = append(servers, id.Scope().Resource(workloadType, name))
		}
	}
	return servers
}

// withoutServers leaves out each workload that runs the database of a Recipe among the namesakes.
func withoutServers(namesakes []Resource) []Resource {
	return keep(namesakes, func(r Resource) bool {
		return !slices.ContainsFunc(namesakes, func(recipe Resource) bool {
			return slices.ContainsFunc(serverIDs(recipe.Resource), r.ParsedID.Equal)
		})
	})
}

// ServerOf returns the workload that runs an adopted database. It returns false for any other resource, and if the user may not read
// that workload.
func (res *Resolver) ServerOf(ctx context.Context, id core.ID) (Resource, bool) {
	if KindOf(id.Type()) != Member || strings.EqualFold(id.Type(), workloadType) {
		return Resource{}, false
	}
	database, _ := res.get(ctx, id.String()) // The caller's own requests report an error.
	servers := serverIDs(&database)
	if len(servers) != 1 {
		return Resource{}, false
	}

	server, err := res.findID(ctx, Filter{}, servers[0])
	if err != nil {
		return Resource{}, false
	}
	return server, server.Owner != nil && server.Owner.Namespace == database.Owner.Namespace
}
