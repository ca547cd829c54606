package server

import (
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/constraint"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/core"
)

func (s *Server) ruleRoutes(add addRoute) {
	add(systemPattern+"/ruleReport", methods{"GET": auth.AnyRole.To(s.getRuleReport).As(quota.Lists)})
	add(systemPattern+"/valuesReport", methods{"GET": auth.AnyRole.To(s.getValuesReport).As(quota.Lists)})
}

// getRuleReport serves the resources that break a rule or a lock, as far as the caller may read them.
func (s *Server) getRuleReport(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	mayReadSecrets := func(id core.ID) bool {
		caller := auth.From(ctx)
		if caller == nil {
			return true
		}
		allowed, err := s.o.Auth.May(ctx, caller.Identity, auth.Access{Verb: auth.Secrets, ID: id})
		return err == nil && allowed
	}
	report, err := constraint.New(s.provider, s.rules).Report(ctx, constraint.Reader{Properties: auth.Viewer(ctx), Secrets: mayReadSecrets})
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, report)
}

// getValuesReport serves the resources whose values change at their next write, as far as the caller may read them.
func (s *Server) getValuesReport(w http.ResponseWriter, r *armhttp.Request) error {
	report, err := s.resources.ValuesReport(r.Context(), auth.Viewer(r.Context()))
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, report)
}
