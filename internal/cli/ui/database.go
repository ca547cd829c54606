package ui

// This file has the rules by which commands show an adopted database, which is a Recipe and the workload of its server, as one thing.

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
)

// ServerOf returns the workload that runs an adopted database: the only workload that a Recipe without objects of its own declares, if
// that is in the Recipe's namespace. nodeOf returns the node with an id, or the zero value.
func ServerOf(recipe arm.GraphResource, nodeOf func(id string) arm.GraphResource) (_ arm.GraphResource, found bool) {
	if !strings.HasPrefix(recipe.Owner, "Recipe/") || len(recipe.OutputResources) > 0 {
		return arm.GraphResource{}, false
	}

	workloads := map[string]arm.GraphResource{}
	for _, c := range recipe.Connections {
		if c.Direction != graph.Outbound || c.Kind == arm.EdgeFound {
			continue
		}
		if n := nodeOf(c.ID); graph.IsContainer(n.Type) {
			workloads[n.ID] = n
		}
	}
	for _, server := range workloads {
		if len(workloads) == 1 && server.Namespace == recipe.Namespace {
			return server, true
		}
	}
	return arm.GraphResource{}, false
}

// Servers returns the result of [ServerOf] for each adopted database of a graph, by the id of its Recipe.
func Servers(nodes []arm.GraphResource) map[string]arm.GraphResource {
	byID := map[string]arm.GraphResource{}
	for _, n := range nodes {
		byID[strings.ToLower(n.ID)] = n
	}

	servers := map[string]arm.GraphResource{}
	for _, n := range nodes {
		if server, found := ServerOf(n, func(id string) arm.GraphResource { return byID[strings.ToLower(id)] }); found {
			servers[n.ID] = server
		}
	}
	return servers
}

// DatabaseHealth returns the health of an adopted database. It is that of a server that is not ready, unless the Recipe itself has failed.
func DatabaseHealth(recipe, server arm.HealthReport) arm.HealthReport {
	serverHasProblem := server.Health != "" && server.Health != arm.HealthReady && server.Health != arm.HealthProvisioned
	if serverHasProblem && recipe.Health != arm.HealthFailed {
		recipe.Health, recipe.Reason = server.Health, server.Reason
	}
	recipe.Stopped = recipe.Stopped || server.Stopped
	return recipe
}

// DatabaseKind returns what a table calls an adopted database, given its name and the kind and the name of its server.
func DatabaseKind(name, serverKind, serverName string) string {
	if serverName != name {
		return "Recipe + " + serverKind + " " + serverName
	}
	return "Recipe + " + serverKind
}
