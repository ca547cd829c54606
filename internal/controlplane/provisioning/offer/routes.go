package offer

import (
	"cmp"
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// API serves the catalog and the effective recipes.
type API struct {
	Store    store.Store
	Types    *manifest.Registry
	Recipes  provision.Recipes
	Provider *resource.Provider
}

// Routes adds their routes.
func (s API) Routes(add auth.AddRoute) {
	add(armhttp.SystemPattern+"/catalog", auth.Methods{"GET": auth.AnyRole.To(s.getCatalog).As(quota.Lists)})
	add(armhttp.SystemPattern+"/catalog/schema", auth.Methods{"GET": auth.AnyRole.To(s.getSchema).As(quota.Lists)})
	add(armhttp.SystemPattern+"/catalog/validate", auth.Methods{
		"POST": auth.AnyRole.To(s.validate).As(quota.Evaluations).Within(boundary.Exempt),
	})
	add(armhttp.SystemPattern+"/effectiveRecipes", auth.Methods{
		"GET": auth.AtQuery("environment", auth.Read).To(s.listEffectiveRecipes).As(quota.Lists),
	})
}

func readQuery(r *armhttp.Request) (q Query, err error) {
	q = Query{Type: r.Query("type"), Recipe: r.Query("recipe")}
	environment := r.Query("environment")
	if err := cmp.Or(core.CheckIDLength(q.Type), core.CheckIDLength(environment)); err != nil || environment == "" {
		return q, err
	}
	if q.Environment, err = core.ParseID(environment); err != nil || !q.Environment.IsResource() {
		return q, core.Errorf(core.CodeBadRequest, "invalid value %.200q for environment: must be an id", environment).WithTarget("environment")
	}
	return q, nil
}

// source returns what the caller may read.
func (s API) source(ctx context.Context) Source {
	source := Source{Store: s.Store, Types: s.Types, MayRead: auth.Viewer(ctx), MayGovern: auth.May(ctx, auth.Govern)}
	source.Recipes, _ = s.Recipes.(Describer)
	return source
}

// getCatalog serves the catalog of the environments that the caller may read.
func (s API) getCatalog(w http.ResponseWriter, r *armhttp.Request) error {
	q, err := readQuery(r)
	if err != nil {
		return err
	}
	catalog, err := s.source(r.Context()).Catalog(r.Context(), q)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, catalog)
}

// getSchema serves that catalog as a JSON Schema.
func (s API) getSchema(w http.ResponseWriter, r *armhttp.Request) error {
	q, err := readQuery(r)
	if err != nil {
		return err
	}
	schema, err := s.source(r.Context()).Schema(r.Context(), q)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, schema)
}

// validate serves the mistakes in the request for a new resource.
func (s API) validate(w http.ResponseWriter, r *armhttp.Request) error {
	q, err := readQuery(r)
	if err != nil {
		return err
	}
	body, err := armhttp.ReadPut(w, r)
	if err != nil {
		return err
	}
	id, err := core.ParseID(body.ID)
	if err != nil || !id.IsResource() || core.CheckIDLength(body.ID) != nil || body.Owner == nil || q.Environment.IsZero() {
		return core.Errorf(core.CodeBadRequest, "a validation needs the parameter environment, and a resource with its id and its owner")
	}

	mistakes, err := s.source(r.Context()).Validate(r.Context(), s.Provider, q.Environment, id, body)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, arm.Page[core.Error]{Value: append([]core.Error{}, mistakes...)})
}
