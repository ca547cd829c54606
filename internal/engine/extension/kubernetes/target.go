package kubernetes

import (
	"context"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Target is a cluster with a default namespace.
type Target struct {
	c         *Cluster
	namespace string
	guard     extension.Guard
	cache     *extension.RunCache
}

// DefaultNamespace implements [extension.DefaultNamespace].
func (t *Target) DefaultNamespace() string { return t.namespace }

// addressed is an object with the way to it.
type addressed struct {
	gvk    schema.GroupVersionKind
	kind   kind
	client dynamic.ResourceInterface
	object *unstructured.Unstructured
	what   string
	// owner is whom the object is written for.
	owner core.ID
	// guest says that somebody else made the object.
	guest bool
	hooks extension.WaitHooks
}

func (a addressed) manager() string {
	if a.guest {
		return GuestManager
	}
	return FieldManager
}

// address builds the object that a resource asks for, without its stamp. A kind that the
// same run defines is waited for if wait is set, and otherwise taken from its definition.
func (t *Target) address(ctx context.Context, r extension.Resource, wait bool) (addressed, error) {
	gvk, err := groupVersionKind(r.Type, r.APIVersion)
	if err == nil && gvk.Version == "" {
		err = core.Errorf(core.CodeInvalidTemplate, "the type %q has no version: write %s@v1, or set apiVersion", r.Type, r.Type)
	}
	if err != nil {
		return addressed{}, err
	}
	gvk, k, err := t.c.lookup(ctx, gvk)
	if isNotServed(err) {
		if pending, ok := t.expectsKind(gvk); ok && wait {
			gvk, k, err = t.awaitKind(ctx, gvk, r.Hooks)
		} else if ok {
			gvk.Kind, k, err = pending.name, kind{namespaced: pending.namespaced}, nil
		}
	}
	if err != nil {
		return addressed{}, err
	}
	o, err := t.object(gvk, k, r.Properties)
	if err != nil {
		return addressed{}, err
	}
	a := t.at(gvk, k, o)
	a.owner, a.hooks = r.Owner, r.Hooks
	access := extension.Access{Write: !r.Existing}
	if len(r.Unevaluated) == 0 { // An incomplete object is only named, never sent.
		access.Object = o.Object
	}
	if err := t.authorize(ctx, a, access); err != nil {
		return addressed{}, err
	}
	if _, err := t.c.ConfigID(ctx); err != nil { // references carry it
		return addressed{}, fmt.Errorf("%s: %w", a.what, err)
	}
	return a, nil
}

// object builds an object from a resource's properties, and checks its name and namespace.
func (t *Target) object(gvk schema.GroupVersionKind, k kind, properties map[string]any) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(properties)}
	if o.Object == nil {
		o.Object = map[string]any{}
	}
	o.SetGroupVersionKind(gvk)
	// The cluster's to write, not a template's.
	unstructured.RemoveNestedField(o.Object, "status")
	for _, field := range []string{"uid", "resourceVersion", "managedFields", "generation", "creationTimestamp"} {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	name := o.GetName()
	if name == "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "a %s needs metadata.name", gvk.Kind)
	}
	for _, text := range []string{name, o.GetNamespace()} {
		if faults := rest.IsValidPathSegmentName(text); len(faults) > 0 {
			return nil, core.Errorf(core.CodeInvalidTemplate, "%s cannot be named %q: a name %s", gvk.Kind, text, strings.Join(faults, ", "))
		}
	}
	switch {
	case !k.namespaced && o.GetNamespace() != "":
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s %s belongs to the cluster and can have no namespace: take metadata.namespace out", gvk.Kind, name)
	case k.namespaced && o.GetNamespace() == "":
		if t.namespace == "" {
			return nil, core.Errorf(core.CodeInvalidTemplate, "%s %s has no namespace, and neither has the scope it is made in: set metadata.namespace or the import's namespace", gvk.Kind, name)
		}
		o.SetNamespace(t.namespace)
	}
	return o, nil
}

func (t *Target) at(gvk schema.GroupVersionKind, k kind, o *unstructured.Unstructured) addressed {
	client := dynamic.ResourceInterface(t.c.dynamic.Resource(gvk.GroupVersion().WithResource(k.resource)))
	if k.namespaced {
		client = t.c.dynamic.Resource(gvk.GroupVersion().WithResource(k.resource)).Namespace(o.GetNamespace())
	}
	return addressed{gvk: gvk, kind: k, client: client, object: o, what: describe(gvk, o.GetNamespace(), o.GetName())}
}

// live reads the object as it stands, nil if there is none.
func (t *Target) live(ctx context.Context, a addressed) (*unstructured.Unstructured, error) {
	live, err := a.client.Get(ctx, a.object.GetName(), metav1.GetOptions{})
	if isNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, t.c.fault(ctx, err, "read", a.what)
	}
	return live, nil
}

