package server

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/controlplane/project"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// resourceAPI serves the resources of every registered type.
type resourceAPI struct {
	deps
	cascader *cascader
	recipes  resource.Recipes
}

// request is a request on one resource, with its preconditions.
func request(r *armhttp.Request) (resource.Request, error) {
	id, err := r.ID()
	if err != nil {
		return resource.Request{}, err
	}
	if !id.IsResource() {
		return resource.Request{}, core.Errorf(core.CodeMethodNotAllowed,
			"The request method '%s' is invalid: %s names a collection, and only a resource can be written.", r.Method, id)
	}
	return resource.Request{ID: id, APIVersion: r.APIVersion, Preconditions: r.Preconditions(), SystemData: r.SystemData()}, nil
}

// short is the context of the few statements on one row that a request makes.
// They end by themselves within moments, and a write that has begun is finished
// also for a client that went away; watching for that costs more than they do.
func short(r *armhttp.Request) context.Context { return context.WithoutCancel(r.Context()) }

func (s *resourceAPI) get(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := r.ID()
	if err != nil {
		return err
	}
	if id.IsCollection() {
		return s.list(w, r, id)
	}
	a, err := s.provider.Get(short(r), resource.Request{ID: id, APIVersion: r.APIVersion})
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
	found, next, err := s.provider.List(r.Context(), collection, r.APIVersion, name, page)
	if err != nil {
		return err
	}
	visible := auth.Viewer(r.Context())
	found = slices.DeleteFunc(found, func(res wire.Resource) bool {
		id, err := core.ParseID(res.ID)
		return err != nil || !visible(id)
	})
	return writePage(w, found, r.NextLink(next))
}

func (s *resourceAPI) put(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := request(r)
	if err != nil {
		return err
	}
	body, err := readPut(w, r, s.types)
	if err != nil {
		return err
	}
	a, err := s.provider.Put(short(r), req, body)
	if err != nil {
		return err
	}
	return s.written(w, r, req.ID, a, http.StatusCreated)
}

func (s *resourceAPI) patch(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := request(r)
	if err != nil {
		return err
	}
	change, err := armhttp.ReadPatch(w, r)
	if err != nil {
		return err
	}
	identity, err := armhttp.CheckMembers(change)
	if err != nil {
		return err
	}
	if err := checkIdentity(r, identity, s.types); err != nil {
		return err
	}
	a, err := s.provider.Patch(short(r), req, change)
	if err != nil {
		return err
	}
	return s.written(w, r, req.ID, a, http.StatusAccepted)
}

// written answers a write: status with the headers to follow where an operation
// runs, 200 where the write is complete.
func (s *resourceAPI) written(w http.ResponseWriter, r *armhttp.Request, id core.ID, a resource.Answer, status int) error {
	if a.Operation == "" {
		return armhttp.WriteResource(w, http.StatusOK, a.Resource, a.ETag)
	}
	armhttp.SetAsync(w, r, id, a.Operation)
	return armhttp.WriteResource(w, status, a.Resource, a.ETag)
}

func (s *resourceAPI) delete(w http.ResponseWriter, r *armhttp.Request) error {
	req, err := request(r)
	if err != nil {
		return err
	}
	if cascades(r) && s.provider.RefusesDeleteInUse(req.ID.Type()) {
		current, err := s.provider.Get(short(r), resource.Request{ID: req.ID, APIVersion: req.APIVersion})
		if err == nil {
			if err := req.Preconditions.Check(req.ID, current.ETag); err != nil {
				return err
			}
			return s.cascader.start(w, r, target{ID: current.Resource.ID})
		}
		if !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	a, err := s.deleteAfterUsers(r, req)
	switch {
	case err != nil:
		return err
	case a.Missing:
		w.WriteHeader(http.StatusNoContent)
	case a.Operation == "":
		w.WriteHeader(http.StatusOK)
	default:
		armhttp.SetAsync(w, r, req.ID, a.Operation)
		w.WriteHeader(http.StatusAccepted)
	}
	return nil
}

// action answers POST {id}/{action}.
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
	getGraph := strings.EqualFold(name, "getGraph")
	if !getGraph && !strings.EqualFold(name, "getMetadata") {
		return unknown
	}
	switch tv, err := s.types.Lookup(id.Type(), r.APIVersion); {
	case err != nil:
		return err
	case getGraph && tv.Type == project.TypeProject: // Its resource group holds its services.
		return s.graph(w, r, id.Scope())
	case getGraph && (application.IsApplication(tv.Type) || application.IsEnvironment(tv.Type)):
		return s.graph(w, r, id.WithType(tv.Type))
	case application.IsEnvironment(tv.Type):
		return s.recipe(w, r, id.WithType(tv.Type), body)
	}
	return unknown
}

// describer tells what a registered recipe takes; [recipe.Engine] does.
type describer interface {
	Parameters(
		ctx context.Context, environment core.Resource, resourceType, name string,
	) (recipe.Definition, map[string]json.RawMessage, error)
}

// recipe answers getMetadata of an environment: one of its recipes, with the
// parameters that the template declares, which is fetched for it.
func (s *resourceAPI) recipe(w http.ResponseWriter, r *armhttp.Request, id core.ID, body map[string]any) error {
	engine, ok := s.recipes.(describer)
	if !ok {
		return core.Errorf(core.CodeNotFound, "this server runs no recipes, so it cannot tell their parameters: ask one that has workers")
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
	def, parameters, err := engine.Parameters(r.Context(), environment, resourceType, name)
	if err != nil {
		return err
	}
	if parameters == nil {
		parameters = map[string]json.RawMessage{}
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{
		"name": def.Name, "resourceType": resourceType, "templateKind": def.Kind, "templatePath": def.Path,
		"templateVersion": def.Version, "plainHttp": def.PlainHTTP, "parameters": parameters,
	})
}

func (s *resourceAPI) graph(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	root, _, err := s.store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	g, err := s.store.Graph(r.Context(), root.ID)
	if err != nil {
		return err
	}
	return armhttp.WriteEach(w, http.StatusOK, "resources", func(yield func(any) error) error {
		if auth.From(r.Context()) == nil {
			return graph.Each(g, root.ID, func(node wire.GraphResource) error { return yield(node) })
		}
		// Members may stand in groups of others, which lists do not show either. To
		// what a resource itself connects, it says in its properties.
		visible := auth.Viewer(r.Context())
		hidden := func(id string) bool {
			parsed, err := core.ParseID(id)
			return err != nil || !visible(parsed)
		}
		return graph.Each(g, root.ID, func(node wire.GraphResource) error {
			if hidden(node.ID) {
				return nil
			}
			node.Connections = slices.DeleteFunc(node.Connections, func(c wire.GraphConnection) bool {
				return c.Direction == graph.Inbound && hidden(c.ID)
			})
			return yield(node)
		})
	})
}
