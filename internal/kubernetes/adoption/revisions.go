package adoption

import (
	"context"
	"encoding/json"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// revision is an object that stores one version of a workload's pod template, from which pods may still start.
type revision struct {
	owner    *metav1ac.OwnerReferenceApplyConfiguration
	template *corev1.PodTemplateSpec
}

// listRevisions returns the ReplicaSets of a Deployment, or the ControllerRevisions of a StatefulSet or DaemonSet.
// For a CronJob it returns all Jobs in the namespace, because those that users create from it may have no owner.
func listRevisions(ctx context.Context, reader client.Reader, o client.Object) (revisions []revision, err error) {
	list, labels := jobKind.newList(), &metav1.LabelSelector{}
	switch o := o.(type) {
	case *appsv1.Deployment:
		list, labels = &appsv1.ReplicaSetList{}, o.Spec.Selector
	case *appsv1.StatefulSet:
		list, labels = &appsv1.ControllerRevisionList{}, o.Spec.Selector
	case *appsv1.DaemonSet:
		list, labels = &appsv1.ControllerRevisionList{}, o.Spec.Selector
	}
	selector, err := metav1.LabelSelectorAsSelector(labels)
	if err != nil {
		return nil, err
	}
	if err := reader.List(ctx, list, client.InNamespace(o.GetNamespace()), client.MatchingLabelsSelector{Selector: selector}); err != nil {
		return nil, err
	}
	apps := appsv1.SchemeGroupVersion
	err = meta.EachListItem(list, func(item runtime.Object) error {
		switch r := item.(type) {
		case *batchv1.Job:
			revisions = append(revisions, revision{ownerReference(jobKind.GroupVersionKind, r), &r.Spec.Template})
		case *appsv1.ReplicaSet:
			if metav1.IsControlledBy(r, o) {
				revisions = append(revisions, revision{ownerReference(apps.WithKind("ReplicaSet"), r), &r.Spec.Template})
			}
		case *appsv1.ControllerRevision:
			if metav1.IsControlledBy(r, o) {
				var patch appsv1.DaemonSet // Both kinds store a patch that replaces spec.template.
				if err := json.Unmarshal(r.Data.Raw, &patch); err != nil {
					return fmt.Errorf("cannot decode ControllerRevision %s: %w", r.Name, err)
				}
				revisions = append(revisions, revision{ownerReference(apps.WithKind("ControllerRevision"), r), &patch.Spec.Template})
			}
		}
		return nil
	})
	return revisions, err
}
