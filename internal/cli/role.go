package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// assignmentType is the type of role assignments.
const assignmentType = "System.Authorization/roleAssignments"

// principalKinds maps the prefixes of principals on the command line to the API's kinds.
var principalKinds = map[string]string{
	"user": "user", "group": "group", "serviceaccount": "serviceAccount", "sa": "serviceAccount", "namespace": "namespace",
}

func roleCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "role", Aliases: []string{"roles"}, Short: "Manage role assignments",
		Long: `A role assignment grants a role to a user, group or ServiceAccount. It applies to a scope and
everything below it: the plane, a resource group (-g) or a single resource.

  Reader       can view resources, operations and graphs
  Contributor  can also write and delete resources, and read secrets
  Owner        can also manage role assignments, types, environments and recipe packs
  Controller   can write only on behalf of one cluster's objects; for that cluster's controller`,
	}
	c.AddCommand(roleList(f), roleAssign(f), roleRevoke(f))
	return c
}

// assignment is a role assignment as the CLI prints it.
type assignment struct {
	Name      string `json:"name"`
	Principal string `json:"principal"`
	Role      string `json:"role"`
	Scope     string `json:"scope"`
	Cluster   string `json:"cluster,omitempty"`
	ID        string `json:"id"`
}

func assignmentOf(r arm.Resource) assignment {
	a := assignment{
		Name: r.Name, ID: r.ID, Role: stringAt(r.Properties, "role"), Cluster: stringAt(r.Properties, "cluster"),
		Scope:     stringAt(r.Properties, "scope"),
		Principal: stringAt(r.Properties, "principal", "kind") + ":" + stringAt(r.Properties, "principal", "name"),
	}
	if id, err := core.ParseID(r.ID); err == nil && a.Scope == "" {
		a.Scope = id.Scope().String()
	}
	return a
}

func listAssignments(ctx context.Context, res *resolver, group string) ([]assignment, resourceType, error) {
	t, err := res.findType(ctx, assignmentType)
	if err != nil {
		return nil, t, err
	}
	// An assignment at the plane can have a resource group as its scope.
	scope := groupScope(group)
	list, err := res.api.List(ctx, core.ID{Plane: scope.Plane}.Resource(assignmentType, "").String(), t.version())
	var all []assignment
	for _, r := range list {
		if a := assignmentOf(r); strings.HasPrefix(strings.ToLower(a.Scope)+"/", scope.Key()+"/") {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b assignment) int {
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Role, b.Role), cmp.Compare(a.ID, b.ID))
	})
	return all, t, err
}

var roleNames = []string{"Reader", "Contributor", "Owner", "Controller"}

func roleList(f *factory) *cobra.Command {
	var group string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the role assignments", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, _, err := listAssignments(ctx, cp.names, group)
			if err != nil {
				return err
			}
			t := newTable("PRINCIPAL", "ROLE", "SCOPE", "CLUSTER", "NAME").withWide("ID")
			for _, a := range all {
				t.add(a.Principal, a.Role, a.Scope, a.Cluster, a.Name, a.ID)
			}
			return showList(f.term, all, t, "There are no role assignments. Create one with radial role assign.")
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "filter by resource group")
	return c
}

// roleScope returns the scope selected by --scope or --group. The default is the plane.
func roleScope(group, scope string) (core.ID, error) {
	if scope == "" {
		return groupScope(group), nil
	}
	if group != "" {
		return core.ID{}, usagef("--scope and --group cannot be used together")
	}
	id, err := core.ParseID(scope)
	if err != nil {
		return id, usageError{err}
	}
	return id, nil
}

func parsePrincipal(word string) (kind, name string, err error) {
	kind, name, ok := strings.Cut(word, ":")
	known := principalKinds[strings.ToLower(kind)]
	if !ok || known == "" || name == "" {
		return "", "", usagef("%q is not a principal: use user:NAME, group:NAME, serviceAccount:NAMESPACE/NAME or namespace:[CLUSTER/]NAME", word)
	}
	return known, name, nil
}

func roleAssign(f *factory) *cobra.Command {
	var group string
	var scope, name, cluster string
	c := &cobra.Command{
		Use: "assign PRINCIPAL ROLE", Aliases: []string{"grant"}, Short: "Assign a role to a principal", Args: cobra.ExactArgs(2),
		Long: `Assign a role to user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME, using the name that the
cluster or the OIDC issuer reports. The role applies to the whole plane unless --group or --scope
narrows it. Repeating an assignment has no effect.

A role assigned to namespace:NAME or namespace:CLUSTER/NAME applies to the Recipes and workloads in
that namespace.`,
		Example: `  radial role assign group:platform Owner
  radial role assign user:ann@example.com Contributor -g shop
  radial role assign namespace:checkout Contributor -g shop
  radial role assign serviceAccount:radial-system/radial-controller Controller --cluster edge`,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			kind, principal, err := parsePrincipal(args[0])
			if err != nil {
				return err
			}
			scopeID, err := roleScope(group, scope)
			if err != nil {
				return err
			}
			role := canonicalRole(args[1])
			cp, err := f.connect()
			if err != nil {
				return err
			}
			t, err := cp.names.findType(ctx, assignmentType)
			if err != nil {
				return err
			}
			id, body := grant{kind: kind, principal: principal, role: role, cluster: cluster, scope: scopeID}.resource(name)
			r, err := cp.write(ctx, id, t.version(), body, "assigning the role")
			if err != nil {
				return err
			}
			return f.term.showResult(assignmentOf(*r), "%s is %s at %s.", args[0], role, scopeID)
		},
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group that the role applies to")
	c.Flags().StringVar(&scope, "scope", "", "id of the plane, group or resource that the role applies to")
	c.Flags().StringVar(&cluster, "cluster", "", "cluster that a Controller acts for")
	c.Flags().StringVar(&name, "name", "", "name of the assignment (default: derived from its contents)")
	return c
}

