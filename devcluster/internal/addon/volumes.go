package addon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/sig-storage-lib-external-provisioner/v13/controller"
)

const (
	storageClass = "devcluster"
	provisioner  = "devcluster.radapp.io/local"

	// byClaimClass names each directory after its claim, as minikube's class does. A claim that is created again then gets
	// a new volume with the directory of the old one.
	byClaimClass    = "devcluster-by-claim"
	namingParameter = "directoryName"
	namingByClaim   = "claim"

	defaultClassAnnotation     = "storageclass.kubernetes.io/is-default-class"
	betaDefaultClassAnnotation = "storageclass.beta.kubernetes.io/is-default-class"
	provisionedByAnnotation    = "pv.kubernetes.io/provisioned-by"
)

// CreateStorageClasses creates the StorageClasses that are missing. The ordinary one becomes the default unless the cluster has one.
func CreateStorageClasses(ctx context.Context, client kubernetes.Interface) error {
	classes := client.StorageV1().StorageClasses()
	existing, err := classes.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}

	ordinary := newClass(storageClass)
	if !slices.ContainsFunc(existing.Items, isDefault) {
		ordinary.Annotations = map[string]string{defaultClassAnnotation: "true"}
	}
	byClaim := newClass(byClaimClass)
	byClaim.Parameters = map[string]string{namingParameter: namingByClaim}

	for _, class := range []*storagev1.StorageClass{ordinary, byClaim} {
		if _, err := classes.Create(ctx, class, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
			return err
		}
	}
	return nil
}

// newClass returns a class that binds immediately. With WaitForFirstConsumer the scheduler would add a second to the start of each pod.
func newClass(name string) *storagev1.StorageClass {
	return &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner, AllowVolumeExpansion: new(true)}
}

func isDefault(class storagev1.StorageClass) bool {
	return class.Annotations[defaultClassAnnotation] == "true" || class.Annotations[betaDefaultClassAnnotation] == "true"
}

// ServeVolumes provisions, expands and deletes the volumes of every class that names this provisioner, until ctx ends.
// Each volume is a directory in dir, which is an absolute path. The controller of Kubernetes' CSI provisioner decides
// when to create and delete one. Failures are retried, and logged through klog.
func ServeVolumes(ctx context.Context, client kubernetes.Interface, dir string) {
	factory := informers.NewSharedInformerFactory(client, 0)
	defer factory.Shutdown()
	claims := factory.Core().V1().PersistentVolumeClaims()
	provisioning := controller.NewProvisionController(ctx, client, provisioner, directories(dir),
		controller.ClaimsInformer(claims.Informer()),
		controller.LeaderElection(false), // The lock of the state directory allows only one supervisor.
		controller.AddFinalizer(true),    // The directory is also removed if a volume is deleted before its claim.
		controller.RateLimiter(backoff[string]()), controller.CreateProvisionedPVLimiter(backoff[string]()),
		controller.FailedProvisionThreshold(0), controller.FailedDeleteThreshold(0),
	)
	var running sync.WaitGroup
	defer running.Wait()
	provisioning.ControllerWaitGroup(&running)
	running.Go(func() { expandVolumes(ctx, client, claims) })
	factory.Start(ctx.Done())
	provisioning.Run(ctx)
}

// backoff starts with a short delay, because the usual failure is a cache that has not seen a new object yet.
func backoff[T comparable]() workqueue.TypedRateLimiter[T] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[T](10*time.Millisecond, 30*time.Second)
}

// directories is a [controller.Provisioner] of subdirectories of the path that it holds.
type directories string

// Provision creates the directory of a claim. The volume is of type local, not hostPath, so that the kubelet applies
// fsGroup as it does with a disk.
func (d directories) Provision(
	_ context.Context, o controller.ProvisionOptions,
) (*corev1.PersistentVolume, controller.ProvisioningState, error) {
	claim, path := o.PVC.Spec, filepath.Join(string(d), o.PVName)
	if o.StorageClass.Parameters[namingParameter] == namingByClaim {
		path = filepath.Join(string(d), o.PVC.Namespace+"_"+o.PVC.Name)
	}
	if claim.Selector != nil || claim.DataSourceRef != nil {
		return nil, controller.ProvisioningFinished, errors.New("only empty volumes can be provisioned: remove the selector or the data source")
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, controller.ProvisioningFinished, err
	}
	// A container may run as any user. The parent directory keeps the machine's users out.
	if err := os.Chmod(path, 0o777); err != nil {
		return nil, controller.ProvisioningFinished, err
	}
	// A local volume needs an affinity. All nodes are on this machine, so the volume stays usable after a change of --node.
	anyNode := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
		{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpExists}}}
	return &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: o.PVName},
		Spec: corev1.PersistentVolumeSpec{
			AccessModes: claim.AccessModes, MountOptions: o.StorageClass.MountOptions,
			Capacity:     corev1.ResourceList{corev1.ResourceStorage: *claim.Resources.Requests.Storage()},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{anyNode}}},

			PersistentVolumeReclaimPolicy: ptr.Deref(o.StorageClass.ReclaimPolicy, corev1.PersistentVolumeReclaimDelete),
			PersistentVolumeSource:        corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: path}},
		},
	}, controller.ProvisioningFinished, nil
}

// Delete removes the directory of a volume. It takes only a name from the volume, so nothing outside d can be removed.
func (d directories) Delete(_ context.Context, volume *corev1.PersistentVolume) error {
	name := volume.Name
	if local := volume.Spec.Local; local != nil && strings.Contains(filepath.Base(local.Path), "_") {
		name = filepath.Base(local.Path) // It is named after a claim: a volume's name has no underscore.
	}
	return os.RemoveAll(filepath.Join(string(d), name))
}
