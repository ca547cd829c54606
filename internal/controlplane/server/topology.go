package server

import (
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/core"
)

func (s *Server) topologyRoutes(add addRoute) {
	watch := func(w http.ResponseWriter, r *armhttp.Request) error {
		defer s.o.Metrics.TrackStream()()
		return s.topology.Serve(w, r)
	}
	add(strings.TrimPrefix(wire.TopologyPath, "/"), methods{"GET": auth.Stream.To(watch).As(quota.Streams)})
	add(strings.TrimPrefix(wire.GraphStreamPath, "/"), methods{"GET": auth.StreamOf("root").To(s.watchGraph).As(quota.Streams)})
}

// watchGraph serves the graph stream of an application, an environment or the installation.
func (s *Server) watchGraph(w http.ResponseWriter, r *armhttp.Request) error {
	root := localPlane
	if text := r.Query("root"); text != "" {
		id, err := core.ParseID(text)
		kind, _ := s.o.Types.Canonical(id.Type())
		if err != nil || !id.IsResource() || !core.IsApplication(kind) && !core.IsEnvironment(kind) {
			return core.Errorf(core.CodeBadRequest, "invalid value %.80q for root: must be the id of an application or an environment", text).
				WithTarget("root")
		}
		root = id.WithType(kind)
	}
	defer s.o.Metrics.TrackStream()()
	return s.topology.ServeGraph(r.Context(), w, root)
}
