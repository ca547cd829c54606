package addon

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"
)

const (
	storageClass = "devcluster"
	provisioner  = "devcluster.radapp.io/local"

	defaultClassAnnotation  = "storageclass.kubernetes.io/is-default-class"
	provisionedByAnnotation = "pv.kubernetes.io/provisioned-by"

	// retryPeriod is the interval at which failed steps are retried.
	retryPeriod = 10 * time.Second
)

// Volumes provisions a directory for each claim of its StorageClass. The volumes are of type local, not hostPath,
// so that the kubelet applies fsGroup as it does with a disk.
type Volumes struct {
	Client kubernetes.Interface
	Dir    string // absolute path of the directory that holds the volumes
	Node   string // name of the node that has the directory
	Report func(format string, args ...any)
}

// CreateClass creates the StorageClass if it is missing. It becomes the default unless the cluster has one.
func (v Volumes) CreateClass(ctx context.Context) error {
	classes := v.Client.StorageV1().StorageClasses()
	existing, err := classes.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	class := &storagev1.StorageClass{Provisioner: provisioner, ObjectMeta: metav1.ObjectMeta{
		Name: storageClass, Annotations: map[string]string{defaultClassAnnotation: "true"}}}
	for _, c := range existing.Items {
		if c.Name == storageClass {
			return nil
		}
		if c.Annotations[defaultClassAnnotation] == "true" {
			class.Annotations = nil
		}
	}
	_, err = classes.Create(ctx, class, metav1.CreateOptions{})
	return err
}

// Run provisions and deletes volumes until ctx ends.
func (v Volumes) Run(ctx context.Context) {
	reconcile := func(object any) {
		var err error
		switch o := object.(type) {
		case *corev1.PersistentVolumeClaim:
			err = v.provision(ctx, o)
		case *corev1.PersistentVolume:
			err = v.reclaim(ctx, o)
		}
		if err != nil && ctx.Err() == nil && !apierrors.IsAlreadyExists(err) && !apierrors.IsNotFound(err) {
			v.Report("volumes: %v; retrying in %s", err, retryPeriod)
		}
	}
	var informers sync.WaitGroup
	for resource, kind := range map[string]runtime.Object{
		"persistentvolumeclaims": &corev1.PersistentVolumeClaim{}, "persistentvolumes": &corev1.PersistentVolume{},
	} {
		_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
			ListerWatcher: cache.NewListWatchFromClient(v.Client.CoreV1().RESTClient(), resource, "", fields.Everything()),
			ObjectType:    kind, ResyncPeriod: retryPeriod,
			Handler: cache.ResourceEventHandlerFuncs{AddFunc: reconcile, UpdateFunc: func(_, o any) { reconcile(o) }},
		})
		informers.Go(func() { informer.RunWithContext(ctx) })
	}
	informers.Wait()
}

// provision creates the volume of an unbound claim. The controller manager then binds the two.
func (v Volumes) provision(ctx context.Context, claim *corev1.PersistentVolumeClaim) error {
	if ptr.Deref(claim.Spec.StorageClassName, "") != storageClass || claim.Spec.VolumeName != "" ||
		claim.DeletionTimestamp != nil || ptr.Deref(claim.Spec.VolumeMode, "") == corev1.PersistentVolumeBlock {
		return nil
	}
	name := "pvc-" + string(claim.UID)
	path := filepath.Join(v.Dir, name)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	// A container may run as any user. The parent directory keeps the machine's users out.
	if err := os.Chmod(path, 0o777); err != nil {
		return err
	}
	onNode := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
		{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{v.Node}}}}
	_, err := v.Client.CoreV1().PersistentVolumes().Create(ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{provisionedByAnnotation: provisioner}},
		Spec: corev1.PersistentVolumeSpec{
			StorageClassName: storageClass, AccessModes: claim.Spec.AccessModes,
			Capacity:     corev1.ResourceList{corev1.ResourceStorage: *claim.Spec.Resources.Requests.Storage()},
			ClaimRef:     &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{onNode}}},

			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			PersistentVolumeSource:        corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: path}},
		},
	}, metav1.CreateOptions{})
	return err
}

// reclaim deletes a volume whose claim is gone. The path comes from the name, so nothing outside Dir is removed.
func (v Volumes) reclaim(ctx context.Context, volume *corev1.PersistentVolume) error {
	if volume.Annotations[provisionedByAnnotation] != provisioner || volume.Status.Phase != corev1.VolumeReleased ||
		volume.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimDelete {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(v.Dir, volume.Name)); err != nil {
		return err
	}
	return v.Client.CoreV1().PersistentVolumes().Delete(ctx, volume.Name, metav1.DeleteOptions{})
}
