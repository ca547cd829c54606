// Package access lists and writes role assignments and teams, and finds the namespaces that roles open.
package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

// assignmentType is the type of role assignments.
const assignmentType = "System.Authorization/roleAssignments"

// principalKinds maps the prefixes of principals on the command line to the API's kinds.
var principalKinds = map[string]string{
	"user": "user", "group": "group", "serviceaccount": "serviceAccount", "sa": "serviceAccount", "namespace": "namespace",
}

// Assignment is a role assignment as the CLI prints it.
type Assignment struct {
	Name      string `json:"name"`
	Principal string `json:"principal"`
	Role      string `json:"role"`
	Scope     string `json:"scope"`
	Cluster   string `json:"cluster,omitempty"`
	ID        string `json:"id"`
	// Team is set for a role that a team gives its members. ID is then that of the team.
	Team string `json:"team,omitempty"`
}

// Argument implements [ui.Named].
func (a Assignment) Argument() string { return a.ID }

func AssignmentOf(r arm.Resource) Assignment {
	a := Assignment{
		Name: r.Name, ID: r.ID, Role: core.StringAt(r.Properties, "role"), Cluster: core.StringAt(r.Properties, "cluster"),
		Scope:     core.StringAt(r.Properties, "scope"),
		Principal: core.StringAt(r.Properties, "principal", "kind") + ":" + core.StringAt(r.Properties, "principal", "name"),
	}
	if id, err := core.ParseID(r.ID); err == nil && a.Scope == "" {
		a.Scope = id.Scope().String()
	}
	return a
}

// ListAssignments returns the role assignments that apply within a group, or all for "", with those that teams give their members.
func ListAssignments(ctx context.Context, res *resolve.Resolver, group string) ([]Assignment, error) {
	t, err := res.FindType(ctx, assignmentType)
	if err != nil {
		return nil, err
	}
	// An assignment at the plane can have a resource group as its scope.
	scope := resolve.GroupScope(group)
	list, err := res.API.List(ctx, core.ID{Plane: scope.Plane}.Resource(assignmentType, "").String(), t.Version())
	if err != nil {
		return nil, err
	}
	teams, err := ListTeams(ctx, res)

	var all []Assignment
	for _, r := range list {
		all = append(all, AssignmentOf(r))
	}
	for _, one := range teams {
		name := one.ID.Name()
		for _, g := range GrantsOf(one) {
			all = append(all, Assignment{
				Name: "team/" + name, Principal: g.Subject(), Role: g.Role, Scope: g.Scope.String(), ID: one.ID.String(), Team: name,
			})
		}
	}
	all = slices.DeleteFunc(all, func(a Assignment) bool { return !strings.HasPrefix(strings.ToLower(a.Scope)+"/", scope.Key()+"/") })
	slices.SortFunc(all, func(a, b Assignment) int {
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Role, b.Role), cmp.Compare(a.ID, b.ID))
	})
	return all, err
}

// ParsePrincipal splits KIND:NAME, and returns the kind as the API spells it.
func ParsePrincipal(word string) (kind, name string, err error) {
	kind, name, ok := strings.Cut(word, ":")
	known := principalKinds[strings.ToLower(kind)]
	if !ok || known == "" || name == "" {
		return "", "", exit.Usagef(
			"%q is not a principal: use user:NAME, group:NAME, serviceAccount:NAMESPACE/NAME or namespace:[CLUSTER/]NAME", word)
	}
	return known, name, nil
}

// Grant is a role for a principal at a scope.
type Grant struct {
	Kind, Principal, Role, Cluster string
	Scope                          core.ID
}

// Subject returns the principal as KIND:NAME.
func (g Grant) Subject() string { return g.Kind + ":" + g.Principal }

// Equal reports whether two grants give one principal the same role at the same scope.
func (g Grant) Equal(other Grant) bool {
	return g.Subject() == other.Subject() && g.Role == other.Role && g.Scope.Equal(other.Scope)
}

// Grants returns what assignments grant.
func Grants(assignments ...Assignment) (all []Grant) {
	for _, a := range assignments {
		kind, principal, _ := strings.Cut(a.Principal, ":")
		if scope, err := core.ParseID(a.Scope); err == nil { // The server ignores an assignment with an invalid scope.
			all = append(all, Grant{Kind: kind, Principal: principal, Role: a.Role, Cluster: a.Cluster, Scope: scope})
		}
	}
	return all
}

// ID returns the id of the assignment that [Grant.Assign] writes without a name.
func (g Grant) ID() core.ID {
	id, _ := g.resource("")
	return id
}

// Revoke deletes an assignment, or removes its principal from the team that gives it.
func (a Assignment) Revoke(ctx context.Context, cp *cmdutil.ControlPlane) error {
	id, err := core.ParseID(a.ID)
	if err != nil {
		return err
	}
	if a.Team != "" {
		return removeMember(ctx, cp, id, a.Principal)
	}

	t, err := cp.Names.FindType(ctx, assignmentType)
	if err != nil {
		return err
	}
	response, err := cp.API.Delete(ctx, id, t.Version(), "")
	if err != nil {
		return err
	}
	return cp.Wait(ctx, "revoking the role", response.Token)
}

// Assign writes the role assignment of a grant, whose name may be empty.
func (g Grant) Assign(ctx context.Context, cp *cmdutil.ControlPlane, name string) (*arm.Resource, error) {
	t, err := cp.Names.FindType(ctx, assignmentType)
	if err != nil {
		return nil, err
	}
	id, body := g.resource(name)
	return cp.Write(ctx, id, t.Version(), body, "assigning the role")
}

// resource returns the role assignment of a grant. If name is empty, it derives one, so that equal grants have
// the same name.
func (g Grant) resource(name string) (core.ID, arm.Resource) {
	properties := map[string]any{"principal": map[string]any{"kind": g.Kind, "name": g.Principal}, "role": g.Role}
	parent := g.Scope.Scope()
	if g.Role == "Controller" { // Only Owners of the plane may assign this role.
		parent = core.ID{Plane: g.Scope.Plane}
	}
	if !g.Scope.Equal(parent) {
		properties["scope"] = g.Scope.String()
	}
	if g.Cluster != "" {
		properties["cluster"] = g.Cluster
	}
	if name == "" {
		sum := sha256.Sum256([]byte(strings.Join([]string{g.Kind, g.Principal, g.Role, g.Scope.Key(), g.Cluster}, "\x00")))
		name = strings.ToLower(g.Role) + "-" + hex.EncodeToString(sum[:6])
	}
	return parent.Resource(assignmentType, name), arm.Resource{Location: "global", Properties: properties}
}
