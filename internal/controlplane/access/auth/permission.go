package auth

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
)

// Endpoint is the handler of a route and a method, with the permission that it requires.
type Endpoint struct {
	Permission Permission
	Serve      armhttp.Handler
	// Class selects which of the caller's request limits applies.
	Class quota.Class
	// Boundary says where a request is kept inside the environment that it names.
	Boundary boundary.Enforcement
}

// Within returns the endpoint with the given enforcement of its boundary.
func (e Endpoint) Within(enforcement boundary.Enforcement) Endpoint {
	e.Boundary = enforcement
	return e
}

// As returns the endpoint with the given class.
func (e Endpoint) As(class quota.Class) Endpoint {
	e.Class = class
	return e
}

// Methods are the endpoints of a route by HTTP method.
type Methods = map[string]Endpoint

// Permission defines which callers may use an endpoint. The zero value allows only root.
type Permission struct {
	callers callers
	// stream is true if the response is a long-lived stream.
	stream bool
	// requirement returns the access that the caller's roles must allow.
	requirement func(r *armhttp.Request) (requirement, error)
}

type callers int

const (
	byRoles callers = iota
	everybody
	authenticated
	byMembership
	byCluster
	byRolesOrBackupAccount
)

// To returns an endpoint that serves the callers who have the permission.
func (permission Permission) To(serve armhttp.Handler) Endpoint {
	return Endpoint{Permission: permission, Serve: func(w http.ResponseWriter, r *armhttp.Request) error {
		if c := From(r.Context()); c != nil && c.absent != nil {
			// The handler may have a more precise error. It succeeds only if another tenant has just created the resource.
			return cmp.Or(serve(discard{}, r), c.absent)
		}
		return serve(w, r)
	}}
}

// discard is a response that reaches nobody. It cannot be flushed, so a stream ends at once.
type discard struct{}

// Header implements [http.ResponseWriter].
func (discard) Header() http.Header { return http.Header{} }

// Write implements [http.ResponseWriter].
func (discard) Write(b []byte) (int, error) { return len(b), nil }

// WriteHeader implements [http.ResponseWriter].
func (discard) WriteHeader(int) {}

// These permissions do not depend on an id.
var (
	// RootOnly allows only root.
	RootOnly Permission
	// Public needs no authentication.
	Public = Permission{callers: everybody}
	// Authenticated is for every authenticated caller, with or without a role.
	Authenticated = Permission{callers: authenticated}
	// Membership leaves the decision to the handler, which checks the members of an organization and audits the
	// result with [Caller.AuditDecision].
	Membership = Permission{callers: byMembership}
	// AnyRole is for callers who have at least one role, at any scope.
	AnyRole = Permission{requirement: func(*armhttp.Request) (requirement, error) { return requirement{Access: Access{Verb: Discover}}, nil }}
	// PlaneAdministration is for the Owners of the local plane, whatever plane the path names.
	PlaneAdministration = Permission{requirement: func(*armhttp.Request) (requirement, error) {
		return requirement{Access: Access{Govern, memberPlane}}, nil
	}}
	// Backup is PlaneAdministration, and also allows [Options.BackupAccounts].
	Backup = Permission{callers: byRolesOrBackupAccount, requirement: PlaneAdministration.requirement}
	// Stream is AnyRole for a streaming response.
	Stream = Permission{requirement: AnyRole.requirement, stream: true}
)

// StreamOf is [Stream] for a stream about the resource that a query parameter names, which the caller must be able to
// read. Without the parameter, any role is enough.
func StreamOf(parameter string) Permission {
	return Permission{stream: true, requirement: AtQuery(parameter, Read).requirement}
}

// AtQuery requires a verb at the resource that a query parameter names. Without the parameter, any role is enough.
func AtQuery(parameter string, v Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		if r.Query(parameter) == "" {
			return AnyRole.requirement(r)
		}
		id, err := core.ParseID(r.Query(parameter))
		return requirement{Access: Access{v, id}}, cmp.Or(core.CheckIDLength(r.Query(parameter)), err)
	}}
}

// OrTeams also allows the members of an environment's teams, if the request names that environment. The handler must then decide about
// each of its resources.
func (permission Permission) OrTeams() Permission {
	required := permission.requirement
	permission.requirement = func(r *armhttp.Request) (requirement, error) {
		w, err := required(r)
		w.orTeams = true
		return w, err
	}
	return permission
}

// Refuse returns the permission for an invalid request: it rejects every authenticated caller with err.
func Refuse(err error) Permission {
	return Permission{requirement: func(*armhttp.Request) (requirement, error) { return requirement{}, err }}
}

