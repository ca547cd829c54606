package doctor

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/controlplane/cause"
)

// rolloutProblem returns the reason why a workload's pods do not run, or nil if they do. It quotes the reasons that
// Kubernetes gives but not its messages, which can contain a container's arguments and output.
func (e *examination) rolloutProblem(ctx context.Context, w *cause.Workload) *Finding {
	if w.LatestJob != nil {
		f := e.rolloutProblem(ctx, w.LatestJob)
		if f != nil {
			f.Object, f.Cause = w.Object, "its latest Job "+w.LatestJob.Name+": "+f.Cause
		}
		return f
	}
	if w.Failure == "" && w.Available >= w.Wanted {
		return nil
	}
	f := &Finding{Reason: "WorkloadFailing", Object: w.Object}
	pods, err := e.kube.CoreV1().Pods(w.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(w.Selector)})
	if e.recordError("pods", err); err == nil {
		for _, pod := range pods.Items {
			if p := cause.PodProblem(&pod, e.isRecent); p != nil {
				f.Cause, f.NextStep = p.Message, p.NextStep
				return f
			}
		}
	}
	f.Cause = "it has failed with " + w.Failure
	f.NextStep = w.ReadLogs()
	if w.Failure == "" {
		f.Severity, f.Reason, f.recent = Warning, "PodsUnavailable", e.isRecent(cause.LastChange(w.ObjectMeta))
		f.Cause = fmt.Sprintf("%d of %d pods are available", w.Available, w.Wanted)
	}
	return f
}
