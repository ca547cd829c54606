//go:build integration

package chart

import (
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestUninstallHooksRunWhileTheirGrantsExist(t *testing.T) {
	out, errOut, err := helm(t.Context(), t, "template", "radial", chartDir, "--namespace", "elsewhere",
		"--dry-run=server", "--take-ownership", "--kubeconfig", clustertest.Start(t).Kubeconfig)
	if err != nil {
		t.Fatalf("helm template: %v\n%s", err, errOut)
	}
	for flag, want := range map[string]struct{ account, weight string }{
		"uninstall":            {installation.ControllerAccount, "0"},
		"remove-deny-policies": {installation.ServerAccount, "1"},
		"restore-volumes":      {installation.ServerAccount, "2"},
	} {
		var job batchv1.Job
		rendered := find(t, parse(t, out), "Job", "radial-"+flag)
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(rendered.Object, &job); err != nil {
			t.Fatal(err)
		}
		pod := job.Spec.Template.Spec
		if job.Annotations["helm.sh/hook"] != "pre-delete" || pod.ServiceAccountName != want.account ||
			job.Annotations["helm.sh/hook-weight"] != want.weight {
			t.Errorf("got annotations %v and account %q, want a pre-delete hook with %+v", job.Annotations, pod.ServiceAccountName, want)
		}
		if args := pod.Containers[0].Args; !slices.Contains(args, "--"+flag) || !slices.Contains(args, "--namespace=elsewhere") {
			t.Errorf("args = %q, want the Job's flag and --namespace=elsewhere", args)
		}
	}
}

func TestPlainManifestsHaveNoUninstallJob(t *testing.T) {
	t.Parallel()
	for _, o := range render(t, installation.Namespace, "") {
		if o.GetKind() == "Job" {
			t.Errorf("applying the output of helm template would run the Job %s", o.GetName())
		}
	}
}
