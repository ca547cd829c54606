package wait

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// waitWorkload waits until an adopted workload is ready.
func waitWorkload(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, kind *workload.Kind, name string,
) (waitResult, error) {
	return waitObject(ctx, k, kind.GroupVersionResource(), kind.Name, name, workloadProgress,
		func(_ *unstructured.Unstructured, reason string) { f.Term.ReportWaiting(reason) })
}

func waitFailure(format string, args ...any) (bool, string, error) {
	return false, "", core.Errorf(core.CodeConflict, format, args...)
}

// workloadProgress reports whether a workload is ready, and why. It returns an error if the workload is not adopted or
// cannot become ready without intervention. It quotes the controller's condition, which the user can read anyway.
func workloadProgress(o *unstructured.Unstructured) (done bool, reason string, err error) {
	w := workload.Of(o)
	a, r := w.Assess(), w.Rollout
	reported := a.Stage == workload.InAdoption && a.Reason != workload.ReasonNotReconciled
	switch {
	case a.State == workload.Deleting:
		return waitFailure("%s", a.Message)
	case reported && (a.State == workload.Failed || !w.Intent.Adopted):
		return waitFailure("%s: %s", a.Reason, a.Condition.Message)
	case !w.Intent.Adopted:
		return waitFailure("it is not adopted: annotate it with %s: 'true' or with a connection, or use kubectl rollout status",
			radapp.AnnotationEnabled)
	case reported:
		return false, fmt.Sprintf("%s: %s", a.Reason, a.Condition.Message), nil
	case a.Condition == nil:
		return false, "the controller has not seen its latest version; is a radial-controller running for this cluster?", nil
	case a.Stage == workload.InAdoption:
		return false, "the rollout is about to be released", nil
	case a.State == workload.Ready:
		return true, a.Message, nil
	case a.State == workload.Paused:
		return waitFailure("%s: %s", a.Condition.Reason, a.Condition.Message)
	case a.State == workload.Failed && r.Finished:
		return waitFailure("%s: %s (see kubectl -n %s logs %s/%s)", r.Reason, r.Detail, w.GetNamespace(), w.Kind.Singular(), w.GetName())
	case a.State == workload.Failed:
		return waitFailure("its connection data is ready, but its rollout is not progressing: %s (see kubectl -n %s describe pods)",
			r.Detail, w.GetNamespace())
	case a.Reason == workload.ReasonJobRunning:
		return false, fmt.Sprintf("running: %d pods active", r.Existing), nil
	}
	return false, fmt.Sprintf("rolling out: %d of %d pods updated, %d available", r.Updated, r.Wanted, r.Available), nil
}
