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

func assignmentsOf(t team.Team) (all []Assignment) {
	for _, role := range t.Roles() {
		for _, member := range t.Properties.Members {
			kind, name, _ := strings.Cut(member, ":")
			all = append(all, Assignment{
				ID: t.ID, Principal: Principal{PrincipalKind(kind), name}, Role: Role(role.Name), Scope: role.Scope, team: &t,
			})
		}
	}
	return all
}

// teamNamespaces returns the namespaces of the teams whose Recipes belong in a group.
func (g *Grants) teamNamespaces(group core.ID) (namespaces []core.Namespace) {
	for _, t := range g.teams {
		if !t.Properties.OwnEnvironment && t.ID.Scope().Equal(group) {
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

// TeamFor returns the oldest team through which the caller has an access. It returns nil if the caller lacks the access, or has it
// without a team.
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
