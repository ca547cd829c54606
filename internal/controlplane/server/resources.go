package server

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/provision"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/controlplane/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/services/project"
)

// resourceAPI serves the resources of every registered type.
type resourceAPI struct {
	deps
	cascader *cascader
	recipes  provision.Recipes
	topology *topology.Hub
	// installationGraph lets one request at a time read the whole store, which a caller with any role can ask for.
	installationGraph *share.Pool
}

// resourceRequest converts an HTTP request for a single resource, including its preconditions.
func resourceRequest(r *armhttp.Request) (resource.Request, error) {
	id, err := r.ID()
	if err != nil {
		return resource.Request{}, err
	}
	if !id.IsResource() {
		return resource.Request{}, core.Errorf(core.CodeMethodNotAllowed,
			"The request method '%s' is invalid: %s names a collection, and only a resource can be written.", r.Method, id)
	}
	return resource.Request{
		ID: id, APIVersion: r.APIVersion, Preconditions: r.Preconditions(), SystemData: r.SystemData(), Move: r.Move(), Visible: visibleTo(r),
		Drift: driftpolicy.Write{Force: r.ForceConflicts()}, Manager: r.Header.Get(wire.HeaderOwnerManager),
	}, nil
}

// visibleTo returns a function that reports whether the caller may read a resource.
func visibleTo(r *armhttp.Request) func(core.ID) bool {
	return func(id core.ID) bool { return auth.Viewer(r.Context())(id) }
}

// withoutCancel returns the context for short single-row store calls. They finish quickly, so watching for
// cancellation would cost more than it saves, and a write that has started should complete even if the client
// disconnects.
func withoutCancel(r *armhttp.Request) context.Context { return context.WithoutCancel(r.Context()) }

func (s *resourceAPI) get(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := r.ID()
	if err != nil {
		return err
	}
	if id.IsCollection() {
		return s.list(w, r, id)
	}
	a, err := s.provider.Get(withoutCancel(r), resource.Request{ID: id, APIVersion: r.APIVersion})
	if err != nil {
		return err
	}
	return armhttp.WriteResource(w, http.StatusOK, a.Resource, a.ETag)
}

func (s *resourceAPI) list(w http.ResponseWriter, r *armhttp.Request, collection core.ID) error {
	page, err := r.Page()
	if err != nil {
		return err
	}
	name := r.Query("name")
	if err := armhttp.CheckPrintable("name", name); err != nil {
		return err
	}
	req := resource.ListRequest{Collection: collection, APIVersion: r.APIVersion, Name: name, Page: page, Visible: auth.Viewer(r.Context())}
	return armhttp.StreamPage(w, r, func(yield func(any) error) (string, error) {
		return s.provider.List(r.Context(), req, func(res *wire.Resource) error { return yield(res) })
	})
}

func (s *resourceAPI) put(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := resourceRequest(r)
	if err != nil {
		return err
	}
	body, err := readPut(w, r, s.types)
	if err != nil {
		return err
	}
	req.Rerun = strings.EqualFold(r.Query("rerun"), "true")
	a, err := s.provider.Put(forChange(r, body), req, body)
	if err != nil {
		return err
	}
	return s.writeResult(w, r, req.ID, a, http.StatusCreated)
}

func (s *resourceAPI) patch(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := resourceRequest(r)
	if err != nil {
		return err
	}
	change, err := armhttp.ReadPatch(w, r)
	if err != nil {
		return err
	}
	identity, err := armhttp.CheckFields(w, r, change)
	if err != nil {
		return err
	}
	if err := checkIdentity(w, r, identity, s.types); err != nil {
		return err
	}
	a, err := s.provider.Patch(forChange(r, change), req, change)
	if err != nil {
		return err
	}
	return s.writeResult(w, r, req.ID, a, http.StatusAccepted)
}

// writeResult responds to a write. It returns status with polling headers if an operation was started, and 200
// otherwise.
func (s *resourceAPI) writeResult(w http.ResponseWriter, r *armhttp.Request, id core.ID, a resource.Response, status int) error {
	for _, warning := range a.Warnings {
		armhttp.Warn(w, warning)
	}
	if a.Operation == "" {
		return armhttp.WriteResource(w, http.StatusOK, a.Resource, a.ETag)
	}
	armhttp.SetAsync(w, r, id, a.Operation)
	return armhttp.WriteResource(w, status, a.Resource, a.ETag)
}

