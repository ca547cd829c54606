package offer

import (
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/provision"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/resource"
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
	add(armhttp.SystemPattern+"/effectiveRecipes", auth.Methods{
		"GET": auth.AtQuery("environment", auth.Read).To(s.listEffectiveRecipes).As(quota.Lists),
	})
}

// getCatalog serves the catalog of the environments that the caller may read.
func (s API) getCatalog(w http.ResponseWriter, r *armhttp.Request) (err error) {
	q := Query{Type: r.Query("type"), Recipe: r.Query("recipe")}
	environment := r.Query("environment")
	for _, text := range []string{q.Type, environment} {
		if err := core.CheckIDLength(text); err != nil {
			return err
		}
	}
	if environment != "" {
		if q.Environment, err = core.ParseID(environment); err != nil || !q.Environment.IsResource() {
			return core.Errorf(core.CodeBadRequest, "invalid value %.200q for environment: must be an id", environment).WithTarget("environment")
		}
	}
	source := Source{Store: s.Store, Types: s.Types, MayRead: auth.Viewer(r.Context())}
	source.Recipes, _ = s.Recipes.(Describer)
	catalog, err := source.Catalog(r.Context(), q)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, catalog)
}
