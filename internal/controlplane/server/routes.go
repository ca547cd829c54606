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

// addRoutes adds every route with the right that it takes.
func (s *Server) addRoutes() {
	const plane = "planes/{planeType}/{plane}"
	const registered = plane + "/providers/System.Resources/resourceproviders"
	type methods = auth.Methods
	ucp := func(right auth.Right, h armhttp.Handler) auth.Endpoint {
		return right.To(versioned("System.Resources", h))
	}
	discover, govern := auth.AtScope(auth.Discover), auth.AtScope(auth.Govern)
	register := func(h armhttp.Handler) auth.Endpoint { return ucp(govern, s.conditional(h)) }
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
	add("openapi/v3", methods{"GET": auth.AnyRole.To(s.openAPIIndex)})
	add(strings.TrimPrefix(openAPIPath, "/"), methods{"GET": auth.AnyRole.To(s.openAPIDocument)})
	add("watch/changes", methods{"GET": auth.Stream.To(s.watch).As(quota.Streams)})

	add("planes", methods{"GET": ucp(auth.AnyRole, s.listPlanes).As(quota.Lists)})
	add("planes/{planeType}", methods{"GET": ucp(auth.AnyRole, s.listPlanes).As(quota.Lists)})
	add(plane, methods{"GET": ucp(discover, s.getScope), "PUT": ucp(govern, s.putPlane), "DELETE": ucp(govern, s.deleteScope)})
	add(plane+"/resourcegroups", methods{"GET": ucp(discover, s.listGroups).As(quota.Lists)})
	add(plane+"/resourcegroups/{group}",
		methods{"GET": ucp(auth.AtScope(auth.Read), s.getScope), "PUT": ucp(auth.AtScope(auth.Write), s.putGroup), "DELETE": ucp(auth.AtScope(auth.Delete), s.deleteScope)})
	add(plane+"/resourcegroups/{group}/resources", methods{"GET": ucp(discover, s.listResources).As(quota.Lists)})
	add(plane+"/resources", methods{"GET": ucp(discover, s.listResources).As(quota.Lists)})

	add(plane+"/providers", methods{"GET": ucp(discover, s.listSummaries).As(quota.Lists)})
	add(registered, methods{"GET": ucp(discover, s.listProviders).As(quota.Lists)})
	add(registered+"/{namespace}",
		methods{"GET": ucp(discover, s.getProvider), "PUT": register(s.putProvider), "DELETE": register(s.deleteProvider)})
	add(registered+"/{namespace}/manifest", methods{"GET": ucp(discover, s.getManifest).As(quota.Lists), "PUT": register(s.putManifest)})
	add(registered+"/{namespace}/locations", methods{"GET": ucp(discover, s.listLocations).As(quota.Lists)})
	add(registered+"/{namespace}/locations/{location}",
		methods{"GET": ucp(discover, s.getLocation), "PUT": register(s.putLocation), "DELETE": register(s.deleteLocation)})
	add(registered+"/{namespace}/resourcetypes", methods{"GET": ucp(discover, s.listTypes).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}",
		methods{"GET": ucp(discover, s.getType), "PUT": register(s.putType), "DELETE": register(s.deleteType)})
	add(registered+"/{namespace}/resourcetypes/{type}/icons/{hash}", methods{"GET": ucp(discover, s.getIcon)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions", methods{"GET": ucp(discover, s.listVersions).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions/{version}",
		methods{"GET": ucp(discover, s.getVersion), "PUT": register(s.putVersion), "DELETE": register(s.deleteVersion)})
	add(plane+"/providers/System.Resources/keysets", methods{"GET": ucp(govern, s.listKeysets).As(quota.Lists)})
	add(plane+"/providers/System.Resources/keysets/rotate", methods{"POST": ucp(govern, s.rotateKeysets)})
	add(plane+"/providers/System.Resources/auditrecords", methods{"GET": ucp(govern, s.listAudit).As(quota.Lists)})
	add(plane+"/providers/{namespace}", methods{"GET": ucp(discover, s.getSummary)})

	const statuses = plane + "/providers/{namespace}/locations/{location}/operationstatuses"
	add(statuses, methods{"GET": discover.To(s.listOperations).As(quota.Lists)})
	add(statuses+"/{operation}", methods{"GET": auth.AtOperation(auth.Read).To(s.operationStatus).As(quota.LongPolls)})
	add(statuses+"/{operation}/messages", methods{"GET": auth.AtOperation(auth.Read).To(s.operationMessages).As(quota.LongPolls)})
	add(statuses+"/{operation}/cancel", methods{"POST": auth.AtOperation(auth.Write).To(s.cancelOperation)})
	add(statuses+"/{operation}/retry", methods{"POST": auth.AtOperation(auth.Write).To(s.retryOperation)})
	add(plane+"/providers/{namespace}/locations/{location}/operationresults/{operation}",
		methods{"GET": auth.AtOperation(auth.Read).To(s.operationResult).As(quota.LongPolls)})

	s.projects.Routes(add)
	s.deployments.Routes(add)
	s.deployments.StackRoutes(add)

	// Every registered type, at the scope of a plane or of a group.
	generic := methods{
		"GET":    auth.AtResource(auth.Read).To(s.get).As(quota.Lists.When(namesCollection)),
		"PUT":    auth.AtResource(auth.Write).To(s.put),
		"PATCH":  auth.AtResource(auth.Write).To(s.patch),
		"DELETE": auth.AtResource(auth.Delete).To(s.delete),
		"POST":   auth.Actions(map[string]auth.Verb{"listSecrets": auth.Secrets, "getGraph": auth.Read, "getMetadata": auth.Read}).To(s.action),
	}
	add(plane+"/providers/{rest...}", generic)
	add(plane+"/resourcegroups/{group}/providers/{rest...}", generic)
}

// versioned checks the api-version of the control plane's own routes.
func versioned(what string, h armhttp.Handler) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		if r.APIVersion != APIVersion {
			return core.Errorf(core.CodeInvalidAPIVersion, "API version '%s' for type '%s' is not supported. The supported api-versions are '%s'.", r.APIVersion, what, APIVersion)
		}
		return h(w, r)
	}
}

// namesCollection reports whether a path ends in a namespace and a type, without a name.
func namesCollection(r *armhttp.Request) bool { return strings.Count(r.Vars["rest"], "/")%2 == 1 }
