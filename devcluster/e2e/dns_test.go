//go:build integration && slow

package e2e

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/devcluster/internal/addon"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The real node's DNS needs only an API server, so it is tested without root.
func TestDNSResolvesServicesAndTheirPods(t *testing.T) {
	client := startCluster(t, t.TempDir()).client()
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
