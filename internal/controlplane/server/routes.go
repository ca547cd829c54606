package server

import (
	"net/http"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/core"
)

// Routes lists every route as "METHOD pattern".
func (s *Server) Routes() []string { return s.routes.List() }

type (
	methods  = auth.Methods
	addRoute = func(pattern string, endpoints methods)
)

const (
	planePattern  = "planes/{planeType}/{plane}"
	groupPattern  = planePattern + "/resourcegroups/{group}"
	systemPattern = planePattern + "/providers/System.Resources"

	summaryPattern       = planePattern + "/providers/{namespace}"
	planeResourcePattern = planePattern + "/providers/{rest...}"
	groupResourcePattern = groupPattern + "/providers/{rest...}"
)

var discover, govern = auth.AtScope(auth.Discover), auth.AtScope(auth.Govern)

// addRoutes registers every route with its required permission. The first matching pattern wins.
func (s *Server) addRoutes(apis ...func(addRoute)) {
	add := s.routes.Handle
	add("healthz", methods{"GET": auth.Public.To(s.healthz)})
	add("livez", methods{"GET": auth.Public.To(s.healthz)})
	add("readyz", methods{"GET": auth.Public.To(s.readyz)})
	add("version", methods{"GET": auth.Public.To(s.version)})
	for pattern, endpoints := range s.o.ExtraRoutes {
		add(pattern, endpoints)
	}
	if s.o.HealthOnly {
		return
	}
	add("", methods{"GET": auth.Authenticated.To(s.discovery)})
	for _, routes := range apis {
		routes(add)
	}
}

func (s *changeAPI) routes(add addRoute) {
	add("watch/changes", methods{"GET": auth.Stream.To(s.watch).As(quota.Streams)})
}

func (s *scopeAPI) routes(add addRoute) {
	add("planes", methods{"GET": systemEndpoint(auth.AnyRole, s.listPlanes).As(quota.Lists)})
	add("planes/{planeType}", methods{"GET": systemEndpoint(auth.AnyRole, s.listPlanes).As(quota.Lists)})
	add(planePattern, methods{
		"GET": systemEndpoint(discover, s.getScope), "PUT": systemEndpoint(govern, s.putScope), "DELETE": systemEndpoint(govern, s.deleteScope),
	})
	add(planePattern+"/resourcegroups", methods{"GET": systemEndpoint(discover, s.listGroups).As(quota.Lists)})
	add(groupPattern,
		methods{
			"GET": systemEndpoint(auth.AtScope(auth.Read), s.getScope), "PUT": systemEndpoint(auth.AtScope(auth.Write), s.putScope),
			"DELETE": systemEndpoint(auth.AtScope(auth.Delete), s.deleteScope),
		})
	add(groupPattern+"/resources", methods{"GET": systemEndpoint(discover, s.listResources).As(quota.Lists)})
	add(planePattern+"/resources", methods{"GET": systemEndpoint(discover, s.listResources).As(quota.Lists)})
}

