package kubernetes

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ForRun returns a copy of t that shares state with the other targets of a run and checks each access with g. A
// nil guard allows nothing.
func (t *Target) ForRun(cache *extension.RunCache, g extension.Guard) *Target {
	return &Target{c: t.c, namespace: t.namespace, guard: g, cache: cache}
}

// authorize adds the object's address to access and checks it with the guard.
func (t *Target) authorize(ctx context.Context, a objectHandle, access extension.Access) error {
	if t.guard == extension.Unrestricted {
		return nil
	}
	access.Cluster, access.Group, access.Kind = t.c.name, a.gvk.Group, a.gvk.Kind
	access.Namespace, access.Name, access.Lookup = a.object.GetNamespace(), a.object.GetName(), t.lookupMetadata
	if err := extension.Check(ctx, t.guard, access); err != nil {
		return core.Errorf(core.CodeOf(err), "cannot use %s in cluster %q: %w", a.description, t.c.name, err)
	}
	return nil
}

// authorizeChange checks a live object with the guard before it is changed. An apply merges into the object and
// returns all of it, so fields set by other clients matter too. Objects that Radial created are exempt, because
// the apply replaces their content and may make them acceptable. Secrets are always checked, because their type
// is immutable.
func (t *Target) authorizeChange(ctx context.Context, a objectHandle, live *unstructured.Unstructured) error {
	if t.guard == extension.Unrestricted || createdByRadial(live) && !isSecret(live) {
		return nil
	}
	return t.authorize(ctx, a, extension.Access{Write: true, Object: live.Object, Foreign: !createdByRadial(live)})
}

// metadata reads the metadata of an object. It returns nil if the object is missing or reading it is forbidden.
func (c *Cluster) metadata(ctx context.Context, resource, namespace, name string) (*extension.Metadata, error) {
	client := c.dynamic.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource})
	o, err := client.Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		return nil, nil
	case err != nil:
		return nil, c.apiError(ctx, err, "read", resource+"/"+name)
	}
	return &extension.Metadata{Labels: o.GetLabels(), Annotations: o.GetAnnotations()}, nil
}
