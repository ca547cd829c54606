package server

import (
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/membership"
	"github.com/radial-project/radial/internal/controlplane/quota"
)

// clusterRoutes registers the routes of member clusters. The handlers of the last two admit only the cluster itself.
func (s *Server) clusterRoutes(add addRoute) {
	api := &membership.API{Store: s.o.Store, OwnCluster: s.o.Deployments.Base.Cluster, CABundle: s.o.CABundle, Now: s.o.Now}
	clusters := strings.TrimPrefix(wire.ClustersPath, "/")
	owners := auth.ClusterAdministration
	add(clusters, methods{"GET": systemEndpoint(owners, api.List).As(quota.Lists)})
	add(clusters+"/{cluster}", methods{
		"GET": systemEndpoint(owners, api.Get), "PUT": systemEndpoint(owners, api.Register), "DELETE": systemEndpoint(owners, api.Remove),
	})
	add(clusters+"/{cluster}/heartbeat", methods{"POST": systemEndpoint(auth.Authenticated, api.Heartbeat)})
	add(clusters+"/{cluster}/namespaces", methods{"GET": systemEndpoint(auth.AnyRole, api.Namespaces).As(quota.Lists)})
}
