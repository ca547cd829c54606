package deployment

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file is the only one in the package that uses the Deployment API: where the pod template is, how a rollout
// is paused, and which objects keep earlier templates. The other files work on a [Snapshot].
//
// Another kind of workload needs its own version of each declaration here. Outside this package, the kind is named
// in installation/holding.yaml, the controller's role, recipe.OwnerGone, and the cache and the uninstallation in
// cmd/radial-controller.

// Kind is the kind of workload that this package manages.
const Kind = "Deployment"

var (
	groupVersion = appsv1.SchemeGroupVersion
	// templatePath leads to the pod template, and pausePath to the boolean field that holds a rollout.
	templatePath = fieldPath{"spec", "template"}
	pausePath    = fieldPath{"spec", "paused"}
)

func newObject() client.Object   { return new(appsv1.Deployment) }
func newList() client.ObjectList { return new(appsv1.DeploymentList) }

// observe takes a snapshot of a workload.
func observe(o client.Object) *Snapshot {
	d := o.(*appsv1.Deployment)
	w := newSnapshot(d, &d.ObjectMeta, &d.Spec.Template, d.Spec.Paused)
	w.revisionsComplete = d.Spec.Paused || d.Status.ObservedGeneration == d.Generation
	return w
}

func templateOf(o client.Object) *corev1.PodTemplateSpec {
	return &o.(*appsv1.Deployment).Spec.Template
}

// Trim is the cache transform for Deployments, of which a cluster may have thousands. It drops managedFields,
// and reduces Deployments that Radial does not manage to their basic metadata.
func Trim(o any) (any, error) {
	d, ok := o.(*appsv1.Deployment)
	if !ok {
		return o, nil // It is a cache.DeletedFinalStateUnknown.
	}
	d.ManagedFields = nil
	if !isRelevant(d) {
		d.Labels, d.Annotations, d.OwnerReferences = nil, nil, nil
		d.Spec, d.Status = appsv1.DeploymentSpec{}, appsv1.DeploymentStatus{}
	}
	return d, nil
}

// revision is an object that stores one version of a workload's pod template for rollbacks.
type revision struct {
	owner    *metav1ac.OwnerReferenceApplyConfiguration
	template *corev1.PodTemplateSpec
}

// listRevisions returns the ReplicaSets of a Deployment.
func listRevisions(ctx context.Context, reader client.Reader, o client.Object) ([]revision, error) {
	selector, err := metav1.LabelSelectorAsSelector(o.(*appsv1.Deployment).Spec.Selector)
	if err != nil {
		return nil, err
	}
	var sets appsv1.ReplicaSetList
	if err := reader.List(ctx, &sets, client.InNamespace(o.GetNamespace()), client.MatchingLabelsSelector{Selector: selector}); err != nil {
		return nil, err
	}
	var revisions []revision
	for _, set := range sets.Items {
		if metav1.IsControlledBy(&set, o) {
			revisions = append(revisions, revision{ownerReference("ReplicaSet", &set), &set.Spec.Template})
		}
	}
	return revisions, nil
}
