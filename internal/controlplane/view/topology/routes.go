package topology

import (
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

// API serves the streams of the topology and of graphs.
type API struct {
	Hub     *Hub
	Types   *manifest.Registry
	Metrics *telemetry.Metrics
}

// Routes adds the routes of the streams of the topology and of graphs.
func (s API) Routes(add auth.AddRoute) {
	watch := func(w http.ResponseWriter, r *armhttp.Request) error {
		defer s.Metrics.TrackStream()()
		return s.Hub.Serve(w, r)
	}
	add(strings.TrimPrefix(wire.TopologyPath, "/"), auth.Methods{"GET": auth.Stream.To(watch).As(quota.Streams)})
	add(strings.TrimPrefix(wire.GraphStreamPath, "/"), auth.Methods{"GET": auth.StreamOf("root").To(s.watchGraph).As(quota.Streams)})
}

// watchGraph serves the graph stream of an application, an environment or the installation.
func (s API) watchGraph(w http.ResponseWriter, r *armhttp.Request) error {
	root := armhttp.LocalPlane
	if text := r.Query("root"); text != "" {
		id, err := core.ParseID(text)
		kind, _ := s.Types.Canonical(id.Type())
		hasGraph := core.IsApplication(kind) || core.IsEnvironment(kind)
		if err != nil || !id.IsResource() || !hasGraph {
			return core.Errorf(core.CodeBadRequest, "invalid value %.80q for root: must be the id of an application or an environment", text).
				WithTarget("root")
		}
		root = id.WithType(kind)
	}
	found, err := AsksForFound(r)
	if err != nil {
		return err
	}

	defer s.Metrics.TrackStream()()
	return s.Hub.ServeGraph(r.Context(), w, root, found)
}
