//go:build integration

package armtest

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

func TestGatewayRejectsRotatedToken(t *testing.T) {
	arm := Start(t)
	aks := arm.AddProxiedCluster(t, ClusterID("f"), clustertest.Start(t).Config)
	use := func(kubeconfig []byte) error {
		config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
		if err != nil {
			t.Fatal(err)
		}
		_, err = clientOf(t, config).CoreV1().Namespaces().Get(t.Context(), metav1.NamespaceSystem, metav1.GetOptions{})
		return err
	}
	first := aks.Kubeconfig()
	if err := use(first); err != nil {
		t.Fatal(err)
	}
	aks.Rotate(t)
	if err := use(first); !apierrors.IsUnauthorized(err) {
		t.Errorf("old token: got %v, want Unauthorized", err)
	}
	if err := use(aks.Kubeconfig()); err != nil {
		t.Errorf("use the new token: %v", err)
	}
}
