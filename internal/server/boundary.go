package server

import (
	"fmt"
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
)

// addRoute registers a route. Like [http.ServeMux], it panics for an invalid one, so that no test of the server passes with it.
func (s *Server) addRoute(pattern string, methods auth.Methods) {
	for method, endpoint := range methods {
		if endpoint.Boundary == boundary.Undeclared && method != http.MethodGet && method != http.MethodHead {
			panic(fmt.Sprintf("the route %s %s declares no boundary: call Within on its endpoint", method, pattern))
		}
	}
	s.routes.Handle(pattern, methods)
}

// applyBoundary puts the boundary of a request into its context, and checks it if the route leaves that to the server.
func (s *Server) applyBoundary(r *armhttp.Request, enforcement boundary.Enforcement) error {
	within, err := boundary.Parse(r.Header)
	if err != nil {
		return err
	}
	if within.IsZero() {
		return nil
	}

	r.Request = r.WithContext(boundary.With(r.Context(), within))
	if enforcement != boundary.AtParent {
		return nil
	}
	parent, err := r.ParentID()
	if err != nil {
		return err
	}
	return within.CheckStored(r.Context(), s.store, parent)
}
