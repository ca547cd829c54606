//go:build integration && slow

package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

const withStopped = "&deleteStoppedClusters=true"

// cutOff makes the cluster unreachable, and gives it a power state.
func (s *aksStory) cutOff(powerState string) {
	kubeconfig, err := clustertest.Kubeconfig(&rest.Config{Host: clustertest.RejectingURL(s.T), BearerToken: "made-up"})
	if err != nil {
		s.Fatal(err)
	}
	s.aks.SetKubeconfig(kubeconfig)
	s.aks.SetPowerState(powerState)
}

func TestStoppedClusterGoesWithItsStackOnlyOnRequest(t *testing.T) {
	s := newAKSStory(t)
	s.apply("shop", s.body(aksPlatform+fmt.Sprintf(aksShop, "'a'")), "succeeded")
	s.apply("guest", s.body("extension kubernetes with { scope: { type: 'AzureResourceManager', id: '"+s.aks.ID()+"' }, namespace: '"+
		s.remote.namespace+"' }\nresource b 'core/ConfigMap@v1' = { metadata: { name: 'b' } }"), "succeeded")
	refused := func(query, reason string) {
		t.Helper()
		if end := s.remove("shop", query, ""); end.body["status"] != "Failed" || !strings.Contains(end.raw, reason) {
			t.Fatalf("want a failure with %q, got %s", reason, end.raw)
		}
		if managed := resourceNames(s.must(200, "GET", stacks+"/shop"+version, ""), "resources"); len(strings.Fields(managed)) != 2 {
			t.Fatalf("the stack manages %q, want the cluster and its object", managed)
		}
		s.want(true, "a b")
	}

	s.cutOff("Running")
	refused(withStopped, "cannot be reached")
	s.cutOff("Stopped")
	refused("", "retry with --delete-stopped-clusters")
	refused(withStopped, "objects of other stacks")

	s.remove("guest", "&unmanageAction.Resources=detach", "")
	s.arm.Tag(s.aks.ID(), "radapp.io-protect", "true")
	refused(withStopped, "retains it")
	s.arm.Tag(s.aks.ID(), "radapp.io-protect", "false")
	lock := s.arm.Lock(s.aks.ID(), "CanNotDelete")
	refused(withStopped, "stopped cluster")
	s.arm.Remove(lock)

	if end := s.remove("shop", withStopped, ""); end.body["status"] != "Succeeded" || s.arm.Resource(s.aks.ID()) != nil {
		t.Errorf("want the cluster deleted with its stack, got %s", end.raw)
	}
}

func TestStoppedClusterOutlivesAKeptObject(t *testing.T) {
	s := newAKSStory(t)
	kept := strings.Replace(fmt.Sprintf(aksShop, "'a'"), "names:", "annotations: { 'helm.sh/resource-policy': 'keep' }, names:", 1)
	s.apply("shop", s.body(aksPlatform+kept), "succeeded")
	s.cutOff("Stopped")

	for range 2 { // The first failure must not lose what was applied.
		if end := s.remove("shop", withStopped, ""); !strings.Contains(end.raw, "the kept configmap") {
			t.Errorf("want a refusal that names the object, got %s", end.raw)
		}
		s.want(true, "a")
	}
}

func TestStackFillsTheClusterThatItHasRecreated(t *testing.T) {
	s := newAKSStory(t)
	body := s.body(aksPlatform + fmt.Sprintf(aksShop, "'a'"))
	s.apply("shop", body, "succeeded")

	s.aks.Remove()
	s.aks.Replace(t, clustertest.Start(t).Config)
	s.remote.client = s.client
	if _, err := s.client.CoreV1().Namespaces().Create(t.Context(), namespaceObject(s.remote.namespace), metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s.apply("shop", body, "succeeded")
	s.want(true, "a")
}
