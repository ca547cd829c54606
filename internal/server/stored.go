package server

import (
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
)

// sendStored implements [plan.API].Send.
func (s *Server) sendStored(from *armhttp.Request, stored *http.Request) error {
	r, endpoint := s.Route(stored)
	r.Author = from.Author
	if caller := auth.From(r.Context()); caller != nil {
		if err := caller.Authorize(unheard{}, r, endpoint.Permission); err != nil {
			return err
		}
	}
	return s.requests.Serve(endpoint.Class, endpoint.Serve, unheard{}, r)
}

// unheard discards the response to a request that a plan has stored. The plan itself reports the outcome.
type unheard struct{}

func (unheard) Header() http.Header { return http.Header{} }

func (unheard) Write(b []byte) (int, error) { return len(b), nil }

func (unheard) WriteHeader(int) {}
