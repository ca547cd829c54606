package kubernetes

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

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
	extension.Unsupported
	c         *Cluster
	namespace string
	guard     extension.Guard
	cache     *extension.RunCache
	// batch is set during a preview that is part of one; see [extension.Resource].
	batch *extension.RunCache
	// heldService is as in [extension.Scope].
	heldService string
}

// DefaultNamespace implements [extension.Target].
func (t *Target) DefaultNamespace() string { return t.namespace }

// objectHandle combines an object with the client and discovery data needed to access it.
type objectHandle struct {
	gvk         schema.GroupVersionKind
	kind        kind
	client      dynamic.ResourceInterface
	object      *unstructured.Unstructured
	description string
	// owner is the resource that the object is written for.
	owner core.ID
	// guest is true if Radial did not create the object.
	guest bool
	// module is true if a program writes the object through a [Proxy].
	module bool
	// force takes fields from other managers. Only an [overwrite] writes with it.
	force bool
	// conflicts and hashKey are as in [extension.Resource].
	conflicts extension.Conflicts
	hashKey   []byte
	hooks     extension.WaitHooks
	// toEnd makes a Pod count as ready only when it has ended.
	toEnd bool
	// inRelease makes an object count as ready as soon as it does for Helm.
	inRelease bool
	// condition is awaited although the object has no annotation for it.
	condition string
	// withoutClaims is true if the write has just found that a new StatefulSet has no earlier claims to take over or to settle.
	withoutClaims bool
}

func (a objectHandle) manager() string {
	switch {
	case a.module:
		return proxyManager
	case a.guest:
		return guestManager
	}
	return fieldManager
}

// buildHandle builds the desired object, without owner metadata. If the same run defines its kind, it
// waits for the kind if wait is set, and otherwise uses the pending definition.
func (t *Target) buildHandle(ctx context.Context, r extension.Resource, wait bool) (objectHandle, error) {
	gvk, err := groupVersionKind(r.Type, r.APIVersion)
	if err == nil && gvk.Version == "" {
		err = core.Errorf(core.CodeInvalidTemplate, "the type %q has no version: use %s@v1, or set apiVersion", r.Type, r.Type)
	}
	if err != nil {
		return objectHandle{}, err
	}
	gvk, k, err := t.lookupKind(ctx, gvk, r.Mode == extension.WhatIf)
	if isNotServed(err) {
		if pending, ok := t.pendingKind(gvk); ok && wait {
			gvk, k, err = t.awaitKind(ctx, gvk, r.Hooks)
		} else if ok {
			gvk.Kind, k, err = pending.name, kind{namespaced: pending.namespaced}, nil
		}
	}
	if err != nil {
		return objectHandle{}, err
	}
	o, err := t.object(gvk, k, r.Properties)
	if err != nil {
		return objectHandle{}, err
	}
	a := t.newHandle(gvk, k, o)
	a.owner, a.hooks, a.conflicts, a.hashKey = r.Owner, r.Hooks, r.Conflicts, r.HashKey
	return a, nil
}

// handleForResource is [Target.buildHandle] for an object that is sent to the cluster, so the guard checks its content too.
func (t *Target) handleForResource(ctx context.Context, r extension.Resource, wait bool) (objectHandle, error) {
	a, err := t.buildHandle(ctx, r, wait)
	if err != nil {
		return objectHandle{}, err
	}
	if err := t.admit(ctx, a, extension.Access{Write: true, Object: a.object.Object}); err != nil {
		return objectHandle{}, err
	}
	return a, t.closeIfHeld(ctx, a)
}

// admit authorizes an access to a desired object, and caches the config ID that its reference needs.
func (t *Target) admit(ctx context.Context, a objectHandle, access extension.Access) error {
	if err := t.authorize(ctx, a, access); err != nil {
		return err
	}
	if _, err := t.c.ConfigID(ctx); err != nil {
		return fmt.Errorf("%s: %w", a.description, err)
	}
	return nil
}

// lookupKind resolves a kind. A run that only previews installs no kinds, so it remembers those that the cluster does not serve.
func (t *Target) lookupKind(ctx context.Context, gvk schema.GroupVersionKind, previewOnly bool) (schema.GroupVersionKind, kind, error) {
	if !previewOnly {
		return t.c.lookupDeclared(ctx, gvk)
	}
	notServed := extension.Shared[atomic.Pointer[error]](t.cache, [...]any{t.c, gvk})
	if err := notServed.Load(); err != nil {
		return gvk, kind{}, *err
	}
	found, k, err := t.c.lookupDeclared(ctx, gvk)
	if isNotServed(err) {
		notServed.Store(&err)
	}
	return found, k, err
}

