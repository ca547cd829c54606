package auth

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
)

// The roles of a team's members are derived from the team and never stored, so they cannot outlive it.

func (a *Assignments) loadTeams(ctx context.Context) (teams []team.Team, _ error) {
	for r, err := range store.All(ctx, a.store, store.Query{Type: arm.TeamType}) {
		if err != nil {
			return nil, core.Errorf(core.CodeUnavailable, "cannot read the teams to authorize the request: %w", err)
		}

		t, err := team.Read(r)
		if err != nil {
			a.onInvalid(r.ID, err)
			continue
		}
		teams = append(teams, t)
	}
	return teams, nil
}

func assignmentsOf(t team.Team, roles []team.Role) (all []Assignment) {
	for _, role := range roles {
		for _, member := range t.Properties.Members {
			kind, name, _ := strings.Cut(member, ":")
			a := Assignment{ID: t.ID, Principal: Principal{PrincipalKind(kind), name}, Role: Role(role.Name), Scope: role.Scope, team: &t}
			all = append(all, a)
			if a.Role == Operator {
				a.Role = teamMember
				all = append(all, a)
			}
		}
	}
	return all
}

// hasPrefixOf reports whether an application has the id that a controller derives for a namespace with the prefix of a team.
func hasPrefixOf(t team.Team, app core.ID) bool {
	n := core.Namespace{Cluster: t.Namespace.Cluster, Name: strings.ToLower(app.Name())}
	return t.IsPrefix() && t.Has(n) && app.Scope().Equal(core.GroupID(core.ImplicitGroup(n.Cluster, t.Environment.Name(), n.Name)))
}

// prefixRoles returns a role for each group that was created for a namespace with the team's prefix, in the team's environment. The
// name of a group proves neither, because any tenant can choose the name of an environment or of an application.
func (a *Assignments) prefixRoles(ctx context.Context, t team.Team, all []team.Team) (roles []team.Role, _ error) {
	if !t.IsPrefix() {
		return nil, nil
	}

	for app, err := range store.All(ctx, a.store, store.Query{Type: t.Environment.Provider + "/applications", Environment: t.Environment}) {
		if err != nil {
			return nil, err
		}
		n := core.Namespace{Cluster: t.Namespace.Cluster, Name: strings.ToLower(app.ID.Name())}
		if !app.Implicit || !hasPrefixOf(t, app.ID) || !ownsApplication(app, n) {
			continue
		}
		// Two teams that were written at the same moment can overlap.
		if slices.ContainsFunc(all, func(other team.Team) bool { return other.Overlaps(t) && other.Has(n) }) {
			continue
		}

		group, _, err := a.store.Get(ctx, app.ID.Scope())
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		if group.Implicit {
			roles = append(roles, team.Role{Name: string(Operator), Scope: group.ID})
		}
	}
	return roles, nil
}

// hasTeamIn reports whether a caller is a member of a team that uses an environment.
func (g *Grants) hasTeamIn(identity Identity, environment core.ID) bool {
	return slices.ContainsFunc(identity.keys(), func(key string) bool {
		return slices.ContainsFunc(g.grantsOf(identity, key), func(as grant) bool {
			return as.team != nil && as.team.Environment.Equal(environment)
		})
	})
}

// InspectingTeams returns the teams as whose member the caller may inspect a resource, and whether another role allows that too.
func (c *Caller) InspectingTeams(ctx context.Context, id core.ID) (teams []team.Team, byRole bool, _ error) {
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	if err != nil {
		return nil, false, err
	}

	for _, key := range c.keys() {
		for _, as := range grants.grantsOf(c.Identity, key) {
			switch {
			case !as.Role.Allows(Inspect), !covers(as.Scope, id):
			case as.Role == teamMember:
				teams = append(teams, *as.team)
			default:
				byRole = true
			}
		}
	}

	held, err := c.authorizer.holdingOf(ctx, grants, c.Identity, id)
	return append(teams, held.teams...), byRole, err
}

// teamNamespaces returns the namespaces of the teams whose Recipes belong in a group.
func (g *Grants) teamNamespaces(group core.ID) (namespaces []core.Namespace) {
	for _, t := range g.teams {
		if !t.Properties.OwnEnvironment && !t.IsPrefix() && t.ID.Scope().Equal(group) {
			namespaces = append(namespaces, t.Namespace)
		}
	}
	return namespaces
}

// onlyShares reports whether a caller has been given an environment to read, and may write nowhere. The right to write in any group
// would let such a caller run pods in all the namespaces that the environment names.
func (g *Grants) onlyShares(identity Identity) bool {
	var all []grant
	for _, key := range identity.keys() {
		all = append(all, g.grantsOf(identity, key)...)
	}
	return slices.ContainsFunc(all, func(as grant) bool { return core.IsEnvironment(as.Scope.Type()) }) &&
		!slices.ContainsFunc(all, func(as grant) bool { return as.Role.Allows(Write) })
}

// TeamFor returns the oldest team whose roles give the caller an access. It returns nil if the caller's roles do not allow the access, or
// allow it without a team.
func (c *Caller) TeamFor(ctx context.Context, a Access) (oldest *team.Team, _ error) {
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	if err != nil {
		return nil, err
	}

	for _, key := range c.keys() {
		for _, as := range grants.grantsOf(c.Identity, key) {
			switch {
			case as.Role == Controller, !as.Role.Allows(a.Verb), !covers(as.Scope, a.ID):
			case as.team == nil:
				return nil, nil
			case oldest == nil, as.team.Since.Before(oldest.Since):
				oldest = as.team
			}
		}
	}
	return oldest, nil
}
