package kubernetes

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
)

// Inspect reads an object for a diagnosis. It refuses Secrets. It does not ask the guard, so the caller must authorize
// the access.
func (t *Target) Inspect(ctx context.Context, gk schema.GroupKind, namespace, name string) (*unstructured.Unstructured, error) {
	client, err := t.inspector(ctx, gk, namespace)
	if err != nil {
		return nil, err
	}
	o, err := client.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, t.c.apiError(ctx, err, "read", describe(gk.WithVersion(""), namespace, name))
	}
	return o, nil
}

// InspectAll is like [Target.Inspect] for one page of the objects of a kind in a namespace.
func (t *Target) InspectAll(
	ctx context.Context, gk schema.GroupKind, namespace string, options metav1.ListOptions,
) ([]unstructured.Unstructured, error) {
	client, err := t.inspector(ctx, gk, namespace)
	if err != nil {
		return nil, err
	}
	list, err := client.List(ctx, options)
	if err != nil {
		return nil, t.c.apiError(ctx, err, "list", gk.Kind+" objects")
	}
	return list.Items, nil
}

func (t *Target) inspector(ctx context.Context, gk schema.GroupKind, namespace string) (dynamic.ResourceInterface, error) {
	gvk, k, err := t.c.lookupAny(ctx, gk.WithVersion("v1")) // Most kinds have this version, which saves a request.
	switch {
	case err != nil:
		return nil, err
	case gvk.Group == "" && gvk.Kind == "Secret":
		return nil, core.Errorf(core.CodeForbidden, "a diagnosis does not read Secrets")
	case k.namespaced != (namespace != ""):
		return nil, core.Errorf(core.CodeNotFound, "cluster %q has no %s in the namespace %q", t.c.name, gvk.Kind, namespace)
	}
	return t.c.dynamic.Resource(gvk.GroupVersion().WithResource(k.resource)).Namespace(namespace), nil
}
