// Package role implements radial role.
package role

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial role.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "role", Aliases: []string{"roles"}, Short: "Manage role assignments",
		Long: `A role assignment grants a role to a user, group or ServiceAccount. It applies to a scope and
everything below it: the installation, a resource group (-g) or a single resource.

  GraphReader  can see the names, teams, edges, health and times of backups of the whole installation
  Reader       can view resources, operations and graphs
  Approver     a Reader who can approve and reject plans
  Operator     a Reader who can undelete, purge, check, repair, rotate and rerun existing resources
  Contributor  an Operator who can write and delete resources, and read secrets
  Owner        can also manage role assignments, types, environments and recipe packs, and approve
  Controller   can write only on behalf of one cluster's objects; for that cluster's controller`,
	}
	c.AddCommand(roleList(f), roleAssign(f), roleRevoke(f))
	return c
}

var roleNames = []string{"GraphReader", "Reader", "Approver", "Operator", "Contributor", "Owner", "Controller"}

func roleList(f *cmdutil.Factory) *cobra.Command {
	var group string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the role assignments", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := access.ListAssignments(ctx, cp.Names, group)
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

func roleAssign(f *cmdutil.Factory) *cobra.Command {
	var group string
	var scope, name, cluster string
	c := &cobra.Command{
		Use: "assign PRINCIPAL ROLE", Aliases: []string{"grant"}, Short: "Assign a role to a principal", Args: cobra.ExactArgs(2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(nil, cmdutil.OneOf(roleNames...)),
		Long: `Assign a role to user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME, using the name that the
cluster or the OIDC issuer reports. The role applies to the whole installation unless --group or
--scope narrows it. Repeating an assignment has no effect.

A role assigned to namespace:NAME or namespace:CLUSTER/NAME applies to the Recipes and workloads in
that namespace.`,
		Example: `  radial role assign group:platform Owner
  radial role assign user:ann@example.com Contributor -g shop
  radial role assign namespace:checkout Contributor -g shop
  radial role assign serviceAccount:radial-system/radial-controller Controller --cluster edge`,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			kind, principal, err := access.ParsePrincipal(args[0])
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
			grant := access.Grant{Kind: kind, Principal: principal, Role: role, Cluster: cluster, Scope: scopeID}
			if group == "" && scope == "" && role != "Controller" && role != "GraphReader" {
				f.Term.PrintLine("Warning: without --group or --scope, the role applies to the whole installation, with the resources of every team.")
			}
			warnOfOpenedNamespaces(ctx, cp, grant)
			r, err := grant.Assign(ctx, cp, name)
			if err != nil {
				return err
			}
			return f.Term.ShowResult(access.AssignmentOf(*r), "%s is %s at %s.", args[0], role, scopeID)
		},
	}
	f.GroupFlag(c, &group, "resource group that the role applies to")
	c.Flags().StringVar(&scope, "scope", "", "id of the installation, group or resource that the role applies to")
	c.Flags().StringVar(&cluster, "cluster", "", "cluster that a Controller acts for")
	f.CompleteFlag(c, "cluster", cmdutil.CompleteClusters)
	c.Flags().StringVar(&name, "name", "", "name of the assignment (default: derived from its contents)")
	return c
}

// maxNamespaces limits the namespaces that a warning names.
const maxNamespaces = 10

// warnOfOpenedNamespaces warns of a role that opens the namespaces of other teams, as far as the user may read what decides that.
func warnOfOpenedNamespaces(ctx context.Context, cp *cmdutil.ControlPlane, g access.Grant) {
	assignments, assignmentsErr := access.ListAssignments(ctx, cp.Names, resolve.AnyGroup)
	environments, environmentsErr := cp.Names.ListKind(ctx, resolve.Environment, resolve.AnyGroup)
	teams, teamsErr := access.ListTeams(ctx, cp.Names)
	if err := cmp.Or(assignmentsErr, environmentsErr, teamsErr); err != nil {
		cp.Term.PrintLine(ui.Printable("Warning: cannot tell whether this role opens the namespaces of other teams: " + err.Error()))
	}

	opened := g.Opens(access.Grants(assignments...), environments, teams)
	if len(opened) > maxNamespaces {
		opened = append(opened[:maxNamespaces], fmt.Sprintf("and %d more", len(opened)-maxNamespaces))
	}
	if len(opened) > 0 {
		cp.Term.PrintLine(ui.Printable(fmt.Sprintf("Warning: with this role, %s can run pods and read Secrets in the namespaces of "+
			"an environment's other users: %s. To undelete, repair or rotate, the role Operator is enough.",
			g.Subject(), strings.Join(opened, ", "))))
	}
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
