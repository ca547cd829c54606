package resourcetype

import (
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
)

// SummaryPattern is the route of the summary of a namespace.
const SummaryPattern = armhttp.PlanePattern + "/providers/{namespace}"

var discover, govern = auth.AtScope(auth.Discover), auth.AtScope(auth.Govern)

// Routes adds the routes of registrations and of the OpenAPI document.
func (s *API) Routes(add auth.AddRoute) {
	const registered = armhttp.SystemPattern + "/resourceproviders"
	register := func(h armhttp.Handler) auth.Endpoint { // Only a cascading deletion affects resources, and it checks them.
		return govern.ToSystem(s.withPreconditions(h)).Within(boundary.InHandler)
	}
	add("openapi/v3", auth.Methods{"GET": auth.AnyRole.To(s.openAPIIndex)})
	add(strings.TrimPrefix(openAPIPath, "/"), auth.Methods{"GET": auth.AnyRole.To(s.openAPIDocument)})
	add(SummaryPattern, auth.Methods{"GET": discover.ToSystem(s.getSummary)})
	add(armhttp.PlanePattern+"/providers", auth.Methods{"GET": discover.ToSystem(s.listSummaries).As(quota.Lists)})
	add(registered, auth.Methods{"GET": discover.ToSystem(s.listProviders).As(quota.Lists)})
	add(registered+"/{namespace}",
		auth.Methods{"GET": discover.ToSystem(s.getProvider), "PUT": register(s.putProvider), "DELETE": register(s.unregister)})
	add(registered+"/{namespace}/manifest", auth.Methods{
		"GET": discover.ToSystem(s.getManifest).As(quota.Lists), "PUT": register(s.putManifest), "PATCH": register(s.patchManifest),
	})
	add(registered+"/{namespace}/locations", auth.Methods{"GET": discover.ToSystem(s.listLocations).As(quota.Lists)})
	add(registered+"/{namespace}/locations/{location}",
		auth.Methods{"GET": discover.ToSystem(s.getLocation), "PUT": register(s.putLocation), "DELETE": register(s.deleteLocation)})
	add(registered+"/{namespace}/resourcetypes", auth.Methods{"GET": discover.ToSystem(s.listTypes).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}",
		auth.Methods{"GET": discover.ToSystem(s.getType), "PUT": register(s.putType), "DELETE": register(s.unregister)})
	add(registered+"/{namespace}/resourcetypes/{type}/icons/{hash}", auth.Methods{"GET": discover.ToSystem(s.getIcon)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions", auth.Methods{"GET": discover.ToSystem(s.listVersions).As(quota.Lists)})
	add(registered+"/{namespace}/resourcetypes/{type}/apiversions/{version}",
		auth.Methods{"GET": discover.ToSystem(s.getVersion), "PUT": register(s.putVersion), "DELETE": register(s.unregister)})
}
