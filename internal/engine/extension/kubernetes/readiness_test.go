package kubernetes

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// A deployment waits for the rollout alone. Neither a failing pod nor the controller's report ends the wait.
func TestReadinessPassesTheTableOfWorkloads(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, _ workloadtest.Cluster) {
		want := status.InProgressStatus
		switch {
		case c.State == workload.Ready, c.Stage == workload.InAdoption && !(w.Held() && w.Kind.HasPods()):
			want = status.CurrentStatus
		case c.State == workload.Failed && c.Stage == workload.InRollout:
			want = status.FailedStatus
		}
		if got, err := computeStatus(w.Unstructured); err != nil || got.Status != want || got.Message == "" {
			t.Errorf("got %+v and %v, want %s with a message", got, err, want)
		}
	})
}

func TestStatusOfAnUnexpectedTypeIsAnError(t *testing.T) {
	pod := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Pod", "status": map[string]any{"phase": "Running", "containerStatuses": []any{"x"}},
	}}
	if got, err := computeStatus(pod); err == nil {
		t.Errorf("got %+v, want an error", got)
	}
}
