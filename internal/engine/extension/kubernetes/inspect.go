package kubernetes

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Inspect reads an object for a diagnosis. It refuses Secrets. Like [Target.ClientForKind], it leaves the authorization to the caller.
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

// LacksSecret reports whether a Secret is known not to exist. It asks only for metadata, and only for an unrestricted target.
func (t *Target) LacksSecret(ctx context.Context, namespace, name string) bool {
	if t.guard != extension.Unrestricted {
		return false
	}
	request := t.c.rest.Get().AbsPath("/api/v1").Namespace(namespace).Resource("secrets").Name(name)
	return apierrors.IsNotFound(request.SetHeader("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1").Do(ctx).Error())
}

// CheckRead returns the refusal of a guard, if it does not allow reading an object.
func (t *Target) CheckRead(ctx context.Context, g extension.Guard, gk schema.GroupKind, namespace, name string) error {
	return extension.Check(ctx, g, extension.Access{
		Cluster: t.c.name, Group: gk.Group, Kind: gk.Kind, Namespace: namespace, Name: name, Lookup: t.lookupMetadata,
	})
}

// CheckWrite is [Target.CheckRead] for applying an object. Its content may be nil.
func (t *Target) CheckWrite(
	ctx context.Context, g extension.Guard, gk schema.GroupKind, namespace, name string, content map[string]any,
) error {
	return extension.Check(ctx, g, extension.Access{
		Cluster: t.c.name, Group: gk.Group, Kind: gk.Kind, Namespace: namespace, Name: name, Write: true, Object: content,
		Lookup: t.lookupMetadata,
	})
}

func (t *Target) inspector(ctx context.Context, gk schema.GroupKind, namespace string) (dynamic.ResourceInterface, error) {
	client, namespaced, err := t.ClientForKind(ctx, gk)
	if err != nil {
		return nil, err
	}
	if namespaced != (namespace != "") {
		return nil, core.Errorf(core.CodeNotFound, "cluster %q has no %s in the namespace %q", t.c.name, gk.Kind, namespace)
	}
	return client.Namespace(namespace), nil
}

// ClientForKind returns a client for observing the objects of a kind, in a version that the cluster serves, and
// whether they are namespaced. It refuses Secrets. The client is not guarded, so the target must be unrestricted, and the
// caller decides who sees its results.
func (t *Target) ClientForKind(
	ctx context.Context, gk schema.GroupKind,
) (client dynamic.NamespaceableResourceInterface, namespaced bool, err error) {
	return t.observerOf(ctx, gk, t.c.dynamic)
}

// TrimmingClientForKind is like [Target.ClientForKind] for a caller that reads many objects, and does not need their managedFields.
func (t *Target) TrimmingClientForKind(
	ctx context.Context, gk schema.GroupKind,
) (client dynamic.NamespaceableResourceInterface, namespaced bool, err error) {
	return t.observerOf(ctx, gk, t.c.trimming)
}

func (t *Target) observerOf(
	ctx context.Context, gk schema.GroupKind, through dynamic.Interface,
) (client dynamic.NamespaceableResourceInterface, namespaced bool, err error) {
	if t.guard != extension.Unrestricted {
		return nil, false, core.Errorf(core.CodeForbidden, "cannot observe cluster %q with the authority of a confined run", t.c.name)
	}
	gvk, k, err := t.c.lookupAny(ctx, gk.WithVersion("v1")) // Most kinds have this version, which saves a request.
	if err != nil {
		return nil, false, err
	}
	if gvk.Group == "" && k.resource == "secrets" {
		return nil, false, core.Errorf(core.CodeForbidden, "cannot observe Secrets in cluster %q: a diagnosis never reads them", t.c.name)
	}
	return newKindClient(through, gvk, k.resource), k.namespaced, nil
}

// ObjectStatus returns the readiness of an object, by the rules with which a deployment waits for it.
func ObjectStatus(o *unstructured.Unstructured) (*status.Result, error) { return computeStatus(o) }
