package server

import (
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/relay"
)

func (s *Server) relay() relay.Relay {
	return relay.Relay{Store: s.o.Store, Feed: s.o.Feed, Sealer: s.o.Sealer, Now: s.o.Now}
}

// callRoutes adds the routes on which the controller of a registered cluster leases and answers calls.
func (s *Server) callRoutes(add addRoute) {
	const calls = systemPattern + "/clusters/{cluster}/calls"
	api := relay.API{Relay: s.relay(), Stopping: s.stopping}
	add(calls+"/lease", methods{"POST": systemEndpoint(auth.ClusterAgent, api.Lease)})
	add(calls+"/{call}", methods{"PUT": systemEndpoint(auth.ClusterAgent, api.Answer)})
}
