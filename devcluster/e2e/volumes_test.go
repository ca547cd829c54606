//go:build integration && slow

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
)

const (
	provisioner = "devcluster.radapp.io/local"
	deleted     = corev1.PersistentVolumePhase("deleted")
)

// storage drives the claims and volumes of a cluster.
type storage struct {
	*testing.T
	client  kubernetes.Interface
	claims  coreclient.PersistentVolumeClaimInterface
	volumes coreclient.PersistentVolumeInterface
	dir     string
}

func storageOf(t *testing.T, r *upProcess) storage {
	client := r.client()
	return storage{
		T: t, client: client, claims: client.CoreV1().PersistentVolumeClaims(namespace), volumes: client.CoreV1().PersistentVolumes(),
		dir: filepath.Join(r.state, "real-node", "volumes"),
	}
}

type claimSpec = corev1.PersistentVolumeClaimSpec

func (s storage) createClaim(name string, change func(*claimSpec)) *corev1.PersistentVolumeClaim {
	s.Helper()
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: claimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
	}}
	if change != nil {
		change(&claim.Spec)
	}
	claim, err := s.claims.Create(s.Context(), claim, metav1.CreateOptions{})
	must(s.T, err)
	return claim
}

func volumesOf(claim *corev1.PersistentVolumeClaim) []corev1.Volume {
	return []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}}}}
}

func volumeName(claim *corev1.PersistentVolumeClaim) string { return "pvc-" + string(claim.UID) }

// runPod runs a pod that mounts the claim, and waits until it is ready.
func (s storage) runPod(claim *corev1.PersistentVolumeClaim) {
	s.Helper()
	d := deployment(claim.Name, 1, nil)
	d.Spec.Template.Spec.Volumes = volumesOf(claim)
	createDeployment(s.T, s.client, d)
	waitAvailable(s.T, s.client, d.Name, 1)
}

// awaitBound waits until a claim is bound to a volume of the size, and returns the name of that volume.
func (s storage) awaitBound(name, size string) (volume string) {
	s.Helper()
	eventually(s.T, "the claim "+name+" to have "+size, func() error {
		c, err := s.claims.Get(s.Context(), name, metav1.GetOptions{})
		if volume = c.Spec.VolumeName; err == nil && (c.Status.Phase != corev1.ClaimBound || c.Status.Capacity.Storage().String() != size) {
			return fmt.Errorf("its status is %v", c.Status)
		}
		return err
	})
	return volume
}

// createWithData creates a claim of the default class, writes a file to its volume, and returns the volume's name.
func (s storage) createWithData(name string) string {
	s.Helper()
	s.createClaim(name, nil)
	volume, err := s.volumes.Get(s.Context(), s.awaitBound(name, "1Gi"), metav1.GetOptions{})
	must(s.T, err)
	must(s.T, os.WriteFile(filepath.Join(volume.Spec.Local.Path, "file"), nil, 0o600))
	return volume.Name
}

func (s storage) deleteClaim(name string) {
	s.Helper()
	must(s.T, s.claims.Delete(s.Context(), name, metav1.DeleteOptions{}))
}

