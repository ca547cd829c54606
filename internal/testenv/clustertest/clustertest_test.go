//go:build integration

package clustertest

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

func TestMain(m *testing.M) { Main(m) }

func TestStartReturnsSharedUsableCluster(t *testing.T) {
	c := Start(t)
	if again := Start(t); again != c {
		t.Error("the second Start returned a new cluster, want the same one")
	}
	ns := c.Namespace(t, "start")
	client, err := kubernetes.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.CoreV1().Namespaces().Get(t.Context(), ns, metav1.GetOptions{}); err != nil {
		t.Errorf("get the created namespace: %v", err)
	}
}
