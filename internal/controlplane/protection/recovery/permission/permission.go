// Package permission says who may see, undelete and purge deleted data. Another tenant can get the names that the data had, so a role
// at its id is not enough.
package permission

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

// Checker finds the permissions of a request's caller. Cluster is the server's own.
type Checker struct {
	Records *record.Store
	Cluster string
}

// Rights holds the facts that decide what a caller may do with the data of a record.
type Rights struct {
	// Governs is true for an Owner of the plane, and for an Owner of the record's environment unless that environment has been deleted or
	// created again since.
	Governs bool
	// verbs are those that another caller has at the data.
	verbs []auth.Verb
	// byNamespace is true if the caller has them because the data is that of its team's namespace.
	byNamespace bool
}

// May reports whether the request's caller is allowed a verb at an id, other than through the role Controller. Without authentication,
// everything is allowed.
func May(ctx context.Context, verb auth.Verb, id core.ID) bool {
	d := decide(ctx, verb, id)
	return d.Allowed && d.Clusters == nil
}

// HasRole is like may, but disregards that the caller's team has the resource that has the id now. Earlier data may be another team's.
func HasRole(ctx context.Context, verb auth.Verb, id core.ID) bool {
	d := decide(ctx, verb, id)
	return d.Allowed && d.Clusters == nil && !d.ByNamespace()
}

func decide(ctx context.Context, verb auth.Verb, id core.ID) auth.Decision {
	caller := auth.From(ctx)
	if caller == nil {
		return auth.Decision{Allowed: true}
	}
	d, err := caller.May(ctx, auth.Access{Verb: verb, ID: id})
	if err != nil {
		return auth.Decision{}
	}
	return d
}

// originOf returns the namespace that has asked for the data of a record. For a resource that a recipe has created, that is the namespace
// of its data.
func originOf(r *record.Record) auth.Origin {
	o := auth.Origin{Namespace: r.Owner.ClusterNamespace(), Environment: r.Environment.ID}
	if r.Owner.IsZero() && !r.Parent.IsZero() && len(r.Namespaces) == 1 {
		o.Namespace = core.Namespace{Cluster: r.Namespaces[0].Cluster, Name: r.Namespaces[0].Namespace}
	}
	return o
}

// TeamAt returns the caller's team that has the namespace of an origin, or nil.
func TeamAt(ctx context.Context, o auth.Origin) (*team.Team, error) {
	if caller := auth.From(ctx); caller != nil {
		return caller.TeamAt(ctx, o)
	}
	return nil, nil
}

// MayRecreate reports whether the caller may write the request of a record again without a role at its id, if no resource has that id.
func (s Rights) MayRecreate(r *record.Record) bool {
	return s.byNamespace && !r.Owner.IsZero() && !deployment.IsStack(r.Resource.ID)
}

// Allows reports whether the caller may apply a verb to the data of a record. A role at its id counts only while the team, the group and
// the namespaces are those that the data was in, because another tenant can get their names.
func (s Rights) Allows(verb auth.Verb) bool { return s.Governs || slices.Contains(s.verbs, verb) }

// RightsOf returns the caller's rights toward a record. r is nil for volumes whose record has been lost.
func (s *Checker) RightsOf(ctx context.Context, cs *cluster.Connections, r *record.Record) (st Rights, err error) {
	st.Governs = May(ctx, auth.Govern, record.LocalPlane)
	if r == nil {
		return st, nil
	}
	if !st.Governs && !r.Environment.ID.IsZero() && May(ctx, auth.Govern, r.Environment.ID) {
		if _, st.Governs, err = s.Records.Present(ctx, r.Environment); err != nil {
			return st, err
		}
	}
	if st.Governs {
		return st, nil
	}
	own, err := TeamAt(ctx, originOf(r))
	if err != nil {
		return st, err
	}
	if own == nil && !HasRole(ctx, auth.Read, r.Resource.ID) { // The rest would cost requests, and change nothing.
		return st, nil
	}

	for _, at := range r.Namespaces {
		if same, _, err := cs.IsSame(ctx, at); !same {
			return st, err
		}
	}
	for _, verb := range []auth.Verb{auth.Read, auth.Operate} {
		reaches, err := s.roleReaches(ctx, cs, verb, r)
		if err != nil {
			return st, err
		}
		if !reaches {
			break
		}
		st.verbs = append(st.verbs, verb)
	}
	if own == nil || st.Allows(auth.Operate) {
		return st, nil
	}

	if st.byNamespace, err = s.namespaceReaches(ctx, cs, own, r); st.byNamespace {
		st.verbs = []auth.Verb{auth.Read, auth.Operate}
	}
	return st, err
}