func (s storage) patchVolume(name, spec string) {
	s.Helper()
	_, err := s.volumes.Patch(s.Context(), name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	must(s.T, err)
}

// awaitVolume waits until a volume has the phase, and checks that its directory exists exactly as long as it does.
func (s storage) awaitVolume(name string, want corev1.PersistentVolumePhase) {
	s.Helper()
	eventually(s.T, fmt.Sprintf("the volume %s to be %s", name, want), func() error {
		v, err := s.volumes.Get(s.Context(), name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) && want == deleted || err == nil && v.Status.Phase == want {
			return nil
		}
		return errors.Join(err, fmt.Errorf("it is %s", v.Status.Phase))
	})
	if _, err := os.Stat(filepath.Join(s.dir, name)); errors.Is(err, os.ErrNotExist) != (want == deleted) {
		s.Errorf("the volume is %s, but stat of its directory returns %v", want, err)
	}
}

// awaitCount waits until there are exactly n volumes and n directories.
func (s storage) awaitCount(n int) {
	s.Helper()
	eventually(s.T, fmt.Sprintf("%d volumes to remain", n), func() error {
		list, err := s.volumes.List(s.Context(), metav1.ListOptions{})
		if dirs, _ := os.ReadDir(s.dir); err == nil && (len(list.Items) != n || len(dirs) != n) {
			return fmt.Errorf("there are %d volumes and %d directories", len(list.Items), len(dirs))
		}
		return err
	})
}

func (s storage) awaitEvent(claim, reason string) {
	s.Helper()
	eventually(s.T, "the event "+reason+" of "+claim, func() error {
		list, err := s.client.CoreV1().Events(namespace).List(s.Context(),
			metav1.ListOptions{FieldSelector: "involvedObject.name=" + claim + ",reason=" + reason})
		if err == nil && len(list.Items) == 0 {
			return errors.New("there is none")
		}
		return err
	})
}

// wantNoVolume checks that the provisioner has passed over a claim by the time it has served a later one.
func (s storage) wantNoVolume(claim *corev1.PersistentVolumeClaim) {
	s.Helper()
	s.createWithData("after-" + claim.Name)
	if _, err := s.volumes.Get(s.Context(), volumeName(claim), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		s.Errorf("got the error %v for the volume of %s, want none to exist", err, claim.Name)
	}
}

func (s storage) createClass(class storagev1.StorageClass) func(*claimSpec) {
	s.Helper()
	_, err := s.client.StorageV1().StorageClasses().Create(s.Context(), &class, metav1.CreateOptions{})
	must(s.T, err)
	return func(spec *claimSpec) { spec.StorageClassName = &class.Name }
}

var volumeRules = map[string]func(storage){
	"a volume is deleted after its pod and its claim": func(s storage) {
		claim := s.createClaim("used", nil)
		s.runPod(claim)
		s.deleteClaim("used")
		s.awaitVolume(volumeName(claim), corev1.VolumeBound)
		must(s.T, s.client.AppsV1().Deployments(namespace).Delete(s.Context(), "used", metav1.DeleteOptions{}))
		s.awaitVolume(volumeName(claim), deleted)
	},
	"a volume that is deleted before its claim leaves no directory": func(s storage) {
		volume := s.createWithData("early")
		must(s.T, s.volumes.Delete(s.Context(), volume, metav1.DeleteOptions{}))
		s.awaitVolume(volume, corev1.VolumeBound)
		s.deleteClaim("early")
		s.awaitVolume(volume, deleted)
	},
	"a retained volume can be bound again, and is deleted when its policy returns": func(s storage) {
		volume := s.createWithData("retained")
		s.patchVolume(volume, `{"persistentVolumeReclaimPolicy":"Retain"}`)
		s.deleteClaim("retained")
		s.awaitVolume(volume, corev1.VolumeReleased)
		if s.createWithData("retained") == volume {
			s.Error("a new claim of the same name got the released volume")
		}
		claim := s.createClaim("recovered", func(spec *claimSpec) { spec.VolumeName = volume })
		s.awaitEvent("recovered", "FailedBinding")
		s.patchVolume(volume, fmt.Sprintf(`{"claimRef":{"name":"recovered","uid":%q}}`, claim.UID))
		s.awaitBound("recovered", "1Gi")
		_, err := os.Stat(filepath.Join(s.dir, volume, "file"))
		must(s.T, err)
		s.deleteClaim("recovered")
		s.awaitVolume(volume, corev1.VolumeReleased)
		s.patchVolume(volume, `{"persistentVolumeReclaimPolicy":"Delete"}`)
		s.awaitVolume(volume, deleted)
	},
	"another class sets the binding mode and the reclaim policy": func(s storage) {
		claim := s.createClaim("late", s.createClass(storagev1.StorageClass{
			ObjectMeta: metav1.ObjectMeta{Name: "late"}, Provisioner: provisioner,
			VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer), ReclaimPolicy: new(corev1.PersistentVolumeReclaimRetain),
		}))
		s.awaitEvent("late", "WaitForFirstConsumer")
		s.wantNoVolume(claim)
		s.runPod(claim)
		must(s.T, s.client.AppsV1().Deployments(namespace).Delete(s.Context(), "late", metav1.DeleteOptions{}))
		s.deleteClaim("late")
		s.awaitVolume(volumeName(claim), corev1.VolumeReleased)
	},
	"two volumes share a directory that is named after their claim": func(s storage) {
		byClaim := func(spec *claimSpec) { spec.StorageClassName = new("devcluster-by-claim") }
		s.createClaim("again", byClaim)
		old := s.awaitBound("again", "1Gi")
		file := filepath.Join(s.dir, namespace+"_again", "file")
		must(s.T, os.WriteFile(file, nil, 0o600))
		s.patchVolume(old, `{"persistentVolumeReclaimPolicy":"Retain"}`)
		s.deleteClaim("again")
		eventually(s.T, "the claim to be gone", func() error {
			if _, err := s.claims.Get(s.Context(), "again", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
				return errors.Join(err, errors.New("it exists"))
			}
			return nil
		})

		s.createClaim("again", byClaim)
		volume, err := s.volumes.Get(s.Context(), s.awaitBound("again", "1Gi"), metav1.GetOptions{})
		must(s.T, err)
		if volume.Name == old || volume.Spec.Local.Path != filepath.Dir(file) {
			s.Errorf("got the volume %s at %s, want a new one at %s", volume.Name, volume.Spec.Local.Path, filepath.Dir(file))
		}

		s.patchVolume(old, `{"persistentVolumeReclaimPolicy":"Delete"}`)
		s.awaitVolume(old, deleted)
		if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
			s.Errorf("got %v for the shared file, want it to be deleted with the old volume", err)
		}
	},
	"a claim grows": func(s storage) {
		name := s.createWithData("growing")
		_, err := s.claims.Patch(s.Context(), "growing", types.MergePatchType,
			[]byte(`{"spec":{"resources":{"requests":{"storage":"3Gi"}}}}`), metav1.PatchOptions{})
		must(s.T, err)
		s.awaitBound("growing", "3Gi")
		if v, err := s.volumes.Get(s.Context(), name, metav1.GetOptions{}); err != nil || v.Spec.Capacity.Storage().String() != "3Gi" {
			s.Errorf("got the capacity %v and %v, want 3Gi", v.Spec.Capacity, err)
		}
	},
	"claims for others and unsupported claims get no volume": func(s storage) {
		foreign := s.createClass(storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "foreign"}, Provisioner: "example.test/disks"})
		for name, c := range map[string]struct {
			change func(*claimSpec)
			event  string
		}{
			"foreign":   {foreign, "ExternalProvisioning"},
			"classless": {func(spec *claimSpec) { spec.StorageClassName = new("") }, "FailedBinding"},
			"block":     {func(spec *claimSpec) { spec.VolumeMode = new(corev1.PersistentVolumeBlock) }, "ProvisioningFailed"},
			"selector":  {func(spec *claimSpec) { spec.Selector = &metav1.LabelSelector{} }, "ProvisioningFailed"},
			"clone": {func(spec *claimSpec) {
				spec.DataSource = &corev1.TypedLocalObjectReference{Kind: "PersistentVolumeClaim", Name: "original"}
			}, "ProvisioningFailed"},
		} {
			claim := s.createClaim(name, c.change)
			s.awaitEvent(name, c.event)
			s.wantNoVolume(claim)
		}
	},
}