func (s *registrationAPI) routes(add addRoute) {
	const registered = systemPattern + "/resourceproviders"
	register := func(h armhttp.Handler) auth.Endpoint { return systemEndpoint(govern, s.withPreconditions(h)) }
	add("openapi/v3", methods{"GET": auth.AnyRole.To(s.openAPIIndex)})
	add(strings.TrimPrefix(openAPIPath, "/"), methods{"GET": auth.AnyRole.To(s.openAPIDocument)})
	add(summaryPattern, methods{"GET": systemEndpoint(discover, s.getSummary)})
	add(planePattern+"/providers", methods{"GET": systemEndpoint(discover, s.listSummaries).As(quota.Lists)})
	add(registered, methods{"GET": systemEndpoint(discover, s.listProviders).As(quota.Lists)})
	add(registered+"/{namespace}",
		methods{"GET": systemEndpoint(discover, s.getProvider), "PUT": register(s.putProvider), "DELETE": register(s.unregister)})
	add(registered+"/{namespace}/manifest", methods{
		"GET": systemEndpoint(discover, s.getManifest).As(quota.Lists), "PUT": register(s.putManifest), "PATCH": register(s.patchManifest),
	})
	add(registered+"/{namespace}/locations", methods{"GET": systemEndpoint(discover, s.listLocations).As(quota.Lists)})
	add(registered+"/{namespace}/locations/{location}",
		methods{"GET": systemEndpoint(discover, s.getLocation), "PUT": register(s.putLocation), "DELETE": register(s.deleteLocation)})
	add(registered+"/{namespace}/resourcetypes", methods{"GET": systemEndpoint(discover, s.listTypes).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}",
		methods{"GET": systemEndpoint(discover, s.getType), "PUT": register(s.putType), "DELETE": register(s.unregister)})
	add(registered+"/{namespace}/resourcetypes/{type}/icons/{hash}", methods{"GET": systemEndpoint(discover, s.getIcon)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions", methods{"GET": systemEndpoint(discover, s.listVersions).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions/{version}",
		methods{"GET": systemEndpoint(discover, s.getVersion), "PUT": register(s.putVersion), "DELETE": register(s.unregister)})
}

func (s *adminAPI) routes(add addRoute) {
	add(systemPattern+"/keysets", methods{"GET": systemEndpoint(govern, s.listKeysets).As(quota.Lists)})
	add(systemPattern+"/keysets/rotate", methods{"POST": systemEndpoint(govern, s.rotateKeysets)})
	add(systemPattern+"/auditrecords", methods{"GET": systemEndpoint(govern, s.listAudit).As(quota.Lists)})
}

func (s *operationAPI) routes(add addRoute) {
	const statuses = planePattern + "/providers/{namespace}/locations/{location}/operationstatuses"
	add(statuses, methods{"GET": discover.To(s.listOperations).As(quota.Lists)})
	add(statuses+"/{operation}", methods{"GET": auth.AtOperation(auth.Read).To(s.operationStatus).As(quota.LongPolls)})
	add(statuses+"/{operation}/messages", methods{"GET": auth.AtOperation(auth.Read).To(s.operationMessages).As(quota.LongPolls)})
	add(statuses+"/{operation}/cancel", methods{"POST": auth.AtOperation(auth.Write).To(s.cancelOperation)})
	add(statuses+"/{operation}/supersede", methods{"POST": auth.AtOperation(auth.Write).To(s.supersedeOperation)})
	add(statuses+"/{operation}/retry", methods{"POST": auth.AtOperation(auth.Write).To(s.retryOperation)})
	add(planePattern+"/providers/{namespace}/locations/{location}/operationresults/{operation}",
		methods{"GET": auth.AtOperation(auth.Read).To(s.operationResult).As(quota.LongPolls)})
}

func (s *resourceAPI) routes(add addRoute) {
	add(planePattern+"/getgraph", methods{"POST": systemEndpoint(discover, s.getInstallationGraph).As(quota.Lists)})
	// These routes serve every registered type, at plane or resource group scope.
	generic := methods{
		"GET":    auth.AtResource(auth.Read).To(s.get).As(quota.Lists.When(isCollection)),
		"PUT":    auth.AtResource(auth.Write).To(s.put),
		"PATCH":  auth.AtResource(auth.Write).To(s.patch),
		"DELETE": auth.AtResource(auth.Delete).To(s.delete),
		"POST": auth.Actions(map[string]auth.Verb{
			"listSecrets": auth.Secrets, "getGraph": auth.Read, "getMetadata": auth.Read, "pinRecipe": auth.Govern,
		}).To(s.action).As(quota.Lists.ForActions("getGraph", "getMetadata")),
	}
	add(planeResourcePattern, generic)
	add(groupResourcePattern, generic)
}

// systemEndpoint returns an endpoint of the control plane's own types, which requires [systemAPIVersion].
func systemEndpoint(right auth.Permission, h armhttp.Handler) auth.Endpoint {
	return right.To(func(w http.ResponseWriter, r *armhttp.Request) error {
		if r.APIVersion != systemAPIVersion {
			return core.Errorf(core.CodeInvalidAPIVersion,
				"API version '%s' for type 'System.Resources' is not supported. The supported api-versions are '%s'.", r.APIVersion, systemAPIVersion)
		}
		return h(w, r)
	})
}

// isCollection reports whether the path ends in a type without a resource name.
func isCollection(r *armhttp.Request) bool { return strings.Count(r.Vars["rest"], "/")%2 == 1 }