func (s *resourceAPI) delete(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := resourceRequest(r)
	if err != nil {
		return err
	}
	if wantsCascade(r) && s.provider.RefusesDeleteInUse(req.ID.Type()) {
		current, err := s.provider.Get(withoutCancel(r), resource.Request{ID: req.ID, APIVersion: req.APIVersion})
		if err == nil {
			if err := req.Preconditions.Check(req.ID, current.ETag); err != nil {
				return err
			}
			return s.cascader.start(w, r, deleteTarget{ID: current.Resource.ID})
		}
		if !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	req.Force, req.Retain = strings.EqualFold(r.Query("force"), "true"), strings.EqualFold(r.Query("retain"), "true")
	a, err := s.deleteAfterDependents(r, req)
	switch {
	case err != nil:
		return err
	case a.Missing:
		if err := s.plans.Withdraw(withoutCancel(r), req.ID); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
	case a.Operation == "":
		w.WriteHeader(http.StatusOK)
	default:
		armhttp.SetAsync(w, r, req.ID, a.Operation)
		w.WriteHeader(http.StatusAccepted)
	}
	return nil
}

// action serves POST {id}/{action}.
func (s *resourceAPI) action(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := r.ParentID()
	if err != nil {
		return err
	}
	name := r.Segments[len(r.Segments)-1]
	unknown := core.Errorf(core.CodeNotFound, "The request 'POST %s' is invalid: %s has no action %q.", r.URL.Path, id, name)
	if !id.IsResource() {
		return unknown
	}
	body, err := armhttp.ReadObject(w, r, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	if strings.EqualFold(name, "listSecrets") {
		secrets, err := s.provider.Secrets(r.Context(), resource.Request{ID: id, APIVersion: r.APIVersion})
		if err != nil {
			return err
		}
		w.Header().Set("Cache-Control", "no-store")
		return armhttp.WriteJSON(w, http.StatusOK, secrets)
	}
	getGraph, pin := strings.EqualFold(name, "getGraph"), strings.EqualFold(name, "pinRecipe")
	if !getGraph && !pin && !strings.EqualFold(name, "getMetadata") {
		return unknown
	}
	switch tv, err := s.types.Lookup(id.Type(), r.APIVersion); {
	case err != nil:
		return err
	case getGraph && tv.Type == project.TypeProject: // A project's services are in its resource group.
		return s.getGraph(w, r, id.Scope())
	case getGraph && (core.IsApplication(tv.Type) || core.IsEnvironment(tv.Type)):
		return s.getGraph(w, r, id.WithType(tv.Type))
	case pin && core.IsEnvironment(tv.Type):
		return s.pinRecipe(w, r, id.WithType(tv.Type), body)
	case core.IsEnvironment(tv.Type):
		return s.getRecipeMetadata(w, r, id.WithType(tv.Type), body)
	}
	return unknown
}

// pinRecipe serves the pinRecipe action of an environment. It returns a template path with its current digest, and
// changes nothing.
func (s *resourceAPI) pinRecipe(w http.ResponseWriter, r *armhttp.Request, id core.ID, body map[string]any) error {
	engine, ok := s.recipes.(*recipe.Engine)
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
	environment, _, err := s.store.Get(r.Context(), id)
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
func (s *resourceAPI) getRecipeMetadata(w http.ResponseWriter, r *armhttp.Request, id core.ID, body map[string]any) error {
	engine, ok := s.recipes.(recipeDescriber)
	if !ok {
		return core.Errorf(core.CodeNotFound, "this server does not run recipes and cannot read their parameters: use a server that runs workers")
	}
	resourceType, _ := body["resourceType"].(string)
	name, _ := body["name"].(string)
	if resourceType == "" {
		return core.Errorf(core.CodeInvalidContent, "resourceType is required: the type that the recipe is registered for").
			WithTarget("resourceType")
	}
	environment, _, err := s.store.Get(r.Context(), id)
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
