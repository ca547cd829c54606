package server

import (
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/membership"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/provisioning/constraint"
	"github.com/radial-project/radial/internal/controlplane/provisioning/offer"
	"github.com/radial-project/radial/internal/controlplane/provisioning/password"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/controlplane/routes/admin"
	"github.com/radial-project/radial/internal/controlplane/routes/resourceapi"
	"github.com/radial-project/radial/internal/controlplane/routes/resourcetype"
	"github.com/radial-project/radial/internal/controlplane/view/dashboard"
	"github.com/radial-project/radial/internal/controlplane/view/inspect"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/store/seal"
)

// Routes lists every route as "METHOD pattern".
func (s *Server) Routes() []string { return s.routes.List() }

// addRoutes registers every route with its required permission. The first matching pattern wins.
func (s *Server) addRoutes(apis ...func(auth.AddRoute)) {
	add := s.addRoute
	add("healthz", auth.Methods{"GET": auth.Public.To(s.healthz)})
	add("livez", auth.Methods{"GET": auth.Public.To(s.healthz)})
	add("readyz", auth.Methods{"GET": auth.Public.To(s.readyz)})
	add("version", auth.Methods{"GET": auth.Public.To(s.version)})
	for pattern, endpoints := range s.o.ExtraRoutes {
		add(pattern, endpoints)
	}
	if s.o.HealthOnly {
		return
	}
	add("", auth.Methods{"GET": auth.Authenticated.To(s.discovery)})
	for _, routes := range apis {
		routes(add)
	}
}

// featureRoutes lists the routes of all features, in the order in which they are matched.
func (s *Server) featureRoutes(resources *resourceapi.API, manifests *resourcetype.Manifests, keys *seal.KeyRotator) []func(auth.AddRoute) {
	o := s.o
	clusters := &membership.API{
		Store: o.Store, OwnCluster: o.Deployments.Base.Cluster, IsUnknown: s.isClusterUnknown, Now: o.Now,
		CABundle: o.CABundle, Chart: o.MemberChart,
	}
	objects := &inspect.Service{
		Store: o.Store, Topology: s.topology, Connect: s.connectCluster, Confine: o.Deployments.Confine, RetentionOf: s.provider.RetentionOf,
	}
	findings := s.newFindings()
	types := &resourcetype.API{Types: o.Types, Manifests: manifests, Cascades: s.cascades}

	return []func(auth.AddRoute){
		resources.ChangeRoutes,
		dashboard.SignIn{Issuers: o.Auth.DashboardIssuers()}.Routes,
		dashboard.Routes,
		topology.API{Hub: s.topology, Types: o.Types, Metrics: o.Metrics}.Routes,
		resources.ScopeRoutes,
		clusters.Routes,
		s.credentials().Routes,
		findings.Routes,
		s.explanationAPI(resources, findings).Routes,
		inspect.API{Service: objects, Types: o.Types}.Routes,
		s.driftAPI().Routes,
		password.API{Store: o.Store, Provider: s.provider, Refreshes: refresh.New(s.resources), Admit: s.plans.AdmitRotation,
			CheckPause: s.pause.Check}.Routes,
		s.recovery.Routes,
		s.backups.Routes,
		s.pause.Routes,
		offer.API{Store: o.Store, Types: o.Types, Recipes: o.Recipes, Provider: s.provider}.Routes,
		constraint.API{Provider: s.provider, Rules: s.rules, Resources: s.resources, Auth: o.Auth, Elsewhere: s.topology.Elsewhere}.Routes,
		s.batchRoutes,
		plan.API{Service: s.plans, Send: s.sendStored}.Routes,
		types.Routes,
		admin.API{Store: o.Store, Rotator: keys, Installation: s.backupInstallation}.Routes,
		resources.OperationRoutes,
		s.projects.Routes,
		s.deployments.Routes,
		s.deployments.StackRoutes,
		relay.API{Relay: s.relay(), Stopping: s.stopping}.Routes,
		s.rolloutAPI().Routes,
		// These patterns match every type, so they come last.
		resources.ResourceRoutes,
	}
}
