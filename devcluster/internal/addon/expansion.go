package addon

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/klog/v2"
)

// expandVolumes gives bound claims the size that they request, until ctx ends. The API server accepts a larger request
// only if the claim's class allows expansion.
func expandVolumes(ctx context.Context, client kubernetes.Interface, claims coreinformers.PersistentVolumeClaimInformer) {
	queue := workqueue.NewTypedRateLimitingQueue(backoff[cache.ObjectName]())
	context.AfterFunc(ctx, queue.ShutDown)
	enqueue := func(o any) { queue.Add(cache.MetaObjectToName(o.(*corev1.PersistentVolumeClaim))) }
	handler := cache.ResourceEventHandlerFuncs{AddFunc: enqueue, UpdateFunc: func(_, o any) { enqueue(o) }}
	if _, err := claims.Informer().AddEventHandler(handler); err != nil {
		return // The informer has stopped, so ctx has ended.
	}
	for {
		name, quit := queue.Get()
		if quit {
			return
		}
		claim, err := claims.Lister().PersistentVolumeClaims(name.Namespace).Get(name.Name)
		if err == nil {
			err = expand(ctx, client, claim)
		}
		if err == nil || apierrors.IsNotFound(err) {
			queue.Forget(name)
		} else {
			klog.FromContext(ctx).Error(err, "Cannot expand a volume", "claim", name)
			queue.AddRateLimited(name)
		}
		queue.Done(name)
	}
}

// expand records a claim's larger request as the capacity of its volume, and then of the claim. A directory has no size
// that would have to change.
func expand(ctx context.Context, client kubernetes.Interface, claim *corev1.PersistentVolumeClaim) error {
	request := *claim.Spec.Resources.Requests.Storage()
	if claim.Status.Phase != corev1.ClaimBound || claim.Status.Capacity.Storage().Cmp(request) >= 0 {
		return nil
	}
	volumes := client.CoreV1().PersistentVolumes()
	volume, err := volumes.Get(ctx, claim.Spec.VolumeName, metav1.GetOptions{})
	if err != nil || volume.Annotations[provisionedByAnnotation] != provisioner {
		return err
	}
	if volume.Spec.Capacity.Storage().Cmp(request) < 0 {
		volume.Spec.Capacity[corev1.ResourceStorage] = request
		if _, err := volumes.Update(ctx, volume, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
	claim = claim.DeepCopy()
	claim.Status.Capacity = volume.Spec.Capacity
	_, err = client.CoreV1().PersistentVolumeClaims(claim.Namespace).UpdateStatus(ctx, claim, metav1.UpdateOptions{})
	return err
}
