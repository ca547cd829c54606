package auth

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
)

// The members of an approved team are Operators of whatever the objects of its namespace have asked for, in any group. That covers each
// such resource alone and never its group, because other namespaces can add to a group, and can get its name later.

// UseTeams lets the members of approved teams reach the resources of their namespaces. It must be called before the first request.
func (h *Authorizer) UseTeams(teams *Teams) { h.teams = teams }

// holding is a live resource as the members of some teams have it.
type holding struct {
	teams   []team.Team
	created time.Time
}

// approvedTeams returns the roster, and a function that selects the teams of which the caller is a member. The roster is nil if the caller
// is in no team, which costs no read.
func (h *Authorizer) approvedTeams(ctx context.Context, g *Grants, identity Identity) (*Roster, func([]*team.Team) []team.Team, error) {
	var joined []*team.Team
	for _, key := range identity.keys() {
		for _, as := range g.grantsOf(identity, key) {
			if as.team != nil {
				joined = append(joined, as.team)
			}
		}
	}
	if len(joined) == 0 || h.teams == nil {
		return nil, nil, nil
	}

	roster, err := h.teams.Roster(ctx)
	return roster, func(candidates []*team.Team) (own []team.Team) {
		for _, t := range candidates {
			if slices.ContainsFunc(joined, func(j *team.Team) bool { return j.ID.Equal(t.ID) }) {
				own = append(own, *t)
			}
		}
		return own
	}, err
}

// holdingOf returns the teams of a caller whose namespace has asked for the resource that has an id now.
func (h *Authorizer) holdingOf(ctx context.Context, g *Grants, identity Identity, id core.ID) (holding, error) {
	if !mayHaveOrigin(id) {
		return holding{}, nil
	}
	roster, own, err := h.approvedTeams(ctx, g, identity)
	if err != nil {
		return holding{}, err
	}
	if roster == nil {
		return holding{}, nil
	}

	origins, err := h.teams.origins.Get(ctx)
	if err != nil {
		return holding{}, core.Errorf(core.CodeUnavailable, "cannot read the resources of the teams to authorize the request: %w", err)
	}
	origin, created := origins.find(id)
	return holding{own(roster.teamsOf(id, origin)), created}, nil
}

// decideByNamespace decides an access that the caller's roles have denied, and returns that denial unless a team's namespace allows it.
func (h *Authorizer) decideByNamespace(ctx context.Context, g *Grants, identity Identity, a Access, denial Decision) (Decision, error) {
	role := Operator
	if a.Verb == Inspect {
		role = teamMember
	} else if a.Verb != Read && a.Verb != Operate {
		return denial, nil
	}

	held, err := h.holdingOf(ctx, g, identity, a.ID)
	if err != nil {
		return denial, err
	}
	if len(held.teams) == 0 {
		return denial, nil
	}
	return allowAsMember(held.teams[0], role, a.ID), nil
}

func allowAsMember(t team.Team, role Role, id core.ID) Decision {
	return Decision{
		Allowed: true, Role: role, Scope: id, byNamespace: true,
		Reason: "member of team " + t.ID.Name() + ", whose namespace " + t.Namespace.String() + " has asked for the resource",
	}
}

// decideOperationByNamespace is like decideByNamespace for an operation, whose resource may be gone or may have been another tenant's.
func (h *Authorizer) decideOperationByNamespace(
	ctx context.Context, g *Grants, identity Identity, v Verb, op core.Operation, denial Decision,
) (Decision, error) {
	if v != Read && v != Operate {
		return denial, nil
	}
	held, err := h.holdingOf(ctx, g, identity, op.ResourceID)
	if err != nil {
		return denial, err
	}
	isEarlier := !op.Ended.IsZero() && op.Ended.Before(held.created)
	for _, t := range held.teams {
		if !isEarlier && (op.Owner.IsZero() || t.Has(op.Owner)) {
			return allowAsMember(t, Operator, op.ResourceID), nil
		}
	}
	if v != Read {
		return denial, nil
	}

	t, err := h.teamRecalling(ctx, g, identity, store.RecordOwner{Resource: op.ResourceID, Namespace: op.Owner, Time: op.Ended})
	if t == nil {
		return denial, err
	}
	return allowAsMember(*t, Reader, op.ResourceID), nil
}

