package kubernetes

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core"
)

// ClientForKind returns a client for observing the objects of a kind, in a version that the cluster serves, and
// whether they are namespaced. It refuses Secrets. The client is not guarded, so the caller decides who sees its results.
func (t *Target) ClientForKind(
	ctx context.Context, gk schema.GroupKind,
) (client dynamic.NamespaceableResourceInterface, namespaced bool, err error) {
	gvk, k, err := t.c.lookupAny(ctx, gk.WithVersion(""))
	if err != nil {
		return nil, false, err
	}
	if gvk.Group == "" && k.resource == "secrets" {
		return nil, false, core.Errorf(core.CodeForbidden, "cannot observe Secrets in cluster %q: they are never listed or watched", t.c.name)
	}
	return t.c.dynamic.Resource(gvk.GroupVersion().WithResource(k.resource)), k.namespaced, nil
}

// ObjectStatus returns the readiness of an object, by the rules with which a deployment waits for it.
func ObjectStatus(o *unstructured.Unstructured) (*status.Result, error) { return computeStatus(o) }

// PodFailure returns why a container of a pod has crashed or cannot start, or "" if none has. It quotes no message
// from the pod's status.
func PodFailure(pod *unstructured.Unstructured) string {
	if stringAt(pod.Object, "spec", "nodeName") == "" {
		return ""
	}
	reason, _ := podProblem(pod.Object)
	return reason
}
