package doctor

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
)

const terminatingGuide = "docs/guides/recovery.md#if-the-pvc-is-still-terminating"

// checkClaims warns of a deleted PVC that a recipe's pod still uses, and notes those that Kubernetes could delete. It reads the
// cluster, so that it needs no server.
func (e *examination) checkClaims(ctx context.Context) error {
	claims, err := e.listCore(ctx, "persistentvolumeclaims", e.Namespace)
	if err != nil {
		return err
	}
	e.recordError("retention of PVCs", e.noteCollectableClaims(ctx, claims))
	return e.findTerminatingClaims(ctx, claims)
}

func (e *examination) findTerminatingClaims(ctx context.Context, claims []unstructured.Unstructured) error {
	byNamespace, affected := map[string][]unstructured.Unstructured{}, map[string]bool{}
	for _, u := range claims {
		byNamespace[u.GetNamespace()] = append(byNamespace[u.GetNamespace()], u)
		if u.GetDeletionTimestamp() != nil {
			affected[u.GetNamespace()] = true
		}
	}
	for namespace := range affected {
		if err := e.checkClaimsIn(ctx, namespace, byNamespace[namespace]); err != nil {
			return err
		}
	}
	return nil
}

// listCore returns the objects of a resource in the core API group.
func (e *examination) listCore(ctx context.Context, resource, namespace string) (all []unstructured.Unstructured, _ error) {
	client := e.dynamic.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource}).Namespace(namespace)
	err := eachItem(ctx, client.List, func(o runtime.Object) error {
		all = append(all, *o.(*unstructured.Unstructured))
		return nil
	})
	return all, err
}

func (e *examination) checkClaimsIn(ctx context.Context, namespace string, claims []unstructured.Unstructured) error {
	pods, err := e.listCore(ctx, "pods", namespace)
	if err != nil {
		return err
	}
	objects := deletedclaim.Objects{Claims: claims, Pods: pods}
	if live, err := e.kube.CoreV1().Namespaces().Get(ctx, namespace, metav1.GetOptions{}); err != nil {
		e.recordError("namespace", ignoreNotFound(err))
	} else {
		objects.Terminating = live.DeletionTimestamp != nil
	}

	for _, c := range deletedclaim.Find(objects) {
		text, err := e.ownerOf(ctx, c, claims)
		if err != nil {
			return err
		}
		owner, err := core.ParseID(text)
		if err != nil { // No resource has the claim.
			continue
		}
		if owner.IsResource() {
			e.add(Finding{Severity: Warning, Reason: radapp.ConditionPVCTerminating,
				Object: Object{Kind: "PersistentVolumeClaim", Namespace: namespace, Name: c.Name},
				Cause:  "it " + c.Cause(), NextStep: c.NextStep(owner) + " (" + terminatingGuide + ")", resource: text})
		}
	}
	return nil
}

// ownerOf returns the id of the resource or the stack that has declared a PVC, or the controller of its pod. It is empty if none has.
func (e *examination) ownerOf(ctx context.Context, c deletedclaim.Claim, claims []unstructured.Unstructured) (string, error) {
	for _, u := range claims {
		if owner := u.GetAnnotations()[radapp.AnnotationOwner]; u.GetName() == c.Name && owner != "" {
			return owner, nil
		}
	}
	if c.Controller.Kind == "ReplicaSet" { // It declares no PVCs.
		return "", nil
	}

	resource, _ := meta.UnsafeGuessKindToResource(schema.FromAPIVersionAndKind(c.Controller.APIVersion, c.Controller.Kind))
	controller, err := e.metadata.Resource(resource).Namespace(c.Namespace).Get(ctx, c.Controller.Name, metav1.GetOptions{})
	if err != nil {
		return "", ignoreNotFound(err)
	}
	return controller.Annotations[radapp.AnnotationOwner], nil
}
