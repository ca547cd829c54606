package offer

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// listEffectiveRecipes serves [arm.EffectiveRecipesPath].
func (s API) listEffectiveRecipes(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, only := r.Context(), r.Query("environment")
	if only == "" {
		return armhttp.WritePage(w, "", func(yield func(any) error) error { return s.visitEffectiveRecipes(ctx, yield) })
	}

	id, err := core.ParseID(only)
	if err != nil || !id.IsResource() || !core.IsEnvironment(id.Type()) {
		return core.Errorf(core.CodeBadRequest, "invalid value %.200q for environment: must be the id of one", only).WithTarget("environment")
	}

	report, err := s.effectiveRecipes(ctx, id)
	if err != nil {
		return err
	}
	return armhttp.WriteList(w, []arm.EnvironmentRecipes{report})
}

// visitEffectiveRecipes yields the report of each environment that the caller may read. Only one is in memory at a time.
func (s API) visitEffectiveRecipes(ctx context.Context, yield func(any) error) error {
	mayRead := auth.Viewer(ctx)

	for _, environmentType := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		for environment, err := range store.All(ctx, s.Store, store.Query{Type: environmentType, Fields: store.OnlyID}) {
			if err != nil {
				return err
			}
			if !mayRead(environment.ID) {
				continue
			}

			report, err := s.effectiveRecipes(ctx, environment.ID)
			if core.IsCode(err, core.CodeNotFound) {
				continue // It has just been deleted.
			}
			if err != nil {
				return err
			}

			if err := yield(report); err != nil {
				return err
			}
		}
	}
	return nil
}

// effectiveRecipes reports on an environment that the caller may read.
func (s API) effectiveRecipes(ctx context.Context, id core.ID) (arm.EnvironmentRecipes, error) {
	reader := shownReader{provider: s.Provider}
	environment, err := reader.read(ctx, id)
	if err != nil {
		return arm.EnvironmentRecipes{}, err
	}

	mayRead := auth.Viewer(ctx)
	return recipe.Effective(ctx, environment, s.Types.Canonical, func(ctx context.Context, pack core.ID) (core.Resource, error) {
		if !mayRead(pack) {
			return core.Resource{}, core.Errorf(core.CodeForbidden, "you may not read %s: ask an owner of its group for the role Reader", pack)
		}
		return reader.read(ctx, pack)
	})
}

// shownReader reads the resources of one report, which are in memory at the same time.
type shownReader struct {
	provider *resource.Provider
	bytes    int
}

// read returns a resource with the properties that a GET shows.
func (s *shownReader) read(ctx context.Context, id core.ID) (core.Resource, error) {
	r, _, err := s.provider.Store.Get(ctx, id)
	if err != nil {
		return core.Resource{}, err
	}

	s.bytes += resource.DecodedBytes(r)
	if err := budget.From(ctx).Need(s.bytes); err != nil {
		return core.Resource{}, err
	}

	shown, err := s.provider.Shown(r)
	if err != nil {
		return core.Resource{}, err
	}
	r.Properties, err = jsonvalue.Encode(shown["properties"])
	return r, err
}
