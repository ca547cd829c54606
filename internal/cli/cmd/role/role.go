// Package role implements radial role.
package role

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
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// assignmentType is the type of role assignments.
const assignmentType = "System.Authorization/roleAssignments"

// principalKinds maps the prefixes of principals on the command line to the API's kinds.
var principalKinds = map[string]string{
	"user": "user", "group": "group", "serviceaccount": "serviceAccount", "sa": "serviceAccount", "namespace": "namespace",
}

// NewCommand returns radial role.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "role", Aliases: []string{"roles"}, Short: "Manage role assignments",
		Long: `A role assignment grants a role to a user, group or ServiceAccount. It applies to a scope and
everything below it: the plane, a resource group (-g) or a single resource.

  Reader       can view resources, operations and graphs
  Approver     a Reader who can approve and reject plans
  Contributor  a Reader who can write and delete resources, and read secrets
  Owner        can also manage role assignments, types, environments and recipe packs, and approve
  Controller   can write only on behalf of one cluster's objects; for that cluster's controller`,
	}
	c.AddCommand(roleList(f), roleAssign(f), roleRevoke(f))
	return c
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

func assignmentOf(r arm.Resource) Assignment {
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
		if a := assignmentOf(r); strings.HasPrefix(strings.ToLower(a.Scope)+"/", scope.Key()+"/") {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b Assignment) int {
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Role, b.Role), cmp.Compare(a.ID, b.ID))
	})
	return all, t, err
}

var roleNames = []string{"Reader", "Approver", "Contributor", "Owner", "Controller"}

func roleList(f *cmdutil.Factory) *cobra.Command {
	var group string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the role assignments", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, _, err := ListAssignments(ctx, cp.Names, group)
			if err != nil {
				return err
			}
			t := ui.NewTable("PRINCIPAL", "ROLE", "SCOPE", "CLUSTER", "NAME").WithWide("ID")
			for _, a := range all {
				t.Add(a.Principal, a.Role, a.Scope, a.Cluster, a.Name, a.ID)
			}
			return ui.ShowList(f.Term, all, t, "There are no role assignments. Create one with radial role assign.")
		}),
	}
	f.GroupFlag(c, &group, "filter by resource group")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// roleScope returns the scope selected by --scope or --group. The default is the plane.
func roleScope(group, scope string) (core.ID, error) {
	if scope == "" {
		return resolve.GroupScope(group), nil
	}
	if group != "" {
		return core.ID{}, exit.Usagef("--scope and --group cannot be used together")
	}
	id, err := core.ParseID(scope)
	if err != nil {
		return id, exit.Usagef("%w", err)
	}
	return id, nil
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

func roleAssign(f *cmdutil.Factory) *cobra.Command {
	var group string
	var scope, name, cluster string
	c := &cobra.Command{
		Use: "assign PRINCIPAL ROLE", Aliases: []string{"grant"}, Short: "Assign a role to a principal", Args: cobra.ExactArgs(2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(nil, cmdutil.OneOf(roleNames...)),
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
			kind, principal, err := ParsePrincipal(args[0])
			if err != nil {
				return err
			}
			scopeID, err := roleScope(group, scope)
			if err != nil {
				return err
			}
			role := canonicalRole(args[1])
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			r, err := Grant{Kind: kind, Principal: principal, Role: role, Cluster: cluster, Scope: scopeID}.Assign(ctx, cp, name)
			if err != nil {
				return err
			}
			return f.Term.ShowResult(assignmentOf(*r), "%s is %s at %s.", args[0], role, scopeID)
		},
	}
	f.GroupFlag(c, &group, "resource group that the role applies to")
	c.Flags().StringVar(&scope, "scope", "", "id of the plane, group or resource that the role applies to")
	c.Flags().StringVar(&cluster, "cluster", "", "cluster that a Controller acts for")
	f.CompleteFlag(c, "cluster", cmdutil.CompleteClusters)
	c.Flags().StringVar(&name, "name", "", "name of the assignment (default: derived from its contents)")
	return c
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

// canonicalRole corrects the case of a built-in role's name.
func canonicalRole(role string) string {
	for _, known := range roleNames {
		if strings.EqualFold(known, role) {
			return known
		}
	}
	return role
}

func roleRevoke(f *cmdutil.Factory) *cobra.Command {
	var group string
	var scope string
	var yes bool
	c := &cobra.Command{
		Use: "revoke PRINCIPAL ROLE | NAME", Aliases: []string{"delete", "rm"}, Short: "Revoke a role assignment", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completePrincipals, cmdutil.OneOf(roleNames...)),
		Long: `Revoke a principal's role at a scope, or revoke an assignment by name or id. The scope is the plane
unless --group or --scope is set. The change takes effect with the next request.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			all, t, err := ListAssignments(ctx, cp.Names, group)
			if err != nil {
				return err
			}
			found, err := selectAssignments(all, args, group, scope)
			if err != nil {
				return err
			}
			what := fmt.Sprintf("the role %s of %s at %s", found[0].Role, found[0].Principal, found[0].Scope)
			if err := f.Term.Confirm(yes, "Revoke "+what+"?"); err != nil {
				return err
			}
			for _, a := range found {
				id, err := core.ParseID(a.ID)
				if err != nil {
					return err
				}
				response, err := cp.API.Delete(ctx, id, t.Version(), "")
				if err == nil {
					err = cp.Wait(ctx, "revoking "+what, response.Token)
				}
				if err != nil {
					return err
				}
			}
			return f.Term.ShowResult(found, "Revoked %s.", what)
		}),
	}
	f.GroupFlag(c, &group, "resource group that the role applies to")
	c.Flags().StringVar(&scope, "scope", "", "id of the plane, group or resource that the role applies to")
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

// selectAssignments returns the assignments that match NAME or PRINCIPAL ROLE. It returns an error if there are
// none.
func selectAssignments(all []Assignment, args []string, group, scope string) ([]Assignment, error) {
	var found []Assignment
	if len(args) == 1 {
		var names []string
		for _, a := range all {
			names = append(names, a.Name)
			if strings.EqualFold(a.Name, args[0]) || strings.EqualFold(a.ID, args[0]) {
				found = append(found, a)
			}
		}
		if len(found) == 0 {
			return nil, resolve.NotFound("role assignment", args[0], names, "radial role list")
		}
		if len(found) > 1 {
			return nil, exit.Usagef("more than one role assignment is named %q: specify --group or use its id", args[0])
		}
		return found, nil
	}
	kind, principal, err := ParsePrincipal(args[0])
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

func completePrincipals(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]Assignment, error) {
		all, _, err := ListAssignments(ctx, cp.Names, r.Flag("group"))
		return all, err
	}, func(a Assignment) string { return a.Principal })
}
