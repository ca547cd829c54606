package constraint

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
)

// API serves the reports on rules and values.
type API struct {
	Provider  *resource.Provider
	Rules     rule.Evaluator
	Resources *provision.Controller
	Auth      *auth.Authorizer
	// Elsewhere returns a test for whether a resource is known to belong to other namespaces than the named one.
	Elsewhere func(ctx context.Context, namespace string) (func(core.ID) bool, error)
}

// Routes adds the routes of the reports on rules and values.
func (s API) Routes(add auth.AddRoute) {
	add(armhttp.SystemPattern+"/ruleReport", auth.Methods{"GET": auth.AnyRole.To(s.getRuleReport).As(quota.Lists)})
	add(armhttp.SystemPattern+"/valuesReport", auth.Methods{"GET": auth.AnyRole.To(s.getValuesReport).As(quota.Lists)})
}

// getRuleReport serves the resources that break a rule or a lock, as far as the caller may read them.
func (s API) getRuleReport(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	mayReadSecrets := func(id core.ID) bool {
		caller := auth.From(ctx)
		if caller == nil {
			return true
		}
		allowed, err := s.Auth.May(ctx, caller.Identity, auth.Access{Verb: auth.Secrets, ID: id})
		return err == nil && allowed
	}
	without, err := s.exclusionOf(r)
	if err != nil {
		return err
	}
	report, err := New(s.Provider, s.Rules).Report(ctx, Reader{Properties: auth.Viewer(ctx), Secrets: mayReadSecrets}, without)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, report)
}

// getValuesReport serves the resources whose values change at their next write, as far as the caller may read them.
func (s API) getValuesReport(w http.ResponseWriter, r *armhttp.Request) error {
	without, err := s.exclusionOf(r)
	if err != nil {
		return err
	}
	report, err := s.Resources.ValuesReport(r.Context(), auth.Viewer(r.Context()), without)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, report)
}

// exclusionOf returns what the parameter namespace leaves out of a report.
func (s API) exclusionOf(r *armhttp.Request) (provision.Exclusion, error) {
	if namespace := r.Query("namespace"); namespace != "" {
		return s.Elsewhere(r.Context(), namespace)
	}
	return nil, nil
}
