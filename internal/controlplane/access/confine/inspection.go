package confine

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ForObjects returns the guard for a caller who is known to have [auth.Inspect] or [auth.Operate] at a resource. It allows the namespaces
// in which the resource's group, or a recipe of its environment, may already run pods, and that of the caller's team. Membership alone
// lets nobody inspect another namespace than the team's.
func (p *Policy) ForObjects(ctx context.Context, caller *auth.Caller, verb auth.Verb, resource core.ID) (extension.Guard, error) {
	granted, err := p.ForCaller(ctx, caller.Identity, resource.Scope())
	if err != nil || granted == extension.Unrestricted {
		return granted, err
	}
	stored, _, err := p.Store.Get(ctx, resource)
	if err != nil {
		return nil, err
	}
	if granted, err = p.withEnvironment(ctx, granted, stored); err != nil {
		return nil, err
	}

	teams, byRole, err := caller.InspectingTeams(ctx, resource)
	if err != nil || len(teams) == 0 {
		return granted, err
	}
	if granted, err = p.withTeams(ctx, granted, stored, teams); err != nil {
		return nil, err
	}
	if verb == auth.Inspect && !byRole {
		return &memberGuard{granted, teams}, nil
	}
	return granted, nil
}

// withTeams also allows the namespace that has requested a resource, if one of some teams has it. No environment names a namespace that
// it admits with a wildcard.
func (p *Policy) withTeams(ctx context.Context, granted extension.Guard, stored core.Resource, teams []team.Team) (extension.Guard, error) {
	home := namespaceIn(stored.Owner.Cluster, stored.Owner.Namespace)
	for _, t := range teams {
		inOwnEnvironment := t.Uses(stored.Environment, home)
		inDefault := t.Has(home) && team.IsDefaultEnvironment(stored.Environment)
		if !inOwnEnvironment && !inDefault {
			continue
		}
		approved, err := p.IsApproved(ctx, t)
		if err != nil {
			return nil, err
		}
		if approved || (t.IsPrefix() && inOwnEnvironment) {
			return &either{granted, &guard{policy: p, group: stored.ID.Scope(), approved: []core.Namespace{home}}}, nil
		}
	}
	return granted, nil
}

// withEnvironment also allows the namespaces of a resource's environment.
func (p *Policy) withEnvironment(ctx context.Context, ofGroup extension.Guard, stored core.Resource) (extension.Guard, error) {
	if stored.Environment.IsZero() {
		return ofGroup, nil
	}
	environment, _, err := p.Store.Get(ctx, stored.Environment)
	if core.IsCode(err, core.CodeNotFound) {
		return ofGroup, nil
	} else if err != nil {
		return nil, err
	}
	ofEnvironment := &guard{policy: p, group: environment.ID.Scope()}
	return &either{ofGroup, ofEnvironment}, ofEnvironment.limitTo(ctx, environment)
}

// either allows what one of two guards allows, and reports the refusal of the first.
type either struct{ first, second extension.Guard }

// Check implements [extension.Guard].
func (e *either) Check(ctx context.Context, a extension.Access) error {
	if err := e.first.Check(ctx, a); err != nil && e.second.Check(ctx, a) != nil {
		return err
	}
	return nil
}

// memberGuard limits a guard to the namespaces of some teams.
type memberGuard struct {
	granted extension.Guard
	teams   []team.Team
}

// Check implements [extension.Guard].
func (g *memberGuard) Check(ctx context.Context, a extension.Access) error {
	if !slices.ContainsFunc(g.teams, func(t team.Team) bool { return t.Has(namespaceIn(a.Cluster, a.Namespace)) }) {
		return forbidden("this object is outside namespace %s of your team %s: ask an administrator to look at it",
			g.teams[0].Namespace, g.teams[0].ID.Name())
	}
	return g.granted.Check(ctx, a)
}
