package replicated

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// RouteWebhook lets the API server reach the webhook of the running controller, or cuts it off as a firewall would.
func (i *Installation) RouteWebhook(t *testing.T, reachable bool) {
	t.Helper()
	url := "https://" + i.webhook
	if !reachable {
		url = clustertest.RejectingURL(t)
	}

	patch := fmt.Appendf(nil, `{"webhooks": [{"name": %q, "clientConfig": {"url": %q}}]}`, installation.Holding, url)
	_, err := i.Admin.AdmissionregistrationV1().MutatingWebhookConfigurations().
		Patch(t.Context(), installation.Holding, types.StrategicMergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		t.Fatal(err)
	}

	wait.For(t, "the API server uses the webhook's address", func() error {
		held, err := setup.HoldsRollouts(t.Context(), dynamic.NewForConfigOrDie(i.Cluster.Config), metav1.NamespaceDefault)
		return wait.Unless(held == reachable, "held: %t (%v)", held, err)
	})
}
