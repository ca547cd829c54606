package server

import (
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/credential"
	"github.com/radial-project/radial/internal/controlplane/quota"
)

// credentialRoutes registers the routes of cloud credentials. A credential gives access beyond any group, so all of them are
// for the Owners of the plane.
func (s *Server) credentialRoutes(add addRoute) {
	service, owners := s.credentials(), auth.PlaneAdministration
	for _, cloud := range wire.Clouds() {
		api, path := service.API(cloud), strings.TrimPrefix(wire.CredentialsPath(cloud), "/")
		add(path, methods{"GET": systemEndpoint(owners, api.List).As(quota.Lists)})
		add(path+"/{name}", methods{
			"GET": systemEndpoint(owners, api.Get), "PUT": systemEndpoint(owners, api.Register), "DELETE": systemEndpoint(owners, api.Unregister),
		})
		add(path+"/{name}/grant", methods{"POST": systemEndpoint(owners, api.Grant)})
		add(path+"/{name}/revoke", methods{"POST": systemEndpoint(owners, api.Revoke)})
	}
	add(strings.TrimPrefix(wire.CloudIdentityPath, "/"),
		methods{"GET": systemEndpoint(auth.AtQuery("environment", auth.Read), service.EnvironmentIdentity)})
}

// credentials returns the configured service, or one that issues no tokens.
func (s *Server) credentials() *credential.Service {
	if s.o.Credentials != nil {
		return s.o.Credentials
	}
	return credential.New(credential.Options{Store: s.o.Store, Sealer: s.o.Sealer, Now: s.o.Now, Log: s.o.Log})
}
