//go:build integration

package setup

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

func TestProbesPrintNoPodSecurityWarning(t *testing.T) {
	cluster := clustertest.Start(t)
	ns := cluster.Namespace(t, "restricted")
	label := []byte(`{"metadata":{"labels":{"pod-security.kubernetes.io/warn":"restricted"}}}`)
	namespaces := kubernetes.NewForConfigOrDie(cluster.Config).CoreV1().Namespaces()
	if _, err := namespaces.Patch(t.Context(), ns, types.MergePatchType, label, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := Install(t.Context(), cluster.Config, installation.Files); err != nil {
		t.Fatal(err)
	}
	var printed proctest.Buffer
	cfg := rest.CopyConfig(cluster.Config)
	cfg.WarningHandler = rest.NewWarningWriter(&printed, rest.WarningWriterOptions{Deduplicate: true})
	if err := awaitUseIn(t.Context(), kube.NewClients(cfg), ns, true); err != nil || printed.String() != "" {
		t.Errorf("error %v, warnings %q; want neither", err, printed.String())
	}
}
