package backupstate

import (
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file deals with the ordinary sidecar that a service mesh may add to the pod of a Job. Unlike a native sidecar, it starts after the
// init containers, and keeps the pod and its Job running when the work is done.

// NativeSidecarAdvice is the next step for a Job that such a sidecar hinders.
const NativeSidecarAdvice = "have the mesh inject a native sidecar (docs/operate/company-clusters.md#service-meshes)"

// IsStep reports whether a container of a pod is one of the Job's own.
func IsStep(job *batchv1.Job, name string) bool {
	steps := slices.Concat(job.Spec.Template.Spec.InitContainers, job.Spec.Template.Spec.Containers)
	return slices.ContainsFunc(steps, func(c corev1.Container) bool { return c.Name == name })
}

// OrdinarySidecars returns the names of the containers, other than init containers, that a webhook has added to the pod of a Job.
func OrdinarySidecars(job *batchv1.Job, pod *corev1.Pod) (names []string) {
	for _, c := range pod.Spec.Containers {
		if !IsStep(job, c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// OutcomeBesideSidecar is like [Outcome] for a Job whose own containers have ended beside an ordinary sidecar. It is nil for any other.
func OutcomeBesideSidecar(job *batchv1.Job, pod *corev1.Pod) *batchv1.JobCondition {
	if len(OrdinarySidecars(job, pod)) == 0 {
		return nil
	}

	result := &batchv1.JobCondition{Type: batchv1.JobComplete}
	for _, c := range job.Spec.Template.Spec.Containers {
		i := slices.IndexFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.Name == c.Name })
		if i < 0 || pod.Status.ContainerStatuses[i].State.Terminated == nil {
			return nil
		}
		if pod.Status.ContainerStatuses[i].State.Terminated.ExitCode != 0 {
			result.Type = batchv1.JobFailed
		}
	}
	return result
}

// judgeSidecars reports an unfinished Job that an ordinary sidecar keeps from ending. Kubernetes would fail it at its deadline, without
// naming the cause.
func (d *decision) judgeSidecars(a activity, job *batchv1.Job, pods []corev1.Pod) {
	for _, pod := range pods {
		sidecars := strings.Join(OrdinarySidecars(job, &pod), ", ")
		runs := slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.State.Running != nil })
		if metav1.IsControlledBy(&pod, job) && runs && OutcomeBesideSidecar(job, &pod) != nil {
			d.report(a.failed, fmt.Sprintf("a %s cannot end: the sidecar %s keeps the pod of Job %s running", a.noun, sidecars, job.Name),
				step{text: NativeSidecarAdvice + ", and delete that Job"})
		}
	}
}