// grant is a role for a principal at a scope.
type grant struct {
	kind, principal, role, cluster string
	scope                          core.ID
}

// resource returns the role assignment of a grant. If name is empty, it derives one, so that equal grants have
// the same name.
func (g grant) resource(name string) (core.ID, arm.Resource) {
	properties := map[string]any{"principal": map[string]any{"kind": g.kind, "name": g.principal}, "role": g.role}
	parent := g.scope.Scope()
	if g.role == "Controller" { // Only Owners of the plane may assign this role.
		parent = core.ID{Plane: g.scope.Plane}
	}
	if !g.scope.Equal(parent) {
		properties["scope"] = g.scope.String()
	}
	if g.cluster != "" {
		properties["cluster"] = g.cluster
	}
	if name == "" {
		sum := sha256.Sum256([]byte(strings.Join([]string{g.kind, g.principal, g.role, g.scope.Key(), g.cluster}, "\x00")))
		name = strings.ToLower(g.role) + "-" + hex.EncodeToString(sum[:6])
	}
	return parent.Resource(assignmentType, name), arm.Resource{Location: "global", Properties: properties}
}

// canonicalRole corrects the case of a built-in role's name.
func canonicalRole(role string) string {
	for _, known := range roleNames {
		if strings.EqualFold(known, role) {
			return known
		}
	}
	return role
}

func roleRevoke(f *factory) *cobra.Command {
	var group string
	var scope string
	var yes bool
	c := &cobra.Command{
		Use: "revoke PRINCIPAL ROLE | NAME", Aliases: []string{"delete", "rm"}, Short: "Revoke a role assignment", Args: cobra.RangeArgs(1, 2),
		Long: `Revoke a principal's role at a scope, or revoke an assignment by name or id. The scope is the plane
unless --group or --scope is set. The change takes effect with the next request.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			all, t, err := listAssignments(ctx, cp.names, group)
			if err != nil {
				return err
			}
			found, err := selectAssignments(all, args, group, scope)
			if err != nil {
				return err
			}
			what := fmt.Sprintf("the role %s of %s at %s", found[0].Role, found[0].Principal, found[0].Scope)
			if err := f.term.confirm(yes, "Revoke "+what+"?"); err != nil {
				return err
			}
			for _, a := range found {
				id, err := core.ParseID(a.ID)
				if err != nil {
					return err
				}
				response, err := cp.api.Delete(ctx, id, t.version(), "")
				if err == nil {
					err = cp.wait(ctx, "revoking "+what, response.Token)
				}
				if err != nil {
					return err
				}
			}
			return f.term.showResult(found, "Revoked %s.", what)
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group that the role applies to")
	c.Flags().StringVar(&scope, "scope", "", "id of the plane, group or resource that the role applies to")
	confirmFlag(c, &yes)
	return c
}

// selectAssignments returns the assignments that match NAME or PRINCIPAL ROLE. It returns an error if there are
// none.
func selectAssignments(all []assignment, args []string, group, scope string) ([]assignment, error) {
	var found []assignment
	if len(args) == 1 {
		var names []string
		for _, a := range all {
			names = append(names, a.Name)
			if strings.EqualFold(a.Name, args[0]) || strings.EqualFold(a.ID, args[0]) {
				found = append(found, a)
			}
		}
		if len(found) == 0 {
			return nil, notFound("role assignment", args[0], names, "radial role list")
		}
		if len(found) > 1 {
			return nil, usagef("more than one role assignment is named %q: specify --group or use its id", args[0])
		}
		return found, nil
	}
	kind, principal, err := parsePrincipal(args[0])
	if err != nil {
		return nil, err
	}
	scopeID, err := roleScope(group, scope)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		if a.Principal == kind+":"+principal && strings.EqualFold(a.Role, args[1]) && strings.EqualFold(a.Scope, scopeID.String()) {
			found = append(found, a)
		}
	}
	if len(found) == 0 {
		return nil, core.Errorf(core.CodeNotFound, "%s does not have the role %s at %s (see radial role list)", args[0], args[1], scopeID)
	}
	return found, nil
}