// namespaceReaches reports whether the data of a record is that of a team, which has the record's namespace now.
func (s *Checker) namespaceReaches(ctx context.Context, cs *cluster.Connections, t *team.Team, r *record.Record) (bool, error) {
	if home, known := r.RecordedNamespace(record.NamespaceOf(r.Owner)); known {
		if same, _, err := cs.IsSame(ctx, home); !same {
			return false, err
		}
	}
	if inherited, err := isSince(ctx, cs, t, r); !inherited {
		return false, err
	}
	_, same, err := s.Records.Present(ctx, r.Environment)
	return same, err
}

// isSince reports whether the data of a record was still in use when a team was created, or the team inherits older data.
func isSince(ctx context.Context, cs *cluster.Connections, t *team.Team, r *record.Record) (bool, error) {
	if !t.Since.After(r.Written) {
		return true, nil
	}
	volumes, err := cs.VolumesOf(ctx, r.Name, r.ClusterNames())
	if err != nil {
		return false, err
	}
	return r.Deferred == nil && !record.LostBefore(volumes, t.Since), nil
}

// roleReaches reports whether the caller has a verb at the id of a record, through a role that reaches back to its data.
func (s *Checker) roleReaches(ctx context.Context, cs *cluster.Connections, verb auth.Verb, r *record.Record) (bool, error) {
	t, err := auth.From(ctx).TeamFor(ctx, auth.Access{Verb: verb, ID: r.Resource.ID})
	if err != nil {
		return false, err
	}
	if !HasRole(ctx, verb, r.Resource.ID) {
		return false, nil
	}
	if t != nil {
		if inherited, err := isSince(ctx, cs, t, r); !inherited {
			return false, err
		}
	}

	// The group of a team's Recipes comes and goes with them, unless it holds the team.
	home := r.Group
	if t != nil && !t.ID.Scope().Equal(home.ID) && t.Uses(r.Environment.ID, r.Owner.ClusterNamespace()) {
		home = r.Environment
	}
	_, same, err := s.Records.Present(ctx, home)
	return same, err
}

// Visible reports whether the caller may see an entry. A controller sees that of a resource which it has requested again.
func (s *Checker) Visible(ctx context.Context, cs *cluster.Connections, st Rights, r *record.Record) (bool, error) {
	if r == nil || st.Allows(auth.Read) {
		return st.Governs || r != nil, nil
	}
	caller := auth.From(ctx)
	if caller.For.IsZero() || !auth.Viewer(ctx)(r.Resource.ID) || decide(ctx, auth.Read, r.Resource.ID).ByNamespace() {
		return false, nil
	}
	for _, at := range r.Namespaces {
		if same, _, err := cs.IsSame(ctx, at); !same {
			return false, err
		}
	}
	now, err := s.Records.Resource(ctx, r.Resource.ID)
	if err != nil || now.ID.IsZero() {
		return false, err
	}
	return s.Records.SameTenant(ctx, r, now)
}

// ClustersOf returns the clusters of the selected records that the caller may have a right to. Selecting nil adds the server's own
// cluster, where volumes may have lost their records.
func (s *Checker) ClustersOf(ctx context.Context, selected func(*record.Record) bool) ([]string, error) {
	records, err := s.Records.All.Get(ctx)
	names := map[string]bool{}
	reads, governs := auth.Viewer(ctx), auth.May(ctx, auth.Govern)
	isOfTeam := func(r *record.Record) bool {
		t, _ := TeamAt(ctx, originOf(r)) // There is no team after an error.
		return t != nil
	}
	if selected(nil) {
		names[s.Cluster] = true
	}
	for _, r := range records {
		for _, at := range r.Namespaces {
			if !names[at.Cluster] && selected(r) && (reads(r.Resource.ID) || governs(r.Environment.ID) || isOfTeam(r)) {
				names[at.Cluster] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), err
}
