package doctor

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
)

// checkClaims warns of a deleted PVC that a recipe's StatefulSet still uses. Such a database looks healthy until its pod is replaced.
func (e *examination) checkClaims(ctx context.Context) error {
	err := e.findTerminatingClaims(ctx)
	if apierrors.IsForbidden(err) {
		// A skipped check fails --strict, which must keep passing with the permissions that earlier releases needed.
		e.mu.Lock()
		defer e.mu.Unlock()
		e.report.Notes = append(e.report.Notes, "deleted PVCs may go unnoticed, because you may not read PVCs, pods or StatefulSets")
		return nil
	}
	return err
}

func (e *examination) findTerminatingClaims(ctx context.Context) error {
	terminating := map[string][]string{} // the names by namespace
	err := eachItem(ctx, e.kube.CoreV1().PersistentVolumeClaims(e.Namespace).List, func(o runtime.Object) error {
		if claim := o.(*corev1.PersistentVolumeClaim); claim.DeletionTimestamp != nil {
			terminating[claim.Namespace] = append(terminating[claim.Namespace], claim.Name)
		}
		return nil
	})
	if err != nil {
		return err
	}

	for namespace, names := range terminating {
		err := eachItem(ctx, e.kube.CoreV1().Pods(namespace).List, func(o runtime.Object) error {
			return e.checkClaimsOfPod(ctx, o.(*corev1.Pod), names)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *examination) checkClaimsOfPod(ctx context.Context, pod *corev1.Pod, terminating []string) error {
	owner := metav1.GetControllerOf(pod)
	if pod.DeletionTimestamp != nil || owner == nil || owner.Kind != "StatefulSet" {
		return nil
	}
	for _, volume := range pod.Spec.Volumes {
		claim := volume.PersistentVolumeClaim
		if claim == nil || !slices.Contains(terminating, claim.ClaimName) {
			continue
		}
		set, err := e.kube.AppsV1().StatefulSets(pod.Namespace).Get(ctx, owner.Name, metav1.GetOptions{})
		if err != nil || set.Annotations[radapp.AnnotationOwner] == "" {
			return ignoreNotFound(err)
		}
		e.add(Finding{Severity: Warning, Reason: "PVCTerminating",
			Object:   Object{Kind: "PersistentVolumeClaim", Namespace: pod.Namespace, Name: claim.ClaimName},
			Cause:    "it has been deleted, so StatefulSet " + set.Name + " loses its volume when pod " + pod.Name + " is replaced",
			NextStep: "do not delete the pod; to keep the data, follow docs/guides/recovery.md#if-the-pvc-is-still-terminating"})
	}
	return nil
}