// judge refuses an object that is not the owner's to write: what has another's
// stamp is nobody else's; what has none is a plain deployment's to change (field
// by field, as managers conflict), and a stack's only if a plain deployment of
// ours made it.
func (t *Target) judge(ctx context.Context, a addressed, live *unstructured.Unstructured, owner core.ID) error {
	if err := t.authorizeChange(ctx, a, live); err != nil {
		return err
	}
	other := ownerOf(live)
	switch {
	case isOwner(live, owner), other == "" && owner.IsZero(), other == "" && isStack(owner) && isOurs(live):
		return nil
	case other != "":
		return core.Errorf(core.CodeConflict, "%s in cluster %q belongs to %s: give one of the two another name, or take it out of the other first", a.what, t.c.name, other).
			WithTarget(t.c.ref(live, core.ID{}).ID.String())
	}
	return core.Errorf(core.CodeConflict, "%s in cluster %q exists and was not made by Radial: rename or delete it, it is not taken over", a.what, t.c.name).
		WithTarget(t.c.ref(live, core.ID{}).ID.String())
}

// Preview implements extension.Target: a dry run on the server once all
// properties are known, else only the name.
func (t *Target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	a, err := t.address(ctx, r, false)
	if err != nil {
		return extension.State{}, err
	}
	if !r.Existing {
		t.expect(a.object)
		t.announce(ctx, a)
	}
	named := extension.State{Ref: t.c.ref(a.object, r.Owner), Properties: a.object.Object}
	if r.Existing || len(r.Unevaluated) > 0 || a.kind.resource == "" { // or of a kind that is still to come
		return named, nil
	}
	live, err := t.live(ctx, a)
	if err != nil {
		return extension.State{}, err
	}
	o := a.object.DeepCopy()
	if live != nil {
		if err := t.judge(ctx, a, live, r.Owner); err != nil {
			return extension.State{}, err
		}
		a.guest = isGuest(live, r.Owner)
	}
	stamp(o, r.Owner)
	if err := prepareSecret(o, live); err != nil {
		return extension.State{}, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.what, err)
	}
	var would *unstructured.Unstructured
	err = pastOwnPolicy(ctx, r.Owner, func() (err error) {
		would, _, err = t.c.apply(ctx, a, o, true)
		return err
	})
	if isNotFound(err) { // its namespace, which the same template may make
		return named, nil
	}
	if err != nil {
		return extension.State{}, t.applyFault(ctx, err, "preview", a)
	}
	if live == nil {
		would.SetUID("") // the server makes one up for a dry run
	}
	return extension.State{Ref: t.c.ref(would, r.Owner), Properties: content(would)}, nil
}

// Get implements extension.Target.
func (t *Target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	a, err := t.find(ctx, ref, extension.Access{})
	if err != nil {
		return extension.State{}, err
	}
	if err := t.c.sameCluster(ctx, ref, "read", a.what); err != nil {
		return extension.State{}, err
	}
	read := a.client.Get
	if isReview(a.gvk.GroupKind()) {
		read = a.review
	}
	live, err := read(ctx, a.object.GetName(), metav1.GetOptions{})
	if err != nil {
		return extension.State{}, t.c.fault(ctx, err, "read", a.what)
	}
	if err := t.authorize(ctx, a, extension.Access{Object: live.Object, Foreign: !isOurs(live)}); err != nil {
		return extension.State{}, err
	}
	return extension.State{Ref: t.c.ref(live, ref.Owner), Properties: content(live)}, nil
}

// find addresses the object of a reference. Its kind and group are read without
// case, and its version is the cluster's choice when the reference's is not
// served. The guard is asked for the given access to it.
func (t *Target) find(ctx context.Context, ref extension.Ref, access extension.Access) (addressed, error) {
	namespace, name, err := identifiers(ref)
	if err != nil {
		return addressed{}, err
	}
	gvk, err := groupVersionKind(ref.Type, ref.APIVersion)
	if err != nil {
		return addressed{}, err
	}
	gvk, k, err := t.c.lookupAny(ctx, gvk)
	if err != nil {
		return addressed{}, err
	}
	if !k.namespaced {
		namespace = "" // ids of custom kinds may carry the import's
	} else if namespace == "" {
		if namespace = t.namespace; namespace == "" {
			return addressed{}, core.Errorf(core.CodeInvalidTemplate, "the id of %s %s names no namespace, and neither does its import", gvk.Kind, name)
		}
	}
	o := &unstructured.Unstructured{Object: map[string]any{}}
	o.SetGroupVersionKind(gvk)
	o.SetName(name)
	o.SetNamespace(namespace)
	a := t.at(gvk, k, o)
	return a, t.authorize(ctx, a, access)
}
