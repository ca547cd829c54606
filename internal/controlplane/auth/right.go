package auth

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/core"
)

// Endpoint is the handler of a route and a method, with the right that it takes.
type Endpoint struct {
	Right Right
	Serve armhttp.Handler
	// Class says which of the caller's request limits applies.
	Class quota.Class
}

// As returns the endpoint with the given class.
func (e Endpoint) As(class quota.Class) Endpoint {
	e.Class = class
	return e
}

// Methods are the endpoints of a route by HTTP method.
type Methods = map[string]Endpoint

// Right says who may call an endpoint. The zero Right is for root alone.
type Right struct {
	callers callers
	// stream says that the response has no end.
	stream bool
	// want is the access that the caller's roles must allow.
	want func(r *armhttp.Request) (want, error)
}

type callers int

const (
	byRoles callers = iota
	everybody
	authenticated
	byMembership
)

// To returns the endpoint that serves callers who have the right.
func (right Right) To(serve armhttp.Handler) Endpoint { return Endpoint{Right: right, Serve: serve} }

// Rights that do not depend on an id.
var (
	// RootOnly is the zero Right.
	RootOnly Right
	// Public needs no authentication.
	Public = Right{callers: everybody}
	// Authenticated is for every authenticated caller, with or without a role.
	Authenticated = Right{callers: authenticated}
	// Membership leaves the decision to the handler, which makes it by the members
	// of an organization and audits it with [Caller.Decided].
	Membership = Right{callers: byMembership}
	// AnyRole is for callers who have some role somewhere.
	AnyRole = Right{want: func(*armhttp.Request) (want, error) { return want{Access: Access{Verb: Discover}}, nil }}
	// Stream is AnyRole for an answer that lasts.
	Stream = Right{want: AnyRole.want, stream: true}
)

// Refuse is the right of an invalid request: it refuses every authenticated caller with err.
func Refuse(err error) Right {
	return Right{want: func(*armhttp.Request) (want, error) { return want{}, err }}
}

// scopeOf is the plane or the resource group in the variables of a route.
func scopeOf(r *armhttp.Request) core.ID {
	id := core.ID{Plane: core.Segment{Type: r.Vars["planeType"], Name: r.Vars["plane"]}}
	if group, ok := r.Vars["group"]; ok {
		id.Scopes = []core.Segment{{Type: "resourceGroups", Name: group}}
	}
	return id
}

// AtScope takes a verb at the route's {group} or, if it has none, at its {plane}.
func AtScope(v Verb) Right {
	return Right{want: func(r *armhttp.Request) (want, error) { return want{Access: Access{v, scopeOf(r)}}, nil }}
}

// AtOperation takes a verb at the resource of the route's {operation}.
func AtOperation(v Verb) Right {
	return Right{want: func(r *armhttp.Request) (want, error) {
		return want{Access: Access{v, scopeOf(r)}, operation: r.Vars["operation"]}, nil
	}}
}

// AtNamed takes a verb at the resource of a type that has the route's {name}. The
// ids in the body take no right: it is for deployments and stacks, which ask the
// [Authorizer] for each resource that they use.
func AtNamed(resourceType string, v Verb) Right {
	return Right{want: func(r *armhttp.Request) (want, error) {
		return want{Access: Access{v, scopeOf(r).Resource(resourceType, r.Vars["name"])}}, nil
	}}
}

// AtResource takes a verb at the resource that the path names and, for a write,
// the rights to the ids in the body. Reading a collection takes Discover, because
// lists show only what the caller may read.
func AtResource(v Verb) Right {
	return Right{want: func(r *armhttp.Request) (want, error) {
		id, err := r.ID()
		if v == Read && id.IsCollection() {
			return want{Access: Access{Discover, id.Scope()}}, err
		}
		return want{Access: Access{v, id}, body: v == Write}, err
	}}
}

// Actions is the right of POST {id}/{action}: each action takes its verb at the
// id. An action that is not listed is for root alone.
func Actions(verbs map[string]Verb) Right {
	return Right{want: func(r *armhttp.Request) (want, error) {
		for action, v := range verbs {
			if strings.EqualFold(action, r.Segments[len(r.Segments)-1]) {
				id, err := r.ParentID()
				return want{Access: Access{v, id}}, err
			}
		}
		return rootOnly, nil
	}}
}

var rootOnly = want{Access: Access{Verb: Administer}}

// wanted returns the access that a request needs on a route with the given right.
func (h *Authorizer) wanted(r *armhttp.Request, right Right) (want, error) {
	if right.want == nil {
		return rootOnly, nil
	}
	w, err := right.want(r)
	w.Access = h.effective(w.Access)
	if r.Method == http.MethodDelete && strings.EqualFold(r.Query("cascade"), "true") {
		w.ID = core.ID{Plane: w.ID.Plane} // The dependents can be in any group.
	}
	return w, err
}

// effective resolves an alias of the id's type, and turns a change of a governed
// type into Govern.
func (h *Authorizer) effective(a Access) Access {
	if name, ok := h.o.Canonical(a.ID.Type()); ok {
		a.ID = a.ID.WithType(name)
	}
	if (a.Verb == Write || a.Verb == Delete) && Governs(a.ID.Type()) {
		a.Verb = Govern
	}
	return a
}

// want is what a request asks for, as its route's [Right] says.
type want struct {
	Access
	// operation names the operation whose resource decides, in place of ID.
	operation string
	// body says that the body may name owners and other resources.
	body bool
}

// governed are the types that decide over others: with whose rights recipes
// run, which recipes those are, and who may do what. All of System.* is, too.
var governed = []string{
	"applications.core/environments", "radius.core/environments", "radius.core/recipepacks",
	"radius.core/terraformsettings", "radius.core/bicepsettings",
	"radial.services/organizations", "radial.services/projects", "radial.services/retirednames",
}

// Governs reports whether a type decides over others: to write it takes Govern.
func Governs(resourceType string) bool {
	t := strings.ToLower(resourceType)
	return strings.HasPrefix(t, "system.") || slices.Contains(governed, t)
}
