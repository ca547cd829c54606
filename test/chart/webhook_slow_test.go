//go:build integration && slow

package chart

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestWebhookHoldsRolloutsUntilTheClusterIsUpgraded(t *testing.T) {
	controller, c := proctest.Program(t, "radial-controller"), clustertest.Older(t)
	clients := kubernetes.NewForConfigOrDie(c.Config)
	configurations := clients.AdmissionregistrationV1().MutatingWebhookConfigurations()
	ctx, cancel := context.WithTimeout(t.Context(), 5*wait.Timeout) // All steps share it, also under the race detector.
	defer cancel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	radialInit := func() string {
		_, applied, err := setup.Prepare(ctx, c.Config, "")
		must(nil, err)
		return fmt.Sprint(applied)
	}
	helmUpgrade := func() {
		_, errOut, err := helm(ctx, t, "upgrade", "--install", "radial", chartDir, "--kubeconfig", c.Kubeconfig, "-n", installation.Namespace,
			"--values", writeValues(t, valueSets["services and a cloud provider"]), "--set", "holding.failurePolicy=Ignore")
		if err != nil || strings.Contains(errOut, "unknown field") {
			t.Fatalf("helm: %v\n%s", err, errOut)
		}
	}
	var probe appsv1.Deployment
	must(nil, yaml.Unmarshal([]byte(`{metadata: {name: web, annotations: {radapp.io/connection-db: db}}, spec: {
  selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: web, image: app}]}}}}`), &probe))
	awaitHeld := func() {
		t.Helper()
		wait.Until(t, "rollouts are held", func() bool {
			d, err := clients.AppsV1().Deployments("default").Create(ctx, &probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			return err == nil && d.Spec.Paused
		})
	}

	if got := radialInit(); !strings.Contains(got, "MutatingWebhookConfiguration holding.radapp.io created") {
		t.Fatalf("init did not install the webhook: %s", got)
	}
	helmUpgrade()

	// The controller serves the webhook although its control plane is down.
	listen, health := proctest.FreeAddress(t), proctest.FreeAddress(t)
	redirectWebhook(t, c, listen)
	configuration, err := configurations.Get(ctx, installation.Holding, metav1.GetOptions{})
	if must(nil, err); *configuration.Webhooks[0].FailurePolicy != "Ignore" {
		t.Error("the chart did not set failurePolicy")
	}
	launch(t, controller, nil, "--server", clustertest.RejectingURL(t), "--webhook-listen", listen, "--health-listen", health,
		"--metrics-listen", "0", "--kubeconfig", kubeconfig(ctx, t, clients, c.Config, installation.Namespace, "radial-controller"),
	).waitForOK(t, http.DefaultClient, "http://"+health+"/readyz/webhook")
	awaitHeld()
	deployments := clients.AppsV1().Deployments(c.Namespace(t, "held"))
	must(deployments.Create(ctx, &probe, metav1.CreateOptions{}))

	clustertest.Upgrade(t)
	radialInit() // It must leave the release's webhook alone.
	awaitHeld()
	helmUpgrade()
	if _, err := configurations.Get(ctx, installation.Holding, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Fatalf("reading the webhook after helm upgrade: got %v, want not found", err)
	}
	awaitHeld()
	resumed, err := deployments.Patch(ctx, probe.Name, types.MergePatchType, []byte(`{"spec":{"paused":false}}`), metav1.PatchOptions{})
	if must(nil, err); !resumed.Spec.Paused || resumed.Status.Replicas > 0 {
		t.Error("the policy did not continue the webhook's hold")
	}

	// A webhook that an earlier radial init installed is removed by the next one.
	configuration.ObjectMeta = metav1.ObjectMeta{Name: installation.Holding}
	must(configurations.Create(ctx, configuration, metav1.CreateOptions{}))
	if got := radialInit(); !strings.Contains(got, "MutatingWebhookConfiguration holding.radapp.io deleted") {
		t.Errorf("init did not remove the webhook: %s", got)
	}
}

// redirectWebhook points the chart's webhook to a local controller, because the simulated node runs no processes.
func redirectWebhook(t *testing.T, c *clustertest.Cluster, listen string) {
	t.Helper()
	clients := kubernetes.NewForConfigOrDie(c.Config)
	_, port, _ := net.SplitHostPort(listen)
	_, err := clients.CoreV1().Services(installation.Namespace).Patch(t.Context(), "radial-controller-webhook", types.MergePatchType,
		[]byte(`{"spec":{"type":"ExternalName","externalName":"127.0.0.1"}}`), metav1.PatchOptions{})
	if err == nil {
		_, err = clients.AdmissionregistrationV1().MutatingWebhookConfigurations().Patch(t.Context(), installation.Holding, types.JSONPatchType,
			[]byte(`[{"op":"add","path":"/webhooks/0/clientConfig/service/port","value":`+port+`}]`), metav1.PatchOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
}
