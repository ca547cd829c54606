package deployment

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/store"
)

// maxBodyBytes limits a request. It allows 4 MiB each for the template and its parameters.
const maxBodyBytes = 9 << 20

// apiVersionPattern accepts any Azure Resource Manager API version since 2016, when the formats served here
// were introduced.
var apiVersionPattern = regexp.MustCompile(`^(201[6-9]|20[2-9]\d)-\d\d-\d\d(-preview)?$`)

// handler serves the routes that deployments and stacks have in common. Its fields are their differences.
type handler struct {
	*Service
	resourceType string
	// noun and versions are used in error messages.
	noun, versions string
	checkID        func(core.ID) error
	readBody       func(ctx context.Context, w http.ResponseWriter, id core.ID, raw []byte) (*request, error)
	// busy returns the error for a write during an operation.
	busy     func(id core.ID, operation string) error
	response func(context.Context, core.Resource) (any, error)
	// filtersByState enables the $filter parameter of lists.
	filtersByState bool
}

// An idHandler serves a request for one deployment or stack, and a rowHandler for one that must exist.
type (
	idHandler  func(w http.ResponseWriter, r *armhttp.Request, id core.ID) error
	rowHandler func(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error
)

// action is served at POST {id}/{name} to callers who are allowed the verb.
type action struct {
	name  string
	verb  auth.Verb
	serve idHandler
}

const (
	planePattern = "planes/{planeType}/{plane}"
	groupPattern = planePattern + "/resourcegroups/{group}"
)

// addRoutes registers the list routes, the actions, GET, PUT and the given additional methods.
func (h handler) addRoutes(add func(string, auth.Methods), methods auth.Methods, actions []action) {
	collection := "/providers/" + h.resourceType
	list := auth.AtScope(auth.Discover).To(h.versioned(h.list)).As(quota.Lists)
	add(planePattern+collection, auth.Methods{"GET": list})
	add(groupPattern+collection, auth.Methods{"GET": list})

	methods["GET"] = h.endpoint(auth.Read, h.withRow(h.get))
	methods["PUT"] = h.endpoint(auth.Write, h.submit).As(quota.Submissions)
	add(groupPattern+collection+"/{name}", methods)

	verbs := map[string]auth.Verb{}
	for _, a := range actions {
		verbs[a.name] = a.verb
	}
	post := auth.Actions(verbs).To(h.withID(h.dispatch(actions))).As(quota.Evaluations.ForActions("validate", "whatIf", arm.ActionDeclare))
	add(groupPattern+collection+"/{name}/{action}", auth.Methods{"POST": post.Within(boundary.InHandler)})
}

func (h handler) endpoint(verb auth.Verb, serve idHandler) auth.Endpoint {
	return auth.AtNamed(h.resourceType, verb).To(h.withID(serve)).Within(boundary.InHandler)
}

func (h handler) versioned(serve armhttp.Handler) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		if !apiVersionPattern.MatchString(r.APIVersion) {
			return core.Errorf(core.CodeInvalidAPIVersion, "API version '%s' for type '%s' is not supported. The supported api-versions are %s.",
				r.APIVersion, h.resourceType, h.versions).WithTarget(h.resourceType)
		}
		return serve(w, r)
	}
}

// withID checks the API version and the id at the start of the request's path.
func (h handler) withID(serve idHandler) armhttp.Handler {
	segments := len(strings.Split(groupPattern+"/providers/"+h.resourceType+"/{name}", "/"))
	return h.versioned(func(w http.ResponseWriter, r *armhttp.Request) error {
		path := *r
		path.Segments = r.Segments[:segments]
		id, err := path.ID()
		if err != nil {
			return err
		}
		id = id.WithType(h.resourceType)
		if err := h.checkID(id); err != nil {
			return err
		}
		return serve(w, r, id)
	})
}

func (h handler) withRow(serve rowHandler) idHandler {
	return func(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
		stored, live, err := h.load(r.Context(), id)
		if err != nil {
			return err
		}
		return serve(w, r, asShown(stored, live))
	}
}

func (h handler) load(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, live, err := h.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return r, nil, core.Errorf(core.CodeNotFound, "%s %s does not exist", h.noun, id).WithTarget(id.String())
	}
	return r, live, err
}

func (h handler) dispatch(actions []action) idHandler {
	return func(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
		var names []string
		for _, a := range actions {
			if strings.EqualFold(r.Vars["action"], a.name) {
				return a.serve(w, r, id)
			}
			names = append(names, a.name)
		}
		last := len(names) - 1
		return core.Errorf(core.CodeNotFound, "The request 'POST %s' is invalid: a %s has no action %q; it has %s and %s.",
			r.URL.Path, h.noun, r.Vars["action"], strings.Join(names[:last], ", "), names[last])
	}
}

func (h handler) get(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error {
	return h.respond(w, r, http.StatusOK, stored)
}

func (h handler) respond(w http.ResponseWriter, r *armhttp.Request, status int, stored core.Resource) error {
	out, err := h.response(r.Context(), stored)
	if err != nil {
		return err
	}
	if stored.ETag != "" {
		w.Header().Set("ETag", strconv.Quote(stored.ETag))
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, status, out)
}

var stateFilter = regexp.MustCompile(`(?i)^\s*provisioningState\s+eq\s+'([A-Za-z]+)'\s*$`)

// list responds with a page of the rows in a scope that the caller may see.
func (h handler) list(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := r.ID()
	if err != nil {
		return err
	}
	state := ""
	if filter := r.Query("$filter"); filter != "" && h.filtersByState {
		m := stateFilter.FindStringSubmatch(filter)
		if m == nil {
			return core.Errorf(core.CodeBadRequest, "unsupported $filter %q: deployments can only be filtered by provisioningState eq '<state>'",
				filter).WithTarget("$filter")
		}
		state = m[1]
	}
	page, err := r.Page()
	if err != nil {
		return err
	}
	if _, _, err := h.o.Store.Get(r.Context(), id.Scope()); err != nil {
		return err
	}
	q := store.Query{Scope: id.Scope(), Type: h.resourceType, Limit: page.Limit, After: page.After}
	visible := auth.Viewer(r.Context())
	return armhttp.StreamPage(w, r, func(yield func(any) error) (string, error) {
		return store.VisitPage(r.Context(), h.o.Store, q, func(stored core.Resource, _ []core.Output) error {
			if !visible(stored.ID) || state != "" && !strings.EqualFold(deploymentState(stored.State), state) {
				return nil
			}
			if !stored.State.Terminal() && IsStack(stored.ID) { // A page has no operations.
				if now, live, err := h.o.Store.Get(r.Context(), stored.ID); err == nil {
					stored = asShown(now, live)
				}
			}
			out, err := h.response(r.Context(), stored)
			if err != nil {
				return err
			}
			return yield(out)
		})
	})
}

func (h handler) exportTemplate(w http.ResponseWriter, _ *armhttp.Request, stored core.Resource) error {
	text, err := h.openTemplate(stored)
	if err != nil {
		return err
	}
	if !json.Valid(text) { // A template that came as a string or from a link may have comments.
		value, err := template.ReadFile(text)
		if err != nil {
			return err
		}
		if text, err = json.Marshal(template.Export(value)); err != nil {
			return err
		}
	}
	out := arm.ExportedTemplate{Template: text}
	if IsStack(stored.ID) {
		f, _, err := readStack(stored)
		if err != nil {
			return err
		}
		out.TemplateLink = f.TemplateLink
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}
