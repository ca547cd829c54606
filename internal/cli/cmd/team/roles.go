package team

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// roleSteps write the team, which gives its members their roles. They then revoke the assignments that did so up to 0.4.0, which
// would outlive it.
func (p *planner) roleSteps() []step {
	earlier := p.earlierMembers()
	p.members = union(p.members, earlier...)
	steps := []step{p.teamStep(len(earlier) > 0)}

	if p.own {
		g := p.namespaceGrant()
		s := step{What: fmt.Sprintf("%s is %s at group %s", g.Subject(), g.Role, g.Scope.Name()), Action: create}
		if slices.ContainsFunc(p.assigned, g.Equal) {
			s.Action = none
		}
		s.run = func(ctx context.Context) error {
			_, err := g.Assign(ctx, p.cp, "")
			return err
		}
		steps = append(steps, s)
	}
	for _, member := range earlier {
		steps = append(steps, step{What: "earlier role assignments of " + member, Action: replace, run: func(ctx context.Context) error {
			return p.revokeEarlierRoles(ctx, member)
		}})
	}
	return steps
}

// teamStep creates the team, or adds members to it. One that continues a team of 0.4.0 may recover what that has deleted.
func (p *planner) teamStep(continues bool) step {
	t := p.resource()
	s := step{What: fmt.Sprintf("team %s, whose members are %ss", p.name, t.MemberRole()), Action: none}
	if i := slices.IndexFunc(p.teams, p.is); i >= 0 {
		add := func(members []string) []string { return union(members, p.members...) }
		if stored := p.teams[i].Properties.Members; len(add(stored)) > len(stored) {
			s.Action, s.run = change, func(ctx context.Context) error { return access.UpdateMembers(ctx, p.cp, t.ID, add) }
		}
		return s
	}

	t.Properties.InheritsDeletedData = continues
	write := func(ctx context.Context) error {
		body := map[string]any{"location": "global", "properties": t.Properties}
		_, err := p.cp.Write(ctx, t.ID, arm.TeamAPIVersion, body, "creating the team", client.Precondition{IfNoneMatch: "*"})
		return err
	}
	s.Action, s.run = create, func(ctx context.Context) error {
		err := write(ctx)
		if !p.own || !core.IsCode(err, core.CodeForbidden) || core.AsError(err).Target != t.RecipeGroup().String() {
			return err
		}

		p.cp.Term.PrintLine("Warning: you may not assign roles at group " + t.RecipeGroup().Name() + ", so the team gets none at its Recipes.")
		t.Properties.Application = ""
		return write(ctx)
	}
	return s
}

// earlierRoles returns the grants that the command of 0.4.0 made for a member.
func (t *team) earlierRoles(member string) (atGroup, atEnvironment access.Grant) {
	kind, principal, _ := strings.Cut(member, ":")
	atGroup = access.Grant{Kind: kind, Principal: principal, Role: "Reader", Scope: t.group}
	if t.own {
		atGroup.Role = "Contributor"
	}
	return atGroup, access.Grant{Kind: kind, Principal: principal, Role: "Reader", Scope: t.environment}
}

// earlierMembers returns the members that the command of 0.4.0 has added. Anybody can have been given their role, so they must also be
// named on the command line or in the team's RoleBinding.
func (p *planner) earlierMembers() (members []string) {
	binding := p.storedBinding
	if binding == nil {
		return nil
	}

	for _, a := range p.assignments {
		g, _ := p.earlierRoles(a.Principal)
		named := slices.Contains(p.members, a.Principal) || slices.Contains(binding.Subjects, subjectOf(g.Kind, g.Principal))
		if named && g.Kind != "namespace" && strings.EqualFold(a.ID, g.ID().String()) {
			members = append(members, a.Principal)
		}
	}
	return members
}

// revokeEarlierRoles leaves the role at the environment to a member who has an assignment at the group of another of its teams.
func (p *planner) revokeEarlierRoles(ctx context.Context, member string) error {
	atGroup, atEnvironment := p.earlierRoles(member)
	revoked := []access.Grant{atEnvironment, atGroup} // The last one lets an interrupted run find the member again.
	if slices.ContainsFunc(p.assignments, func(a access.Assignment) bool {
		scope, _ := core.ParseID(a.Scope) // An invalid scope has no group.
		ofEnvironment := strings.Contains(strings.ToLower(scope.Group()), strings.ToLower(p.environment.Name())+"-")
		return a.Principal == member && a.Team == "" && ofEnvironment && !scope.Equal(p.group)
	}) {
		revoked = revoked[1:]
	}

	for _, g := range revoked {
		if err := (access.Assignment{ID: g.ID().String()}).Revoke(ctx, p.cp); err != nil {
			return err
		}
	}
	return nil
}
