package recovery

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
)

// rights holds the facts that decide what a caller may do with the data of a record.
type rights struct {
	// governs is true for an Owner of the plane, and for an Owner of the record's environment unless that environment has been deleted or
	// created again since.
	governs bool
	// verbs are those that another caller has at the data.
	verbs []auth.Verb
	// byNamespace is true if the caller has them because the data is that of its team's namespace.
	byNamespace bool
}

// may reports whether the request's caller is allowed a verb at an id, other than through the role Controller. Without authentication,
// everything is allowed.
func may(ctx context.Context, verb auth.Verb, id core.ID) bool {
	d := decide(ctx, verb, id)
	return d.Allowed && d.Clusters == nil
}

// hasRole is like may, but disregards that the caller's team has the resource that has the id now. Earlier data may be another team's.
func hasRole(ctx context.Context, verb auth.Verb, id core.ID) bool {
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

// origin returns the namespace that has asked for the data of a record. For a resource that a recipe has created, that is the namespace of
// its data.
func (r *record) origin() auth.Origin {
	o := auth.Origin{Namespace: r.Owner.ClusterNamespace(), Environment: r.Environment.ID}
	if r.Owner.IsZero() && !r.Parent.IsZero() && len(r.Sites) == 1 {
		o.Namespace = core.Namespace{Cluster: r.Sites[0].Cluster, Name: r.Sites[0].Namespace}
	}
	return o
}

// teamAt returns the caller's team that has the namespace of an origin, or nil.
func teamAt(ctx context.Context, o auth.Origin) (*team.Team, error) {
	if caller := auth.From(ctx); caller != nil {
		return caller.TeamAt(ctx, o)
	}
	return nil, nil
}

// mayRecreate reports whether the caller may write the request of a record again without a role at its id, if no resource has that id.
func (s rights) mayRecreate(r *record) bool {
	return s.byNamespace && !r.Owner.IsZero() && !deployment.IsStack(r.Resource.ID)
}

// allows reports whether the caller may apply a verb to the data of a record. A role at its id counts only while the team, the group and
// the namespaces are those that the data was in, because another tenant can get their names.
func (s rights) allows(verb auth.Verb) bool { return s.governs || slices.Contains(s.verbs, verb) }

// rightsOf returns the caller's rights toward a record. r is nil for volumes whose record has been lost.
func (s *Service) rightsOf(ctx context.Context, cs *clusters, r *record) (st rights, err error) {
	st.governs = may(ctx, auth.Govern, localPlane)
	if r == nil {
		return st, nil
	}
	if !st.governs && !r.Environment.ID.IsZero() && may(ctx, auth.Govern, r.Environment.ID) {
		if _, st.governs, err = s.present(ctx, r.Environment); err != nil {
			return st, err
		}
	}
	if st.governs {
		return st, nil
	}
	own, err := teamAt(ctx, r.origin())
	if err != nil {
		return st, err
	}
	if own == nil && !hasRole(ctx, auth.Read, r.Resource.ID) { // The rest would cost requests, and change nothing.
		return st, nil
	}

	for _, at := range r.Sites {
		if same, _, err := cs.isSame(ctx, at); !same {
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
	if own == nil || st.allows(auth.Operate) {
		return st, nil
	}

	if st.byNamespace, err = s.namespaceReaches(ctx, cs, own, r); st.byNamespace {
		st.verbs = []auth.Verb{auth.Read, auth.Operate}
	}
	return st, err
}

// namespaceReaches reports whether the data of a record is that of a team, which has the record's namespace now.
func (s *Service) namespaceReaches(ctx context.Context, cs *clusters, t *team.Team, r *record) (bool, error) {
	if home, known := r.siteAt(namespaceOf(r.Owner)); known {
		if same, _, err := cs.isSame(ctx, home); !same {
			return false, err
		}
	}
	if inherited, err := cs.isSince(ctx, t, r); !inherited {
		return false, err
	}
	_, same, err := s.present(ctx, r.Environment)
	return same, err
}

// isSince reports whether the data of a record was still in use when a team was created, or the team inherits older data.
func (cs *clusters) isSince(ctx context.Context, t *team.Team, r *record) (bool, error) {
	if !t.Since.After(r.Written) {
		return true, nil
	}
	volumes, err := cs.volumesOf(ctx, r.name, r.clusterNames())
	if err != nil {
		return false, err
	}
	return r.Deferred == nil && !lostBefore(volumes, t.Since), nil
}

// roleReaches reports whether the caller has a verb at the id of a record, through a role that reaches back to its data.
func (s *Service) roleReaches(ctx context.Context, cs *clusters, verb auth.Verb, r *record) (bool, error) {
	t, err := auth.From(ctx).TeamFor(ctx, auth.Access{Verb: verb, ID: r.Resource.ID})
	if err != nil {
		return false, err
	}
	if !hasRole(ctx, verb, r.Resource.ID) {
		return false, nil
	}
	if t != nil {
		if inherited, err := cs.isSince(ctx, t, r); !inherited {
			return false, err
		}
	}

	// The group of a team's Recipes comes and goes with them, unless it holds the team.
	home := r.Group
	if t != nil && !t.ID.Scope().Equal(home.ID) && t.Uses(r.Environment.ID, r.Owner.ClusterNamespace()) {
		home = r.Environment
	}
	_, same, err := s.present(ctx, home)
	return same, err
}

// lostBefore reports whether one of some volumes had lost its claim before a time.
func lostBefore(volumes []placedVolume, t time.Time) bool {
	return slices.ContainsFunc(recoverable(volumes), func(v placedVolume) bool { return v.Marks.Lost.Before(t) })
}

// isSame reports whether a namespace is still the recorded one, and whether one of its name exists.
func (cs *clusters) isSame(ctx context.Context, at site) (same, exists bool, _ error) {
	c, err := cs.get(ctx, at.Cluster)
	if err != nil {
		return false, false, err
	}
	uid, err := c.namespaceUID(ctx, at.Namespace)
	return uid != "" && uid == at.UID, uid != "", err
}

// visible reports whether the caller may see an entry. A controller sees that of a resource which it has requested again.
func (s *Service) visible(ctx context.Context, cs *clusters, st rights, r *record) (bool, error) {
	if r == nil || st.allows(auth.Read) {
		return st.governs || r != nil, nil
	}
	caller := auth.From(ctx)
	if caller.For.IsZero() || !auth.Viewer(ctx)(r.Resource.ID) || decide(ctx, auth.Read, r.Resource.ID).ByNamespace() {
		return false, nil
	}
	for _, at := range r.Sites {
		if same, _, err := cs.isSame(ctx, at); !same {
			return false, err
		}
	}
	now, err := s.get(ctx, r.Resource.ID)
	if err != nil || now.ID.IsZero() {
		return false, err
	}
	return s.sameTenant(ctx, r, now)
}

// checkNamespaces refuses to bring data into a namespace that has been made anew, unless the caller could deploy there.
func (s *Service) checkNamespaces(ctx context.Context, cs *clusters, r *record) error {
	for _, at := range r.Sites {
		same, exists, err := cs.isSame(ctx, at)
		switch caller := auth.From(ctx); {
		case err != nil:
			return err
		case !exists:
			return refused("namespace %[1]s does not exist in cluster %[2]s: create it with `kubectl create namespace %[1]s`, or restore it",
				at.Namespace, at.Cluster)
		case same, caller == nil, s.o.Confine == nil:
			continue
		}
		governed := r.Environment.ID
		if governed.IsZero() {
			governed = r.Group.ID
		}
		guard, err := s.o.Confine.ForCaller(ctx, auth.From(ctx).Identity, governed)
		if err == nil && guard != extension.Unrestricted {
			err = cs.open[at.Cluster].target.CheckRead(ctx, guard, schema.GroupKind{Kind: claimKind}, at.Namespace, "")
		}
		if err != nil {
			return core.Errorf(core.CodeOf(err), "cannot undelete into namespace %s, which has been recreated: %w", at.Namespace, err)
		}
	}
	return nil
}
