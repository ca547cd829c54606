package resourceapi

import (
	"net/http"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
)

const (
	planeResourcePattern = armhttp.PlanePattern + "/providers/{rest...}"
	groupResourcePattern = armhttp.GroupPattern + "/providers/{rest...}"
)

var discover, govern = auth.AtScope(auth.Discover), auth.AtScope(auth.Govern)

// ChangeRoutes adds the route of the change stream.
func (s *API) ChangeRoutes(add auth.AddRoute) {
	add("watch/changes", auth.Methods{"GET": auth.Stream.To(s.watch).As(quota.Streams)})
}

// ScopeRoutes adds the routes of planes and resource groups.
func (s *API) ScopeRoutes(add auth.AddRoute) {
	add("planes", auth.Methods{"GET": auth.AnyRole.ToSystem(s.listPlanes).As(quota.Lists)})
	add("planes/{planeType}", auth.Methods{"GET": auth.AnyRole.ToSystem(s.listPlanes).As(quota.Lists)})
	add(armhttp.PlanePattern, auth.Methods{
		"GET":    discover.ToSystem(s.getScope),
		"PUT":    govern.ToSystem(s.putScope).Within(boundary.Exempt),
		"DELETE": govern.ToSystem(s.deleteScope).Within(boundary.InHandler),
	})
	add(armhttp.PlanePattern+"/resourcegroups", auth.Methods{"GET": discover.ToSystem(s.listGroups).As(quota.Lists)})
	add(armhttp.GroupPattern,
		auth.Methods{
			"GET":    auth.AtScope(auth.Read).ToSystem(s.getScope),
			"PUT":    auth.AtScope(auth.Write).ToSystem(s.putScope).Within(boundary.Exempt),
			"DELETE": auth.AtScope(auth.Delete).ToSystem(s.deleteScope).Within(boundary.InHandler),
		})
	add(armhttp.GroupPattern+"/resources", auth.Methods{"GET": discover.ToSystem(s.listResources).As(quota.Lists)})
	add(armhttp.PlanePattern+"/resources", auth.Methods{"GET": discover.ToSystem(s.listResources).As(quota.Lists)})
}

// OperationRoutes adds the routes of operations. An operation is found by its ID alone, under any provider namespace.
// Radial's clients use System.Resources.
func (s *API) OperationRoutes(add auth.AddRoute) {
	const statuses = armhttp.PlanePattern + "/providers/{namespace}/locations/{location}/operationstatuses"
	add(armhttp.SystemPattern+"/receipts/{key}", auth.Methods{"GET": auth.Authenticated.ToSystem(s.getReceipt).As(quota.LongPolls)})
	add(statuses, auth.Methods{"GET": discover.To(s.listOperations).As(quota.Lists)})
	add(statuses+"/{operation}", auth.Methods{"GET": auth.AtOperation(auth.Read).To(s.operationStatus).As(quota.LongPolls)})
	add(statuses+"/{operation}/messages", auth.Methods{"GET": auth.AtOperation(auth.Read).To(s.operationMessages).As(quota.LongPolls)})
	add(statuses+"/{operation}/cancel", auth.Methods{"POST": auth.AtOperation(auth.Write).To(s.cancelOperation).Within(boundary.Exempt)})
	add(statuses+"/{operation}/supersede", auth.Methods{
		"POST": auth.AtOperation(auth.Write).To(s.supersedeOperation).Within(boundary.Exempt),
	})
	add(statuses+"/{operation}/retry", auth.Methods{
		"POST": auth.AtOperation(auth.Operate).To(s.retryOperation).Within(boundary.AtAdmission),
	})
	add(armhttp.PlanePattern+"/providers/{namespace}/locations/{location}/operationresults/{operation}",
		auth.Methods{"GET": auth.AtOperation(auth.Read).To(s.operationResult).As(quota.LongPolls)})
}

// ResourceRoutes adds the routes of resources, whose patterns match every type.
func (s *API) ResourceRoutes(add auth.AddRoute) {
	add(armhttp.PlanePattern+"/getgraph", auth.Methods{
		"POST": discover.ToSystem(s.getInstallationGraph).As(quota.Lists).Within(boundary.Exempt),
	})
	// These routes serve every registered type, at plane or resource group scope.
	generic := auth.Methods{
		"GET":    auth.AtResource(auth.Read).To(s.get).As(quota.Lists.When(isCollection)),
		"PUT":    auth.AtResource(auth.Write).To(s.put).Within(boundary.AtAdmission),
		"PATCH":  auth.AtResource(auth.Write).To(s.patch).Within(boundary.AtAdmission),
		"DELETE": auth.AtResource(auth.Delete).To(s.delete).Within(boundary.InHandler),
		"POST": auth.Actions(map[string]auth.Verb{
			"listSecrets": auth.Secrets, "getGraph": auth.Read, "getMetadata": auth.Read, "pinRecipe": auth.Govern, "forget": auth.Delete,
		}).To(s.action).As(quota.Lists.ForActions("getGraph", "getMetadata")).Within(boundary.AtAdmission),
	}
	add(planeResourcePattern, generic)
	add(groupResourcePattern, generic)
}

// isCollection reports whether the path ends in a type without a resource name.
func isCollection(r *armhttp.Request) bool { return strings.Count(r.Vars["rest"], "/")%2 == 1 }

// ReadsOneResource reports whether a routed request gets a resource or lists its secrets.
func ReadsOneResource(r *armhttp.Request) bool {
	if r.Pattern != planeResourcePattern && r.Pattern != groupResourcePattern {
		return false
	}

	gets := r.Method == http.MethodGet && !isCollection(r)
	listsSecrets := r.Method == http.MethodPost && strings.EqualFold(r.Segments[len(r.Segments)-1], "listSecrets")
	return gets || listsSecrets
}
