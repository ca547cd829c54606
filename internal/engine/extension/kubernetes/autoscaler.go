package kubernetes

import (
	"context"
	"slices"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
)

// hasUnmanagedReplicas reports whether nobody manages the replicas of an object. Kubernetes records no manager for a scale to zero
// through the subresource, nor for any scale that follows.
func hasUnmanagedReplicas(o *unstructured.Unstructured) bool {
	replicas, _ := locate(o.Object, replicasPath)
	return replicas != nil && !slices.ContainsFunc(managersOf(o), manager.ownsReplicas)
}

// ownsReplicas looks at one path, because parsing all fields of a workload is slow.
func (m manager) ownsReplicas() bool {
	_, found, _ := unstructured.NestedFieldNoCopy(m.entry, "fieldsV1", "f:spec", "f:replicas")
	return found
}

// isScaled reports whether the last manager of an object's replicas is an autoscaler. wasScaled is the answer at an earlier time.
func isScaled(o *unstructured.Unstructured, wasScaled bool) bool {
	return slices.ContainsFunc(managersOf(o), manager.isAutoscaler) || wasScaled && hasUnmanagedReplicas(o)
}

// isAutoscaled is like [isScaled], and is also true for the target of a HorizontalPodAutoscaler.
func (t *Target) isAutoscaled(ctx context.Context, o *unstructured.Unstructured, wasScaled bool) (bool, error) {
	if isScaled(o, wasScaled) {
		return true, nil
	}
	autoscalers := t.c.dynamic.Resource(autoscalingv1.SchemeGroupVersion.WithResource("horizontalpodautoscalers"))
	list, err := autoscalers.Namespace(o.GetNamespace()).List(ctx, metav1.ListOptions{Limit: 1000})
	if apierrors.IsForbidden(err) || isNotFound(err) {
		return false, nil
	} else if err != nil {
		return false, t.c.apiError(ctx, err, "list", "HorizontalPodAutoscaler objects")
	}
	return slices.ContainsFunc(list.Items, func(a unstructured.Unstructured) bool {
		return core.StringAt(a.Object, "spec", "scaleTargetRef", "kind") == o.GetKind() &&
			core.StringAt(a.Object, "spec", "scaleTargetRef", "name") == o.GetName()
	}), nil
}

// IsScaled reports whether an autoscaler was the last to set the replicas of an object that exists. wasScaled is the last answer, and
// decides about replicas without a manager. Only for those may it send a request.
func (l Live) IsScaled(ctx context.Context, wasScaled bool) (bool, error) {
	if hasUnmanagedReplicas(l.object) {
		return l.IsAutoscaled(ctx, wasScaled)
	}
	return isScaled(l.object, wasScaled), nil
}

// IsAutoscaled reports whether an autoscaler decides the number of the object's replicas. wasScaled is as in [Live.IsScaled].
func (l Live) IsAutoscaled(ctx context.Context, wasScaled bool) (bool, error) {
	return l.t.isAutoscaled(ctx, l.object, wasScaled)
}

// leavesReplicas reports whether a write declares replicas that it must not set, because the object is recorded as scaled by an autoscaler
// or the field is ignored. It is for replicas that have no field manager.
func (t *Target) leavesReplicas(a objectHandle, declared map[string]any) bool {
	if replicas, _ := locate(declared, replicasPath); replicas == nil {
		return false
	}
	id, c := t.c.ref(a.object, a.owner).ID, a.conflicts
	return slices.Contains(c.Scaled, id.Key()) || c.Ignored != nil && c.Ignored(id, replicasPointer)
}

func (a objectHandle) keepsScale() bool { return a.conflicts.KeepScale && a.isSetOfRecipe() }

// keepsStopped reports whether the write must not start a server that somebody has scaled to zero.
func (w *overwrite) keepsStopped() bool {
	actual, _ := locate(w.live.Object, replicasPath)
	return w.a.keepsScale() && sameValue(actual, int64(0))
}

// leavesUnmanagedReplicas reports whether the live object has replicas without a manager, which the write must not set.
func (w *overwrite) leavesUnmanagedReplicas(ctx context.Context) bool {
	if !hasUnmanagedReplicas(w.live) {
		return false
	}

	actual, _ := locate(w.live.Object, replicasPath)
	declared, _ := locate(w.declared, replicasPath)
	scaled := w.a.keepsScale() && declared != nil && !sameValue(actual, declared)
	return w.t.leavesReplicas(w.a, w.declared) || (scaled && (w.keepsStopped() || w.wasApplied(ctx, replicasPath, declared)))
}
