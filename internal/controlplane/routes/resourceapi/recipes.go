package resourceapi

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// pinRecipe serves the pinRecipe action of an environment. It returns a template path with its current digest, and
// changes nothing.
func (s *API) pinRecipe(w http.ResponseWriter, r *armhttp.Request, id core.ID, body map[string]any) error {
	engine, ok := s.Recipes.(*recipe.Engine)
	if !ok {
		return core.Errorf(core.CodeNotFound, "this server does not run recipes and cannot pin them: use a server that runs workers")
	}
	def := recipe.Definition{PlainHTTP: body["plainHttp"] == true}
	def.Kind, _ = body["templateKind"].(string)
	def.Path, _ = body["templatePath"].(string)
	def.Version, _ = body["templateVersion"].(string)
	if def.Kind == "" || def.Path == "" {
		return core.Errorf(core.CodeInvalidContent, "templateKind and templatePath are required: give them as in a recipe's registration")
	}
	environment, _, err := s.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	ctx := r.Context()
	path, err := engine.Pin(ctx, environment, def)
	switch code := core.CodeOf(err); code {
	case core.CodeRecipeDownload, core.CodeRecipeInvalid, recipeconfig.CodeSettings, recipeconfig.CodeSecret:
		err = core.Errorf(core.CodeBadRequest, "cannot pin the recipe (%s): %w", code, err)
	}
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{"templatePath": path})
}

// recipeDescriber returns the parameters of a registered recipe. [recipe.Engine] implements it.
type recipeDescriber interface {
	Parameters(
		ctx context.Context, environment core.Resource, resourceType, name string,
	) (recipe.Definition, map[string]json.RawMessage, error)
	Digest(ctx context.Context, d recipe.Definition) (string, error)
}

// getRecipeMetadata serves the getMetadata action of an environment. It fetches a recipe's template and returns
// the recipe with the parameters that the template declares.
func (s *API) getRecipeMetadata(w http.ResponseWriter, r *armhttp.Request, id core.ID, body map[string]any) error {
	engine, ok := s.Recipes.(recipeDescriber)
	if !ok {
		return core.Errorf(core.CodeNotFound, "this server does not run recipes and cannot read their parameters: use a server that runs workers")
	}
	resourceType, _ := body["resourceType"].(string)
	name, _ := body["name"].(string)
	if resourceType == "" {
		return core.Errorf(core.CodeInvalidContent, "resourceType is required: the type that the recipe is registered for").
			WithTarget("resourceType")
	}
	environment, _, err := s.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	ctx := r.Context()
	def, parameters, err := engine.Parameters(ctx, environment, resourceType, name)
	if err != nil {
		return err
	}
	if parameters == nil {
		parameters = map[string]json.RawMessage{}
	}
	metadata := map[string]any{
		"name": def.Name, "resourceType": resourceType, "templateKind": def.Kind, "templatePath": def.Path,
		"templateVersion": def.Version, "plainHttp": def.PlainHTTP, "parameters": parameters,
	}
	if body["digest"] == true {
		if metadata["digest"], err = engine.Digest(ctx, def); err != nil {
			return err
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, metadata)
}
