package topology

import (
	"context"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

var localPlane = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}

// rights are the permissions of a caller at one moment.
type rights struct {
	// plane is true for a reader of the whole plane. mayRead is set for all other callers, and so is hasNamespace, which selects the
	// namespaces of their approved teams.
	plane        bool
	mayRead      func(core.ID) bool
	hasNamespace func(core.Namespace) bool
	// graph is true for a GraphReader, who sees the outlines of all resources.
	graph bool
}

// rightsOf returns the rights of a request's caller, or an error if it no longer has any.
func rightsOf(ctx context.Context) (rights, error) {
	caller := auth.From(ctx)
	if caller == nil {
		return rights{plane: true}, nil
	}
	if err := auth.CheckRevoked(ctx); err != nil {
		return rights{}, err
	}
	d, err := caller.May(ctx, auth.Access{Verb: auth.Read, ID: localPlane})
	if err == nil && d.Allowed && d.Clusters == nil {
		return rights{plane: true}, nil
	}
	// An error above may only mean that the cluster cannot say who is root, which leaves the caller its roles.
	if d, err = caller.May(ctx, auth.Access{Verb: auth.Discover}); err == nil && !d.Allowed {
		err = core.Errorf(core.CodeForbidden, "%s", d.Reason)
	}
	return rights{mayRead: auth.Viewer(ctx), hasNamespace: auth.TeamNamespaces(ctx), graph: caller.ReadsGraph(ctx)}, err
}

// viewOf returns the form in which the caller sees a node, or nil if it may not see it or n is nil.
func (r rights) viewOf(n *node) *view {
	v := r.readableView(n)
	if v == nil && (r.seesOutline(n) || r.seesFailure(n)) {
		return r.outlineView(n)
	}
	return v
}

// readableView is like viewOf, but returns no outline.
func (r rights) readableView(n *node) *view {
	switch {
	case n == nil:
		return nil
	case r.plane, r.seesReader(n), n.unregistered != nil && r.hasNamespace(n.unregistered.namespace()):
		return &n.full
	}
	for i := range n.views {
		if r.mayRead(*n.views[i].requires) {
			return &n.views[i]
		}
	}
	return nil
}

// subjectOf is like viewOf for the rules of health.
func (r rights) subjectOf(n *node) *subject {
	if v := r.readableView(n); v != nil {
		return v.subject
	}
	if r.seesOutline(n) || r.seesFailure(n) {
		return n.outlineSubject()
	}
	return nil
}

// track returns a tracker of the nodes that the caller may see.
func (r rights) track(nodes []*node) *tracker {
	t := newTracker()
	for _, n := range nodes {
		t.set(n.key, r.subjectOf(n))
	}
	t.settle()
	return t
}

// MayInspect reports whether the request's caller may see the live state, the cause and the events of a node. For a
// resource or its recipe, the caller must be able to read the resource. For a Kubernetes object, it must be able to
// read the whole plane, or a resource that the object owns or that Radial created the object for. That a resource
// merely lists the object is not enough, because its author can list any id. A team may also inspect the Recipes, the annotated
// workloads and the readers of its namespace that have no resource.
func (h *Hub) MayInspect(ctx context.Context, id core.ID) (bool, error) {
	r, err := rightsOf(ctx)
	switch {
	case core.IsCode(err, core.CodeForbidden):
		return false, nil
	case err != nil || r.plane:
		return r.plane, err
	case isResource(id):
		if len(id.Types) > 1 && strings.HasSuffix(id.Key(), recipeSuffix) {
			id.Types = id.Types[:len(id.Types)-1]
		}
		return r.mayRead(id), nil
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return false, err
	}
	defer release()
	if s, ok := watchKeyOf(id); ok && m.lacksResource(s, id.Key()) && r.hasNamespace(core.Namespace{Cluster: s.cluster, Name: s.namespace}) {
		return true, nil
	}
	for _, c := range m.relatives(id.Key()) {
		switch {
		case c.relation == listed || !r.mayRead(c.by.id):
		case c.relation != planned:
			return true, nil
		default:
			if ok, err := h.wasCreatedFor(ctx, id, c.by.key); ok || err != nil {
				return ok, err
			}
		}
	}
	return false, nil
}

// lacksResource reports whether a key is that of a Recipe, an annotated workload or a reader without a resource. Such a Recipe need not
// exist, so the answer for it does not wait for its watch.
func (m *model) lacksResource(s watchKey, key string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := m.nodes[key]; n != nil && (n.unregistered != nil || n.reader != nil) {
		return true
	}
	return s.isRecipes() && len(m.owned[key]) == 0
}

// relatives returns the claims on an object, and one for each resource that it owns.
func (m *model) relatives(key string) []claim {
	m.mu.Lock()
	defer m.mu.Unlock()
	claims := m.claimsOn(key)
	for _, owned := range m.owned[key] {
		claims = append(claims, claim{by: m.records[owned], relation: verified})
	}
	return claims
}

// wasCreatedFor reports whether a live object names a resource as the one that it was created for.
func (h *Hub) wasCreatedFor(ctx context.Context, id core.ID, resourceKey string) (bool, error) {
	watchKey, ok := watchKeyOf(id)
	if !ok || watchKey.isSecrets() {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := connect(ctx, h.o.Resolver, watchKey)
	if err != nil {
		return false, err
	}
	live, err := client.Get(ctx, id.Name(), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return false, nil
	case err != nil:
		return false, core.Errorf(core.CodeUnavailable, "cannot read %s to check who may inspect it: %w", id, err)
	}
	return strings.EqualFold(live.GetAnnotations()[radapp.AnnotationOwner], resourceKey), nil
}
