package chart

import (
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/clustertest"
)

func TestUninstallHookRunsWhileTheControllersGrantsExist(t *testing.T) {
	out, problems, err := helm(t.Context(), t, "template", "radial", chartDir, "--namespace", "elsewhere",
		"--dry-run=server", "--take-ownership", "--kubeconfig", clustertest.Start(t).Kubeconfig)
	if err != nil {
		t.Fatalf("helm template: %v\n%s", err, problems)
	}
	var job batchv1.Job
	rendered := find(t, parse(t, out), "Job", "radial-uninstall")
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(rendered.Object, &job); err != nil {
		t.Fatal(err)
	}
	pod := job.Spec.Template.Spec
	if job.Annotations["helm.sh/hook"] != "pre-delete" || pod.ServiceAccountName != installation.ControllerAccount {
		t.Errorf("annotations %v, account %q", job.Annotations, pod.ServiceAccountName)
	}
	if args := pod.Containers[0].Args; !slices.Contains(args, "--uninstall") || !slices.Contains(args, "--namespace=elsewhere") {
		t.Errorf("arguments %q", args)
	}
}

func TestPlainManifestsHaveNoUninstallJob(t *testing.T) {
	t.Parallel()
	for _, o := range render(t, installation.Namespace, "") {
		if o.GetName() == "radial-uninstall" {
			t.Error("applying the output of helm template would stop the controller")
		}
	}
}
