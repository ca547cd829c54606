//go:build integration && slow

package local_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// The kubeConfig comes from a parameter while the template names the cluster, and from an environment variable
// afterwards.
func TestLocalStackNeverStoresKubeConfig(t *testing.T) {
	l := newLaptop(t)
	l.record = []string{"--record", l.namespace}
	remote := clustertest.Second(t)
	client, err := clientset.NewForConfig(remote.Config)
	if err != nil {
		t.Fatal(err)
	}
	namespace := remote.Namespace(t, "laptop")
	config := string(armtest.Kubeconfig(t, remote.Config))
	wrong := string(armtest.Kubeconfig(t, l.cluster.Config))
	const own = `{"type":"UserOwned","kubeConfig":"[parameters('config')]"}`
	l.must("apply", "shop", "-f", l.template(namespace, own, "a", "b"), "-p", "config=@"+l.file("kc", config))
	if got := configMaps(t, client, namespace); got != "a b" {
		t.Fatalf("remote ConfigMaps = %q, want a b", got)
	}
	here := l.template(l.namespace, "", "here")
	l.mustFail("is not stored", "apply", "shop", "-f", here)
	l.env["WRONG"], l.env["RIGHT"] = wrong, config
	l.mustFail("another cluster", "apply", "shop", "-f", here, "--credentials-env", "WRONG")
	l.mustFail("RIGHTLY is not set", "apply", "shop", "-f", here, "--credentials-env", "RIGHTLY")
	if got := configMaps(t, client, namespace); got != "a b" {
		t.Fatalf("remote ConfigMaps = %q, want a b", got)
	}
	l.must("apply", "shop", "-f", here, "--credentials-env", "RIGHT")
	if configMaps(t, client, namespace) != "" || configMaps(t, l.client, l.namespace) != "here" {
		t.Errorf("got remote ConfigMaps %q and local %q, want none and here", configMaps(t, client, namespace),
			configMaps(t, l.client, l.namespace))
	}
	// Search the decompressed record and all output for tokens.
	secrets, err := l.client.CoreV1().Secrets(l.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "radapp.io/stack-record"})
	if err != nil || len(secrets.Items) != 1 {
		t.Fatalf("got %d records and error %v, want 1", len(secrets.Items), err)
	}
	z, err := gzip.NewReader(bytes.NewReader(secrets.Items[0].Data["stack"]))
	if err != nil {
		t.Fatal(err)
	}
	record, err := io.ReadAll(z)
	if err != nil || !bytes.Contains(record, []byte(`"here"`)) {
		t.Fatalf("the record lacks the resource named here (error: %v)", err)
	}
	for line := range strings.SplitSeq(config+"\n"+wrong, "\n") {
		_, token, ok := strings.Cut(line, "token: ")
		if token = strings.TrimSpace(token); ok && (bytes.Contains(record, []byte(token)) || strings.Contains(l.output.String(), token)) {
			t.Error("the record or the output contains a token")
		}
	}
}
