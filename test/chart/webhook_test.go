//go:build integration

package chart

import (
	"os"
	"strings"
	"testing"

	"github.com/radial-project/radial/installation"
)

func TestChartRendersEitherPolicyOrWebhook(t *testing.T) {
	t.Parallel()
	const discovery = " --api-versions apps/v1/Deployment"
	for flags, want := range map[string]string{
		"1.32.0":             "webhook",
		"1.35.2-gke.1":       "webhook",
		"1.36.0-eks-1":       "policy",
		"1.36.0" + discovery: "webhook",
		"1.35.0" + discovery + ",admissionregistration.k8s.io/v1/MutatingAdmissionPolicy": "policy",
		"1.34.0 --set holding.enabled=false":                                              "neither",
		"1.34.0 --set controller.enabled=false":                                           "neither",
	} {
		out, errOut, err := helm(t.Context(), t, strings.Fields("template radial "+chartDir+" --kube-version "+flags)...)
		if err != nil {
			t.Fatalf("%s: %v\n%s", flags, err, errOut)
		}
		if got := strings.Contains(out, "policyName: "+installation.HeldRevisions); got != (want != "neither") {
			t.Errorf("%s: contains the policy that refuses revisions = %v, want it with both mechanisms", flags, got)
		}
		for text, mechanism := range map[string]string{
			"kind: MutatingAdmissionPolicy": "policy", "kind: MutatingWebhookConfiguration": "webhook",
			"--webhook-listen=:9443": "webhook", "path: /readyz/webhook": "webhook", "{port: webhook,": "webhook",
		} {
			if got := strings.Contains(out, text); got != (mechanism == want) {
				t.Errorf("%s: contains %q = %v, want %s", flags, text, got, want)
			}
		}
	}
	for _, name := range []string{"webhook/configuration.yaml", "webhook/permissions.yaml"} {
		original, _ := installation.WebhookFiles.ReadFile(name)
		if copied, err := os.ReadFile(chartDir + "/files/" + name); err != nil || string(copied) != string(original) {
			t.Errorf("the chart's %s differs from installation/: run `make chart-files` (%v)", name, err)
		}
	}
}
