package recipetest

import (
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/tools/cache"

	"github.com/radial-project/radial/internal/core/dataloss"
)

// retentionWarnings names the StatefulSets that lose their data when somebody stops them.
func (o outcome) retentionWarnings() (warnings []string) {
	for _, key := range slices.Sorted(maps.Keys(o.Objects)) {
		if _, whenScaled := dataloss.KubernetesDeletesClaims(o.Objects[key].Object); whenScaled {
			warnings = append(warnings, key+" has whenScaled: Delete, so scaling it to zero deletes its data: set Retain, and let Radial "+
				"delete its PVCs (docs/reference/recipes.md#statefulsets)")
		}
	}
	return warnings
}

// bindClaims gives each PersistentVolumeClaim in a namespace a volume without storage, until ctx ends. A recipe may name a
// class that only its real clusters have, and its pods would never be scheduled. If the development cluster provisions a
// volume too, Kubernetes binds one of them. The volumes are deleted with the namespace.
func (c *Cluster) bindClaims(ctx context.Context, namespace *corev1.Namespace) {
	api := c.client.CoreV1()
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(api.RESTClient(), "persistentvolumeclaims", namespace.Name, fields.Everything()),
		ObjectType:    new(corev1.PersistentVolumeClaim),
		Handler: cache.ResourceEventHandlerFuncs{AddFunc: func(o any) {
			if claim := o.(*corev1.PersistentVolumeClaim); claim.Spec.VolumeName == "" {
				// After an error the claim stays pending, which the recipe's run reports.
				_, _ = api.PersistentVolumes().Create(ctx, volumeFor(claim, namespace), metav1.CreateOptions{})
			}
		}},
	})
	informer.RunWithContext(ctx)
}

func volumeFor(claim *corev1.PersistentVolumeClaim, owner *corev1.Namespace) *corev1.PersistentVolume {
	v := &corev1.PersistentVolume{ObjectMeta: generatedMeta(owner.Name), Spec: corev1.PersistentVolumeSpec{
		Capacity: claim.Spec.Resources.Requests, AccessModes: claim.Spec.AccessModes, VolumeMode: claim.Spec.VolumeMode,
		ClaimRef: &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
	}}
	v.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Namespace", Name: owner.Name, UID: owner.UID}}
	v.Spec.HostPath = &corev1.HostPathVolumeSource{Path: "/nonexistent", Type: new(corev1.HostPathDirectory)}
	if claim.Spec.StorageClassName != nil {
		v.Spec.StorageClassName = *claim.Spec.StorageClassName
	}
	return v
}
