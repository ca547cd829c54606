package role

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

const revokeHelp = `Revoke a principal's role at a scope, or revoke an assignment by name or id. The scope is the whole
installation unless --group or --scope is set. The change takes effect with the next request. Revoking
a role that a team gives removes the principal from that team, and with your kubeconfig from its
RoleBindings.

A principal without a role loses all its roles and leaves all teams, in every environment. Groups of
your identity provider, organizations and other RoleBindings do not change.`

// revokeOptions are the flags of radial role revoke.
type revokeOptions struct {
	group, scope string
	cluster      cmdutil.KubernetesFlags
	yes          bool
}

func roleRevoke(f *cmdutil.Factory) *cobra.Command {
	var o revokeOptions
	c := &cobra.Command{
		Use: "revoke PRINCIPAL [ROLE] | NAME", Aliases: []string{"delete", "rm"}, Short: "Revoke a role, or all roles of a person",
		Long: revokeHelp, Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completePrincipals, cmdutil.OneOf(roleNames...)),
		Example: `  radial role revoke user:ann@example.com
  radial role revoke user:ann@example.com Operator -g production-billing`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			all, err := access.ListAssignments(ctx, cp.Names, o.group)
			if err != nil {
				return err
			}

			found, err := selectAssignments(all, args, o.group, o.scope)
			if err == nil {
				return o.revokeRole(ctx, f, cp, found)
			}
			if kind, name, invalid := access.ParsePrincipal(args[0]); len(args) == 1 && invalid == nil {
				return o.revokeAll(ctx, f, cp, all, kind+":"+name)
			}
			return err
		}),
	}
	f.GroupFlag(c, &o.group, "resource group that the role applies to")
	c.Flags().StringVar(&o.scope, "scope", "", "id of the installation, group or resource that the role applies to")
	o.cluster.Add(f, c)
	cmdutil.ConfirmFlag(c, &o.yes)
	return c
}

// revokeRole revokes the assignments of one role. It only warns of RoleBindings that it cannot change, because it needs no kubeconfig.
func (o *revokeOptions) revokeRole(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, found []access.Assignment) error {
	what := fmt.Sprintf("the role %s of %s at %s", found[0].Role, found[0].Principal, found[0].Scope)
	left, err := o.revoke(ctx, cp, found, what)
	if err != nil {
		return err
	}

	if len(left) > 0 {
		u := unbinder{f: f, cp: cp, flags: o.cluster, principal: found[0].Principal, left: left}
		if err := u.run(ctx); err != nil {
			f.Term.PrintLine(ui.Printable("Warning: " + err.Error()))
		}
	}
	return f.Term.ShowResult(found, "Revoked %s.", what)
}

// revokeAll also cleans the RoleBindings of teams that the principal has left before, so it can be repeated for another cluster.
func (o *revokeOptions) revokeAll(
	ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, all []access.Assignment, principal string,
) error {
	if o.group != "" || o.scope != "" {
		return exit.Usagef("--group and --scope need a role: name it, or leave them out to revoke all roles of %s", principal)
	}

	found := slices.DeleteFunc(all, func(a access.Assignment) bool { return a.Principal != principal })
	left, err := o.revoke(ctx, cp, found, "all roles of "+principal+", in every environment")
	if err != nil && len(left) == 0 {
		return err
	}

	u := unbinder{f: f, cp: cp, flags: o.cluster, principal: principal, left: left, allTeams: true}
	if err := errors.Join(err, u.run(ctx)); err != nil {
		return err
	}
	if len(found) == 0 && u.changed == 0 {
		return core.Errorf(core.CodeNotFound, "%s has no role, and was found in no team's RoleBindings (see radial role list)", principal)
	}
	return f.Term.ShowResult(found, "Revoked %s of %s in Radial, and removed it from %s in Kubernetes.",
		ui.Pluralize(len(found), "role"), principal, ui.Pluralize(u.changed, "RoleBinding"))
}

// revoke asks, and revokes as many of the assignments as it can. It returns the ids of the teams that their principal has left.
func (o *revokeOptions) revoke(
	ctx context.Context, cp *cmdutil.ControlPlane, found []access.Assignment, what string,
) (left []string, failures error) {
	// The roles that a team gives all have its id.
	found = slices.SortedFunc(slices.Values(found), func(a, b access.Assignment) int { return strings.Compare(a.ID, b.ID) })
	found = slices.CompactFunc(found, func(a, b access.Assignment) bool { return a.ID == b.ID })
	for _, a := range found {
		if a.Team != "" {
			cp.Term.PrintLine(ui.Printable(fmt.Sprintf("This removes %s from team %q in group %s. If the team is in Git, change its files too.",
				a.Principal, a.Team, ui.GroupFromID(a.ID))))
		}
	}
	if err := cp.Term.Confirm(o.yes, "Revoke "+what+"?"); err != nil {
		return nil, err
	}

	for _, a := range found {
		err := a.Revoke(ctx, cp)
		if err == nil && a.Team != "" {
			left = append(left, a.ID)
		}
		failures = errors.Join(failures, err)
	}
	return left, failures
}

// selectAssignments returns the assignments that match NAME or PRINCIPAL ROLE. It returns an error if there are
// none.
func selectAssignments(all []access.Assignment, args []string, group, scope string) ([]access.Assignment, error) {
	var found []access.Assignment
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
		if found[0].Team != "" {
			return nil, exit.Usagef("%q is a team: name a member and its role, or run radial team delete %s", args[0], found[0].Team)
		}
		if len(found) > 1 {
			return nil, exit.Usagef("more than one role assignment is named %q: specify --group or use its id", args[0])
		}
		return found, nil
	}
	kind, principal, err := access.ParsePrincipal(args[0])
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
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]access.Assignment, error) {
		return access.ListAssignments(ctx, cp.Names, r.Flag("group"))
	}, func(a access.Assignment) string { return a.Principal })
}
