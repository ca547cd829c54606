package auth

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// TypeRoleAssignment is the resource type of role assignments. An assignment is created in a plane or a
// resource group and cannot grant a role outside it.
const TypeRoleAssignment = "System.Authorization/roleAssignments"

type assignmentProperties struct {
	Principal Principal `json:"principal"`
	Role      Role      `json:"role"`
	Scope     string    `json:"scope"`
	Cluster   string    `json:"cluster"`
}

// parseAssignment parses and validates the properties of a role assignment. The error names the invalid
// property.
func parseAssignment(id core.ID, properties json.RawMessage) (Assignment, error) {
	var p assignmentProperties
	if err := json.Unmarshal(properties, &p); err != nil {
		return Assignment{}, core.Errorf(core.CodeInvalidContent, "the properties of %s are not a valid role assignment", id)
	}
	invalid := func(target, format string, args ...any) (Assignment, error) {
		return Assignment{}, core.Errorf(core.CodeInvalidContent, "properties."+target+" "+format, args...).WithTarget("properties." + target)
	}
	a := Assignment{ID: id, Principal: p.Principal, Role: p.Role, Scope: id.Scope(), Cluster: p.Cluster}
	if _, ok := roleVerbs[p.Role]; !ok || p.Role == organizationMember || p.Role == teamMember {
		return invalid("role", "is %q: it must be GraphReader, Reader, Approver, Operator, Contributor, Owner or Controller", p.Role)
	}
	switch p.Principal.Kind {
	case KindUser, KindGroup:
		if p.Principal.Name == "" || strings.TrimSpace(p.Principal.Name) != p.Principal.Name {
			return invalid("principal.name", "must be the name of a %s", p.Principal.Kind)
		}
		if p.Principal.Name == "system:anonymous" || p.Principal.Name == "system:unauthenticated" {
			return invalid("principal.name", "is %q: anonymous callers cannot have roles", p.Principal.Name)
		}
	case KindServiceAccount:
		namespace, name, ok := strings.Cut(p.Principal.Name, "/")
		if !ok || namespace == "" || name == "" || strings.ContainsAny(name, "/:") || strings.Contains(namespace, ":") {
			return invalid("principal.name", "is %q: a ServiceAccount must be written as <namespace>/<name>", p.Principal.Name)
		}
	case KindNamespace:
		if _, err := core.ParseNamespace(p.Principal.Name); err != nil {
			return invalid("principal.name",
				"is %q: a namespace must be written as <namespace>, or as <cluster>/<namespace> outside the local cluster",
				p.Principal.Name)
		}
		if p.Role != Reader && p.Role != Contributor && p.Role != Owner {
			return invalid("role", "is %q: a namespace can only be Reader, Contributor or Owner", p.Role)
		}
	default:
		return invalid("principal.kind", "is %q: it must be user, group, serviceAccount or namespace", p.Principal.Kind)
	}
	if p.Scope != "" {
		scope, err := core.ParseID(p.Scope)
		if err != nil {
			return invalid("scope", "is not a valid id: %w", err)
		}
		if scope.IsCollection() || !covers(id.Scope(), scope) {
			return invalid("scope", "is %s: an assignment in %s can only grant roles at or below that scope", p.Scope, id.Scope())
		}
		a.Scope = scope
	}
	if p.Role == GraphReader && (len(id.Scopes) > 0 || !a.Scope.Equal(id.Scope())) {
		return invalid("role", "is GraphReader, which shows the graph of the whole installation, so only an Owner of the installation can "+
			"assign it: create the assignment at the installation's scope, without a group or properties.scope")
	}
	if (p.Role == Controller) != (p.Cluster != "") {
		return invalid("cluster", "must be the name of the controller's cluster for the role Controller, and empty for other roles")
	}
	if p.Role == Controller && len(id.Scopes) > 0 {
		return invalid("role", "is Controller, which acts for every namespace of a cluster, so only an Owner of the installation can assign it: "+
			"create the assignment at the installation's scope, with properties.scope set to %s", a.Scope)
	}
	return a, nil
}

// Kinds returns the validation of role assignments, for [resource.Options].
func Kinds() map[string]resource.Kind {
	return map[string]resource.Kind{strings.ToLower(TypeRoleAssignment): {Check: func(_ context.Context, s resource.Subject) error {
		raw, err := json.Marshal(s.Properties)
		if err != nil {
			return err
		}
		_, err = parseAssignment(s.ID, raw)
		return err
	}}}
}

// Assignments caches the role assignments of a store. It reloads them when one has changed, so that a decision never uses
// data that the process already knows to be stale.
type Assignments struct {
	store     Store
	static    []Assignment
	onInvalid func(core.ID, error)
	grants    *changefeed.Cache[*Grants]
}

// NewAssignments returns a cache of the assignments in s, whose changes must be published to b. The static
// assignments come from the server's configuration and always apply. A stored assignment that cannot be parsed
// grants nothing and is reported to onInvalid, which may be nil.
func NewAssignments(s Store, b *changefeed.Broker, onInvalid func(core.ID, error), static ...Assignment) *Assignments {
	if onInvalid == nil {
		onInvalid = func(core.ID, error) {}
	}

	a := &Assignments{store: s, onInvalid: onInvalid, static: static}
	a.grants = changefeed.NewCache(b, changefeed.Source[*Grants]{Concerns: mayChangeGrants, Load: a.load, Update: a.update})
	return a
}

// Grants returns a snapshot of the current assignments.
func (a *Assignments) Grants(ctx context.Context) (*Grants, error) { return a.grants.Get(ctx) }

func (a *Assignments) load(ctx context.Context) (*Grants, error) {
	all := slices.Clone(a.static)
	for r, err := range store.All(ctx, a.store, store.Query{Type: TypeRoleAssignment}) {
		if err != nil {
			return nil, core.Errorf(core.CodeUnavailable, "cannot read the role assignments to authorize the request: %w", err)
		}

		assignment, err := parseAssignment(r.ID, r.Properties)
		if err != nil {
			a.onInvalid(r.ID, err)
			continue
		}
		all = append(all, assignment)
	}

	ofMembers, err := organizationAssignments(ctx, a.store)
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot read the organizations to authorize the request: %w", err)
	}
	all = append(all, ofMembers...)

	teams, err := a.loadTeams(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range teams {
		ofPrefix, err := a.prefixRoles(ctx, t, teams)
		if err != nil {
			return nil, core.Errorf(core.CodeUnavailable, "cannot read the applications of a team to authorize the request: %w", err)
		}
		all = append(all, assignmentsOf(t, append(t.Roles(), ofPrefix...))...)
	}
	grants := newGrants(all)
	grants.teams = teams
	return grants, nil
}

// update keeps the grants if only applications have changed that have no team's prefix.
func (a *Assignments) update(ctx context.Context, grants *Grants, changed []core.ID) (*Grants, error) {
	for _, id := range changed {
		if !core.IsApplication(id.Type()) || slices.ContainsFunc(grants.teams, func(t team.Team) bool { return hasPrefixOf(t, id) }) {
			return a.load(ctx)
		}
	}
	return grants, nil
}

func mayChangeGrants(c store.Change) bool { return ChangesRoles(c) || core.IsApplication(c.ID.Type()) }

// ChangesRoles reports whether a change may give or take a role.
func ChangesRoles(c store.Change) bool {
	t := c.ID.Type()
	return strings.EqualFold(t, TypeRoleAssignment) || team.IsType(t) || strings.EqualFold(t, typeOrganization) ||
		strings.EqualFold(t, typeProject)
}
