//go:build integration && slow

package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/devcluster/internal/addon"
)

// The add-ons of the real node need only an API server, so they are tested without root.
func TestAddonsProvideDNSAndVolumes(t *testing.T) {
	client := startCluster(t, t.TempDir()).client()
	t.Run("DNS resolves Services and their pods", func(t *testing.T) { testDNS(t, client) })
	t.Run("a claim gets a directory until it is deleted", func(t *testing.T) { testVolumes(t, client) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testDNS(t *testing.T, client kubernetes.Interface) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	must(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { addon.ServeDNS(t.Context(), conn, client) })
	_, err = conn.WriteTo([]byte("not a query"), conn.LocalAddr())
	must(t, err)

	db := metav1.ObjectMeta{Name: "db", Labels: map[string]string{discoveryv1.LabelServiceName: "db"}}
	_, err = client.CoreV1().Services("default").Create(t.Context(),
		&corev1.Service{ObjectMeta: db, Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone}}, metav1.CreateOptions{})
	must(t, err)
	_, err = client.DiscoveryV1().EndpointSlices("default").Create(t.Context(), &discoveryv1.EndpointSlice{
		ObjectMeta: db, AddressType: discoveryv1.AddressTypeIPv4, Endpoints: []discoveryv1.Endpoint{
			{Addresses: []string{"10.244.7.2"}, Hostname: ptr.To("db-0")},
			{Addresses: []string{"10.244.7.3"}, Hostname: ptr.To("db-1"), Conditions: discoveryv1.EndpointConditions{Ready: ptr.To(false)}},
		}}, metav1.CreateOptions{})
	must(t, err)

	resolver := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp4", conn.LocalAddr().String())
	}}
	for name, want := range map[string]string{
		"Kubernetes.default.svc.cluster.local.": "10.96.0.1",
		"db.default.svc.cluster.local.":         "10.244.7.2",
		"db-0.db.default.svc.cluster.local.":    "10.244.7.2",
		"db-1.db.default.svc.cluster.local.":    "",
		"db.default.svc.svc.cluster.local.":     "", // a step of a pod's search path
		"example.test.":                         "",
	} {
		got, err := resolver.LookupHost(t.Context(), name)
		var failure *net.DNSError
		if strings.Join(got, ",") != want || errors.As(err, &failure) && !failure.IsNotFound {
			t.Errorf("LookupHost(%s) = %v, %v; want %q", name, got, err, want)
		}
	}
}

func createClaim(t *testing.T, client kubernetes.Interface) []corev1.Volume {
	t.Helper()
	_, err := client.CoreV1().PersistentVolumeClaims(namespace).Create(t.Context(), &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: "data"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		}}, metav1.CreateOptions{})
	must(t, err)
	return []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
}

func testVolumes(t *testing.T, client kubernetes.Interface) {
	volumes := addon.Volumes{Client: client, Dir: t.TempDir(), Node: "fake-0", Report: t.Errorf}
	must(t, volumes.CreateClass(t.Context()))
	must(t, volumes.CreateClass(t.Context())) // as on a second start
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { volumes.Run(t.Context()) })

	d := deployment("stateful", 1, nil)
	d.Spec.Template.Spec.Volumes = createClaim(t, client)
	createDeployment(t, client, d)
	waitAvailable(t, client, d.Name, 1)
	claims := client.CoreV1().PersistentVolumeClaims(namespace)
	claim, err := claims.Get(t.Context(), "data", metav1.GetOptions{})
	must(t, err)
	file := filepath.Join(volumes.Dir, claim.Spec.VolumeName, "file")
	must(t, os.WriteFile(file, nil, 0o600))

	must(t, client.AppsV1().Deployments(namespace).Delete(t.Context(), d.Name, metav1.DeleteOptions{}))
	must(t, claims.Delete(t.Context(), "data", metav1.DeleteOptions{}))
	eventually(t, "the volume to be deleted", func() error {
		v, err := client.CoreV1().PersistentVolumes().Get(t.Context(), claim.Spec.VolumeName, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		return errors.Join(err, fmt.Errorf("the volume is %s", v.Status.Phase))
	})
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the data was not removed: %v", err)
	}
}
