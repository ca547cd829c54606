package confine

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// recordTeam returns the authorship of a team, which says whether an Owner of the plane has chosen its namespace. A later write that
// keeps the namespace does not change that, because it may only be meant to remove a member.
func (p *Policy) recordTeam(ctx context.Context, identity *auth.Identity, c resource.Change) (resource.Authorship, error) {
	t, err := team.Read(c.Next)
	if err != nil || identity == nil { // Only a dry run has no identity here, because [RecipeAccess] lets no recipe write a team.
		return resource.Authorship{}, err
	}
	if err := p.checkTeamAuthor(ctx, *identity, t); err != nil {
		return resource.Authorship{}, err
	}
	if before, err := team.Read(c.Stored); err == nil && before.Namespace == t.Namespace && before.Environment.Equal(t.Environment) {
		status, err := resource.ReadStatus(c.Stored)
		return status.Authorship, err
	}

	next := resource.Authorship{Writers: resource.WritersOthers}
	governsPlane, err := p.May(ctx, *identity, planeAccess)
	if err != nil || governsPlane {
		return next, err
	}
	if t.IsPrefix() && team.IsDefaultEnvironment(t.Environment) {
		return next, forbidden("namespaces land in the environment default without choosing it, so only an Owner of the whole " +
			"installation can give a team a prefix there: use another environment")
	}
	next.Unapproved = []string{entryOf(t.Namespace)}
	return next, nil
}

// checkTeamAuthor refuses a team with a role that its author could not assign. It sees the whole team, also after a patch.
func (p *Policy) checkTeamAuthor(ctx context.Context, identity auth.Identity, t team.Team) error {
	for _, role := range t.Roles() {
		allowed, err := p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: role.Scope.Scope()})
		if err != nil {
			return err
		}
		if !allowed {
			return core.Errorf(core.CodeForbidden, "team %s gives its members the role %s at %s, which %s may not assign: "+
				"ask an Owner of that group to write the team", t.ID.Name(), role.Name, role.Scope, identity.Principal()).
				WithTarget(role.Scope.String())
		}
	}
	return nil
}

// IsApproved reports whether the author of a team had rights over its namespace: as an Owner of the plane, or because such an Owner has
// named the namespace in the team's environment. Any other tenant with an environment can write a team that names any namespace.
func (p *Policy) IsApproved(ctx context.Context, t team.Team) (bool, error) {
	environment, _, err := p.Store.Get(ctx, t.Environment)
	if core.IsCode(err, core.CodeNotFound) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	_, approved, err := p.namespacesOf(ctx, environment)
	if err != nil || slices.ContainsFunc(approved, t.Namespace.Contains) {
		return err == nil, err
	}

	stored, _, err := p.Store.Get(ctx, t.ID)
	if err != nil {
		return false, err
	}
	status, err := resource.ReadStatus(stored)
	if err != nil || status.Authorship.Writers != "" {
		return err == nil && len(status.Authorship.Unapproved) == 0, err
	}

	// 0.5.0 has recorded only the names of a team's authors.
	for _, name := range []string{stored.SystemData.CreatedBy, stored.SystemData.LastModifiedBy} {
		if name == "" { // Developer mode has one user.
			continue
		}
		if governs, err := p.May(ctx, auth.Identity{Name: name}, planeAccess); !governs {
			return false, err
		}
	}
	return true, nil
}