// routeScope returns the plane or the resource group in the variables of a route.
func routeScope(r *armhttp.Request) core.ID {
	id := core.ID{Plane: core.Segment{Type: r.Vars["planeType"], Name: r.Vars["plane"]}}
	if group, ok := r.Vars["group"]; ok {
		id.Scopes = []core.Segment{{Type: "resourceGroups", Name: group}}
	}
	return id
}

// AtScope requires a verb at the route's {group} or, if it has none, at its {plane}.
func AtScope(v Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		return requirement{Access: Access{v, routeScope(r)}}, nil
	}}
}

// AtOperation requires a verb at the resource of the route's {operation}.
func AtOperation(v Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		return requirement{Access: Access{v, routeScope(r)}, operation: r.Vars["operation"]}, nil
	}}
}

// AtNamed requires a verb at the resource with the given type and the route's {name}. The ids in the body are
// not checked: it is for deployments and stacks, which call the [Authorizer] for each resource that they use.
func AtNamed(resourceType string, v Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		return requirement{Access: Access{v, routeScope(r).Resource(resourceType, r.Vars["name"])}}, nil
	}}
}

// AtResource requires a verb at the resource in the path and, for a write, access to the ids in the body.
// Reading a collection requires only Discover, because lists are filtered to the resources that the caller may
// read.
func AtResource(v Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		id, err := r.ID()
		if v == Read && id.IsCollection() {
			return requirement{Access: Access{Discover, id.Scope()}}, err
		}
		return requirement{Access: Access{v, id}, body: v == Write}, err
	}}
}

// Actions returns the permission for POST {id}/{action}: each action requires its verb at the id. Only root may
// call an action that is not listed.
func Actions(verbs map[string]Verb) Permission {
	return Permission{requirement: func(r *armhttp.Request) (requirement, error) {
		for action, v := range verbs {
			if strings.EqualFold(action, r.Segments[len(r.Segments)-1]) {
				id, err := r.ParentID()
				return requirement{Access: Access{v, id}}, err
			}
		}
		return rootOnly, nil
	}}
}

var rootOnly = requirement{Access: Access{Verb: Administer}}

// requirementFor returns the access that a request needs on a route with the given permission.
func (h *Authorizer) requirementFor(r *armhttp.Request, permission Permission) (requirement, error) {
	if permission.requirement == nil {
		return rootOnly, nil
	}
	w, err := permission.requirement(r)
	w.Access = h.effectiveAccess(w.Access)
	if r.Method == http.MethodDelete && strings.EqualFold(r.Query("cascade"), "true") {
		w.ID = core.ID{Plane: w.ID.Plane} // The dependents can be in any group.
	}
	return w, err
}

// effectiveAccess resolves an alias of the id's type, and turns a change of a governed type into Govern.
func (h *Authorizer) effectiveAccess(a Access) Access {
	if name, ok := h.opts.Canonical(a.ID.Type()); ok {
		a.ID = a.ID.WithType(name)
	}
	if (a.Verb == Operate || a.Verb == Write || a.Verb == Delete) && Governs(a.ID.Type()) {
		a.Verb = Govern
	}
	return a
}

// requirement is the access that a request needs, according to its route's [Permission].
type requirement struct {
	Access
	// operation, if set, is the operation whose resource replaces ID.
	operation string
	// body is true if the body may contain an owner and references to other resources.
	body bool
	// orTeams is set by [Permission.OrTeams].
	orTeams bool
}

// governedTypes are the types that control other resources: they define which recipes run, the credentials that
// they run with, and the permissions of users. All System.* types are governed too.
var governedTypes = []string{
	"applications.core/environments", "radius.core/environments", "radius.core/recipepacks",
	"radius.core/terraformsettings", "radius.core/bicepsettings",
	"radial.services/organizations", "radial.services/projects", "radial.services/retirednames",
}

// Governs reports whether a type controls other resources, so that changing it requires Govern.
func Governs(resourceType string) bool {
	t := strings.ToLower(resourceType)
	return strings.HasPrefix(t, "system.") || slices.Contains(governedTypes, t)
}

// AddRoute registers the endpoints of a pattern. The first matching pattern wins.
type AddRoute = func(pattern string, methods Methods)

// ToSystem returns an endpoint of the control plane's own types, which requires [armhttp.SystemAPIVersion].
func (permission Permission) ToSystem(h armhttp.Handler) Endpoint {
	return permission.To(func(w http.ResponseWriter, r *armhttp.Request) error {
		if r.APIVersion != armhttp.SystemAPIVersion {
			return core.Errorf(core.CodeInvalidAPIVersion,
				"API version '%s' for type 'System.Resources' is not supported. The supported api-versions are '%s'.",
				r.APIVersion, armhttp.SystemAPIVersion)
		}
		return h(w, r)
	})
}
