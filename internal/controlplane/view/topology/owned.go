package topology

import (
	"cmp"
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/store"
)

// OwnedObject is a Kubernetes object that owns a resource, or that Radial creates for one.
type OwnedObject struct {
	Resource, Object core.ID
	// Kind and Namespace locate the object. The kind may be in any case.
	Kind      schema.GroupKind
	Namespace string
	// Operated means that the operator runs the object for a service.
	Operated bool
	// IsReader means that the object is a workload that only reads the Secret of a Recipe. Resource is then its own id, like that of its node.
	IsReader bool
	// ownerUID is set for an owner, and relation for any other object.
	ownerUID string
	relation relation
}

// IsOwner reports whether the resource represents the object.
func (b OwnedObject) IsOwner() bool { return b.ownerUID != "" }

// IsSecret reports whether the object is a Secret.
func (b OwnedObject) IsSecret() bool {
	return b.Kind.Group == "" && strings.EqualFold(b.Kind.Kind, "Secret")
}

// Is reports whether a live object with this name is that object, and not a namesake of somebody else.
func (b OwnedObject) Is(live *unstructured.Unstructured) bool {
	if b.Operated {
		c := metav1.GetControllerOfNoCopy(live)
		return c != nil && c.APIVersion == v1alpha1.GroupVersion.String() && c.Kind == v1alpha1.AnkkaServiceKind && c.Name == b.Resource.Name()
	}
	if b.ownerUID != "" {
		return string(live.GetUID()) == b.ownerUID
	}
	createdFor := live.GetAnnotations()[radapp.AnnotationOwner]
	return strings.EqualFold(createdFor, b.Resource.Key()) || createdFor == "" && b.relation == verified
}

// OwnedObjects returns the objects of a resource and of those that its recipe has created, or the objects of all members of
// an application. It leaves out the resources that the caller may not read, and the objects that a resource only lists.
func (h *Hub) OwnedObjects(ctx context.Context, subject store.Node) ([]OwnedObject, error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := m.catchUp(ctx, []store.Node{subject}); err != nil {
		return nil, err
	}
	var all []OwnedObject
	for _, record := range m.recordsOf(strings.ToLower(subject.ID)) {
		if r.plane || r.mayRead(record.id) {
			all = append(all, record.ownedObjects()...)
		}
	}
	return all, nil
}

// recordsOf returns a record, its members and the records that their recipes have created, ordered by key.
func (m *model) recordsOf(key string) (records []*record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	seen := map[*record]bool{nil: true}
	add := func(r *record) {
		if !seen[r] {
			seen[r], records = true, append(records, r)
		}
	}
	if add(m.records[key]); len(records) > 0 && records[0].layer == arm.LayerApplication {
		for _, member := range m.inApplication[key] {
			add(m.records[member])
		}
	}
	for i := 0; i < len(records); i++ {
		for _, l := range records[i].links {
			if l.relation == verified {
				add(m.records[l.key])
			}
		}
	}
	slices.SortFunc(records, func(a, b *record) int { return cmp.Compare(a.key, b.key) })
	return records
}

func (r *record) ownedObjects() (all []OwnedObject) {
	add := func(id core.ID, b OwnedObject) {
		if s, ok := watchKeyOf(id); ok && !s.isEvents() {
			b.Resource, b.Object, b.Kind, b.Namespace = r.id, id, schema.GroupKind{Group: s.group, Kind: id.Types[0].Type}, s.namespace
			all = append(all, b)
		}
	}
	if r.owner.UID != "" {
		add(workload.OwnerID(r.owner), OwnedObject{ownerUID: r.owner.UID})
	}
	for _, l := range r.links {
		if id, err := core.ParseID(l.id); err == nil && l.relation != listed {
			add(id, OwnedObject{relation: l.relation})
		}
	}
	for _, id := range r.operatedObjects() {
		add(id, OwnedObject{Operated: true})
	}
	return all
}

// operatedObjects returns the objects that the operator may have made for a service. They are beside its only output, the AnkkaService.
func (r *record) operatedObjects() []core.ID {
	if !strings.EqualFold(r.id.Type(), typeService) || len(r.outputs) == 0 {
		return nil
	}
	output, _ := core.ParseID(r.outputs[0]) // It was formatted from an id.
	cluster, namespace := output.Plane.Name, strings.ToLower(r.id.Group())
	return []core.ID{
		core.KubernetesID(cluster, namespace, "apps", "Deployment", r.id.Name()),
		core.KubernetesID(cluster, namespace, "", "Service", r.id.Name()),
	}
}