// object builds an object from a resource's properties, and checks its name and namespace.
func (t *Target) object(gvk schema.GroupVersionKind, k kind, properties map[string]any) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(properties)}
	if o.Object == nil {
		o.Object = map[string]any{}
	}
	o.SetGroupVersionKind(gvk)
	// Only the cluster may set these fields.
	unstructured.RemoveNestedField(o.Object, "status")
	for _, field := range []string{"uid", "resourceVersion", "managedFields", "generation", "creationTimestamp"} {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	dropOverriddenVariables(o)
	name := o.GetName()
	if name == "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "a %s needs metadata.name", gvk.Kind)
	}
	for _, text := range []string{name, o.GetNamespace()} {
		if problems := rest.IsValidPathSegmentName(text); len(problems) > 0 {
			return nil, core.Errorf(core.CodeInvalidTemplate, "%s cannot be named %q: a name %s", gvk.Kind, text, strings.Join(problems, ", "))
		}
	}
	switch {
	case !k.namespaced && o.GetNamespace() != "":
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s %s is cluster-scoped and cannot have a namespace: remove metadata.namespace",
			gvk.Kind, name)
	case k.namespaced && o.GetNamespace() == "":
		if t.namespace == "" {
			return nil, core.Errorf(core.CodeInvalidTemplate,
				"%s %s has no namespace, and its scope has no default: set metadata.namespace or the import's namespace", gvk.Kind, name)
		}
		o.SetNamespace(t.namespace)
	}
	return o, nil
}

func (t *Target) newHandle(gvk schema.GroupVersionKind, k kind, o *unstructured.Unstructured) objectHandle {
	client := dynamic.ResourceInterface(t.c.clientOf(gvk, k.resource))
	if k.namespaced {
		client = t.c.clientOf(gvk, k.resource).Namespace(o.GetNamespace())
	}
	return objectHandle{gvk: gvk, kind: k, client: client, object: o, description: describe(gvk, o.GetNamespace(), o.GetName())}
}

// getLive returns the live object, or nil if it does not exist.
func (t *Target) getLive(ctx context.Context, a objectHandle) (*unstructured.Unstructured, error) {
	live, err := a.client.Get(ctx, a.object.GetName(), metav1.GetOptions{})
	if isNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, t.c.apiError(ctx, err, "read", a.description)
	}
	return live, nil
}

// checkOwnership returns an error if owner may not write the live object. Only its owner may write an owned
// object. An unowned object may be changed by a deployment without an owner, subject to field conflicts, by
// a stack if Radial created it, and by the resource that left it.
func (t *Target) checkOwnership(ctx context.Context, a objectHandle, live *unstructured.Unstructured, owner core.ID) error {
	if err := t.authorizeChange(ctx, a, live); err != nil {
		return err
	}
	other := ownerOf(live)
	switch {
	case isOwner(live, owner), other == "" && (owner.IsZero() || mayTakeOver(live, owner)):
		return nil
	case other != "":
		return core.Errorf(core.CodeConflict, "%s in cluster %q belongs to %s: %s", a.description, t.c.name, other,
			extension.AdviceForOwned(other)).WithTarget(t.c.ref(live, core.ID{}).ID.String()).WithInfo(extension.InfoOwner, other)
	}
	return core.Errorf(core.CodeConflict, "%s in cluster %q exists and was not created by Radial, so it is not taken over: %s",
		a.description, t.c.name, extension.AdviceForOwned("")).WithTarget(t.c.ref(live, core.ID{}).ID.String())
}

// Get implements extension.Target.
func (t *Target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	t = t.inBatch(ref.Batch)
	a, err := t.handleForRef(ctx, ref, extension.Access{})
	if err != nil {
		return extension.State{}, err
	}
	if err := t.c.checkSameCluster(ctx, ref, "read", a.description); err != nil {
		return extension.State{}, err
	}
	read := a.client.Get
	if isReview(a.gvk.GroupKind()) {
		read = a.review
	}
	live := t.listedInBatch(ctx, a)
	if live == nil {
		if live, err = read(ctx, a.object.GetName(), metav1.GetOptions{}); err != nil {
			return extension.State{}, t.c.apiError(ctx, err, "read", a.description)
		}
	}
	if err := t.authorize(ctx, a, extension.Access{Object: live.Object, Foreign: !createdByRadial(live)}); err != nil {
		return extension.State{}, err
	}
	return extension.State{Ref: t.c.ref(live, ref.Owner), Owner: ownerOf(live), Properties: content(live)}, nil
}

// handleForRef resolves a reference and checks the access with the guard. Kind and group are case-insensitive.
// If the referenced version is not served, another version is used.
func (t *Target) handleForRef(ctx context.Context, ref extension.Ref, access extension.Access) (objectHandle, error) {
	namespace, name, err := identifiers(ref)
	if err != nil {
		return objectHandle{}, err
	}
	gvk, err := groupVersionKind(ref.Type, ref.APIVersion)
	if err != nil {
		return objectHandle{}, err
	}
	gvk, k, err := t.c.lookupAny(ctx, gvk)
	if err != nil {
		return objectHandle{}, err
	}
	if !k.namespaced {
		namespace = "" // IDs of custom kinds may contain the import's namespace.
	} else if namespace == "" {
		if namespace = t.namespace; namespace == "" {
			return objectHandle{}, core.Errorf(core.CodeInvalidTemplate, "neither the ID of %s %s nor its import specifies a namespace",
				gvk.Kind, name)
		}
	}
	o := &unstructured.Unstructured{Object: map[string]any{}}
	o.SetGroupVersionKind(gvk)
	o.SetName(name)
	o.SetNamespace(namespace)
	a := t.newHandle(gvk, k, o)
	return a, t.authorize(ctx, a, access)
}
