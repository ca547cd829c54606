package server

import (
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/quota"
)

func (s *Server) topologyRoutes(add addRoute) {
	watch := func(w http.ResponseWriter, r *armhttp.Request) error {
		defer s.o.Metrics.TrackStream()()
		return s.topology.Serve(w, r)
	}
	add(strings.TrimPrefix(wire.TopologyPath, "/"), methods{"GET": auth.Stream.To(watch).As(quota.Streams)})
}
