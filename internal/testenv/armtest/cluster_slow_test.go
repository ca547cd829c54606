//go:build integration && slow

package armtest

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestRotateRevokesOldToken(t *testing.T) {
	arm := Start(t)
	aks := arm.AddCluster(t, ClusterID("c"), clustertest.Start(t).Config)
	use := func(kubeconfig []byte) error {
		config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
		if err != nil {
			t.Fatal(err)
		}
		_, err = clientOf(t, config).CoreV1().Namespaces().Get(t.Context(), metav1.NamespaceSystem, metav1.GetOptions{})
		return err
	}
	fetch := func(authorization string) (int, []byte) {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost,
			arm.URL+aks.ID()+"/listClusterAdminCredential?api-version=1", http.NoBody)
		r.Header.Set("Authorization", authorization)
		res, err := arm.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		var body struct {
			Kubeconfigs []struct{ Value string }
		}
		_ = json.NewDecoder(res.Body).Decode(&body)
		if len(body.Kubeconfigs) == 0 {
			return res.StatusCode, nil
		}
		kubeconfig, err := base64.StdEncoding.DecodeString(body.Kubeconfigs[0].Value)
		if err != nil {
			t.Fatal(err)
		}
		return res.StatusCode, kubeconfig
	}
	if status, _ := fetch("Bearer forged"); status != http.StatusUnauthorized {
		t.Errorf("unknown token: got status %d, want 401", status)
	}
	_, first := fetch("Bearer " + arm.Token(Application))
	if err := use(first); err != nil {
		t.Fatal(err)
	}
	aks.Rotate(t)
	if err := use(first); err == nil {
		t.Error("the old token is still valid after rotation")
	}
	status, next := fetch("Bearer " + arm.Token(Application))
	if err := use(next); status != http.StatusOK || err != nil {
		t.Errorf("after rotation: got status %d and error %v, want working credentials", status, err)
	}
	aks.Remove()
	if status, _ := fetch("Bearer " + arm.Token(Application)); status != http.StatusNotFound {
		t.Errorf("removed cluster: got status %d, want 404", status)
	}
	if calls := arm.Calls(); len(calls) != 4 || calls[1].Path != aks.ID()+"/listClusterAdminCredential" {
		t.Errorf("got calls %+v, want four, the second for admin credentials", calls)
	}
}
