package membership

import (
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
)

// Routes registers the routes of member clusters. The handlers of the last two admit only the cluster itself.
func (a *API) Routes(add auth.AddRoute) {
	clusters := strings.TrimPrefix(wire.ClustersPath, "/")
	owners := auth.ClusterAdministration
	add(clusters, auth.Methods{"GET": owners.ToSystem(a.List).As(quota.Lists)})
	add(clusters+"/{cluster}", auth.Methods{
		"GET":    owners.ToSystem(a.Get),
		"PUT":    owners.ToSystem(a.Register).Within(boundary.Exempt),
		"DELETE": owners.ToSystem(a.Remove).Within(boundary.Exempt),
	})
	add(clusters+"/{cluster}/heartbeat", auth.Methods{"POST": auth.Authenticated.ToSystem(a.Heartbeat).Within(boundary.Exempt)})
	add(clusters+"/{cluster}/namespaces", auth.Methods{"GET": auth.AnyRole.ToSystem(a.Namespaces).As(quota.Lists)})
}
