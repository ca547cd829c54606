// Package access lists and writes role assignments.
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

// ListAssignments returns the role assignments that apply within a group, or all for "", and their type.
func ListAssignments(ctx context.Context, res *resolve.Resolver, group string) ([]Assignment, resolve.Type, error) {
	t, err := res.FindType(ctx, assignmentType)
	if err != nil {
		return nil, t, err
	}
	// An assignment at the plane can have a resource group as its scope.
	scope := resolve.GroupScope(group)
	list, err := res.API.List(ctx, core.ID{Plane: scope.Plane}.Resource(assignmentType, "").String(), t.Version())
	var all []Assignment
	for _, r := range list {
		if a := AssignmentOf(r); strings.HasPrefix(strings.ToLower(a.Scope)+"/", scope.Key()+"/") {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b Assignment) int {
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Role, b.Role), cmp.Compare(a.ID, b.ID))
	})
	return all, t, err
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
