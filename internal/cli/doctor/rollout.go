package doctor

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
)

// workload is what the checks need to know of any kind of workload.
type workload struct {
	*metav1.ObjectMeta
	object   Object
	template *corev1.PodTemplateSpec
	selector *metav1.LabelSelector
	// wanted and available count pods. wanted includes the additional pods of a rollout.
	wanted, available int32
	// failure is the reason with which Kubernetes has given up on the workload, if it has.
	failure string
	// completed applies to a Job, and latestJob to a CronJob.
	completed bool
	latestJob *workload
}

func workloadOf(o runtime.Object) *workload {
	var w workload
	switch o := o.(type) {
	case *appsv1.Deployment:
		w = workload{ObjectMeta: &o.ObjectMeta, object: Object{Kind: "Deployment"}, template: &o.Spec.Template, selector: o.Spec.Selector,
			wanted: max(ptr.Deref(o.Spec.Replicas, 1), o.Status.Replicas), available: o.Status.AvailableReplicas}
		for _, c := range o.Status.Conditions {
			if c.Reason == "ProgressDeadlineExceeded" || c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
				w.failure = c.Reason
			}
		}
	case *appsv1.StatefulSet:
		w = workload{ObjectMeta: &o.ObjectMeta, object: Object{Kind: "StatefulSet"}, template: &o.Spec.Template, selector: o.Spec.Selector,
			wanted: ptr.Deref(o.Spec.Replicas, 1), available: o.Status.AvailableReplicas}
	case *appsv1.DaemonSet:
		w = workload{ObjectMeta: &o.ObjectMeta, object: Object{Kind: "DaemonSet"}, template: &o.Spec.Template, selector: o.Spec.Selector,
			wanted: o.Status.DesiredNumberScheduled, available: o.Status.NumberAvailable}
	case *batchv1.Job:
		w = workload{ObjectMeta: &o.ObjectMeta, object: Object{Kind: "Job"}, template: &o.Spec.Template, selector: o.Spec.Selector,
			wanted: o.Status.Active, available: ptr.Deref(o.Status.Ready, 0), completed: o.Status.CompletionTime != nil}
		for _, c := range o.Status.Conditions {
			if c.Type == batchv1.JobFailed && c.Status == corev1.ConditionTrue {
				w.failure = c.Reason
			}
		}
	case *batchv1.CronJob:
		w = workload{ObjectMeta: &o.ObjectMeta, object: Object{Kind: "CronJob"}, template: &o.Spec.JobTemplate.Spec.Template}
	}
	w.object.Namespace, w.object.Name = w.Namespace, w.Name
	return &w
}

// rolloutProblem returns the reason why a workload's pods do not run, or nil if they do. It quotes the reasons that
// Kubernetes gives but not its messages, which can contain a container's arguments and output.
func (e *examination) rolloutProblem(ctx context.Context, w *workload) *Finding {
	if w.latestJob != nil {
		f := e.rolloutProblem(ctx, w.latestJob)
		if f != nil {
			f.Object, f.Cause = w.object, "its latest Job "+w.latestJob.Name+": "+f.Cause
		}
		return f
	}
	if w.failure == "" && w.available >= w.wanted {
		return nil
	}
	f := &Finding{Reason: "WorkloadFailing", Object: w.object}
	pods, err := e.kube.CoreV1().Pods(w.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(w.selector)})
	if e.recordError("pods", err); err == nil {
		for _, pod := range pods.Items {
			if f.Cause, f.NextStep = e.podProblem(&pod); f.Cause != "" {
				return f
			}
		}
	}
	f.Cause = "it has failed with " + w.failure
	f.NextStep = "run " + w.object.kubectl("logs") + " and kubectl -n " + w.Namespace + " events --types=Warning"
	if w.failure == "" {
		f.Severity, f.Reason, f.recent = Warning, "PodsUnavailable", e.isRecent(lastChange(w.ObjectMeta))
		f.Cause = fmt.Sprintf("%d of %d pods are available", w.available, w.wanted)
	}
	return f
}

// podProblem returns empty strings for a pod that is running, starting or terminating.
func (e *examination) podProblem(pod *corev1.Pod) (cause, nextStep string) {
	if pod.DeletionTimestamp != nil {
		return "", ""
	}
	object := Object{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name}
	describe := "read its events: " + object.kubectl("describe")
	for _, c := range pod.Status.Conditions {
		if c.Reason == corev1.PodReasonUnschedulable && !e.isRecent(c.LastTransitionTime.Time) {
			return "pod " + pod.Name + " cannot be scheduled", describe
		}
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		container := "container " + c.Name + " of pod " + pod.Name
		switch reason := ptr.Deref(c.State.Waiting, corev1.ContainerStateWaiting{}).Reason; reason {
		case "", "ContainerCreating", "PodInitializing":
		case "CrashLoopBackOff":
			return container + " keeps crashing", "read its log: " + object.kubectl("logs") + " -c " + c.Name + " --previous"
		case "ErrImagePull", "ImagePullBackOff", "InvalidImageName":
			return container + " cannot pull its image", "check the image name and the pull secrets: " + object.kubectl("describe")
		default:
			return container + " cannot start: " + reason, describe
		}
	}
	return "", ""
}