// teamRecalling returns a team of the caller whose namespace has left a trace since the team exists, or nil. A trace does not record its
// environment, so the name of its group must show that.
func (h *Authorizer) teamRecalling(ctx context.Context, g *Grants, identity Identity, trace store.RecordOwner) (*team.Team, error) {
	if trace.Namespace.Name == "" || !mayHaveOrigin(trace.Resource) {
		return nil, nil
	}
	roster, own, err := h.approvedTeams(ctx, g, identity)
	if err != nil {
		return nil, err
	}
	if roster == nil {
		return nil, nil
	}

	for _, t := range own(slices.Concat(roster.named[trace.Namespace.Name], roster.prefixed)) {
		if !trace.Time.IsZero() && trace.Time.Before(t.Since) {
			continue
		}
		for _, environment := range []core.ID{t.Environment, defaultEnvironment} {
			teams := roster.teamsAt(Origin{trace.Namespace, environment})
			counts := slices.ContainsFunc(teams, func(at *team.Team) bool { return at.ID.Equal(t.ID) })
			if counts && isDerivedGroup(trace.Resource.Group(), trace.Namespace.Cluster, environment.Name()) {
				return &t, nil
			}
		}
	}
	return nil, nil
}

var defaultEnvironment = core.GroupID("default").Resource("Applications.Core/environments", "default")

// isDerivedGroup reports whether a group has the name that a controller derives for some application in a cluster and an environment. It
// does not recognize a name that was truncated.
func isDerivedGroup(group, cluster, environment string) bool {
	group, prefix := strings.ToLower(group), strings.ToLower(environment)+"-"
	if !core.SameCluster(cluster, core.LocalCluster) {
		prefix = strings.ToLower(cluster) + "-" + prefix
	}
	name := strings.TrimPrefix(group, prefix)
	withoutHash := name[:max(strings.LastIndexByte(name, '-'), 0)]
	return group == core.ImplicitGroup(cluster, environment, name) || group == core.ImplicitGroup(cluster, environment, withoutHash)
}

// FromOwnNamespace reports whether a record was made for an object in the namespace of one of the caller's teams. Its resource need not
// exist.
func FromOwnNamespace(ctx context.Context, owner store.RecordOwner) bool {
	c := From(ctx)
	if c == nil {
		return false
	}
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	if err != nil {
		return false
	}
	t, _ := c.authorizer.teamRecalling(ctx, grants, c.Identity, owner) // There is no team after an error.
	return t != nil
}

// TeamAt returns the oldest approved team of the caller that has the namespace of an origin in its environment, or nil.
func (c *Caller) TeamAt(ctx context.Context, o Origin) (*team.Team, error) {
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	if err != nil {
		return nil, err
	}
	roster, own, err := c.authorizer.approvedTeams(ctx, grants, c.Identity)
	if err != nil {
		return nil, err
	}
	if roster == nil {
		return nil, nil
	}

	teams := own(roster.teamsAt(o))
	if len(teams) == 0 {
		return nil, nil
	}
	return new(slices.MinFunc(teams, func(a, b team.Team) int { return a.Since.Compare(b.Since) })), nil
}

// TeamNamespaces returns a function that reports whether a namespace belongs to an approved team of the request's caller, in any
// environment. A namespace for which no decision can be made does not.
func TeamNamespaces(ctx context.Context) func(core.Namespace) bool {
	c := From(ctx)
	var failed error // A failed read of the teams is not repeated for each namespace.
	return func(n core.Namespace) bool {
		if c == nil || failed != nil {
			return false
		}
		var t *team.Team
		t, failed = c.TeamAt(ctx, Origin{n, defaultEnvironment}) // Every team counts there.
		return t != nil
	}
}

// CheckCreation returns an error unless an object in a namespace could create a resource with some properties now.
func (h *Authorizer) CheckCreation(ctx context.Context, n core.Namespace, id core.ID, properties map[string]any) error {
	grants, err := h.opts.Assignments.Grants(ctx)
	if err != nil {
		return err
	}
	w := controllerWrite{Authorizer: h, grants: grants, caller: Identity{For: n}, id: id}
	if err := w.checkGroup(ctx, properties); err != nil {
		return err
	}
	if err := w.checkType(properties); err != nil {
		return err
	}

	for _, l := range Links(properties) {
		err := h.checkNamespaceRead(ctx, grants, n, h.effectiveAccess(l.Access))
		mayFollow := core.IsCode(err, core.CodeNotFound) && l.ID.Scope().Equal(id.Scope())
		if err != nil && !mayFollow {
			return err
		}
	}
	return nil
}