func TestVolumesFollowTheRulesOfKubernetes(t *testing.T) {
	older := filepath.Join(filepath.Dir(binaryPath(t)), "older-kubernetes", "bin")
	for release, flags := range map[string][]string{"current": nil, "older": {"--kubernetes-dir", older}} {
		t.Run(release, func(t *testing.T) {
			if _, err := os.Stat(older); flags != nil && err != nil {
				t.Skip("the older Kubernetes is not installed: run `make older-kubernetes`, which needs micromamba")
			}
			r := startCluster(t, t.TempDir(), flags...)
			for name, rule := range volumeRules {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					rule(storageOf(t, r))
				})
			}
		})
	}
}

func TestVolumesSurviveAKill(t *testing.T) {
	dir := t.TempDir()
	r := startCluster(t, dir)
	s := storageOf(t, r)
	kept := s.createWithData("kept")
	for i := range 20 { // These are deleted while their volumes are being provisioned.
		s.deleteClaim(s.createClaim(fmt.Sprint("brief-", i), nil).Name)
	}
	last := s.createWithData("last")
	s.awaitCount(2)
	// Only the provisioner stops, because it runs in the supervisor's process.
	must(t, r.cmd.Process.Signal(syscall.SIGSTOP))
	s.deleteClaim("last")
	s.awaitVolume(last, corev1.VolumeReleased)
	s.createClaim("pending", nil)
	must(t, r.cmd.Process.Kill())
	r.waitExit()

	s = storageOf(t, startCluster(t, dir))
	s.awaitBound("pending", "1Gi")
	s.awaitCount(2)
	_, err := os.Stat(filepath.Join(s.dir, kept, "file"))
	must(t, err)
}
