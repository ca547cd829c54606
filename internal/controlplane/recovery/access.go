package recovery

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// standing holds the facts that decide what a caller may do with the data of a record.
type standing struct {
	// operator is true for an Owner of the plane, and for an Owner of the record's environment unless that environment has been deleted or
	// created again since.
	operator bool
	// anew names the group or the namespace that has been deleted or created again since the record was written, or says that the record
	// itself is missing. It is empty otherwise.
	anew string
}

// may reports whether the request's caller is allowed a verb at an id, other than through the role Controller. Without authentication,
// everything is allowed.
func may(ctx context.Context, verb auth.Verb, id core.ID) bool {
	caller := auth.From(ctx)
	if caller == nil {
		return true
	}
	d, err := caller.May(ctx, auth.Access{Verb: verb, ID: id})
	return err == nil && d.Allowed && d.Clusters == nil
}

// allows reports whether the caller may apply a verb to the data of a record. A role at its id counts only while the group and the
// namespaces are those that the data was in, because another tenant can get their names.
func (s standing) allows(ctx context.Context, verb auth.Verb, r *record) bool {
	return s.operator || s.anew == "" && may(ctx, verb, r.Resource.ID)
}

// standingOf returns the caller's standing toward a record. r is nil for volumes whose record has been lost.
func (s *Service) standingOf(ctx context.Context, cs *clusters, r *record) (st standing, _ error) {
	if st.operator = may(ctx, auth.Govern, localPlane); r == nil {
		st.anew = "its record"
		return st, nil
	}
	if !st.operator && !r.Environment.ID.IsZero() && may(ctx, auth.Govern, r.Environment.ID) {
		_, same, err := s.present(ctx, r.Environment)
		if st.operator = same; err != nil {
			return st, err
		}
	}
	if _, same, err := s.present(ctx, r.Group); !same {
		st.anew = "resource group " + r.Group.ID.Name()
		return st, err
	}
	if !st.operator && !may(ctx, auth.Read, r.Resource.ID) { // The rest would cost requests, and change nothing.
		return st, nil
	}
	for _, at := range r.Sites {
		if same, _, err := cs.isSame(ctx, at); !same {
			st.anew = "namespace " + at.Namespace
			return st, err
		}
	}
	return st, nil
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
func (s *Service) visible(ctx context.Context, cs *clusters, st standing, r *record) (bool, error) {
	if r == nil || st.allows(ctx, auth.Read, r) {
		return st.operator || r != nil, nil
	}
	caller := auth.From(ctx)
	if caller.For.IsZero() || !auth.Viewer(ctx)(r.Resource.ID) {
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
			return core.Errorf(core.CodeOf(err), "cannot undelete into namespace %s, which has been made anew: %w", at.Namespace, err)
		}
	}
	return nil
}
