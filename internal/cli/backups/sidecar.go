package backups

import (
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// This file deals with the ordinary sidecar that a service mesh may add to the pod of a Job. Unlike a native sidecar, it starts after the
// init containers, and keeps the pod and its Job running when the work is done.

// outlivedError ends the wait for a Job whose own containers have ended.
type outlivedError struct{ result batchv1.JobCondition }

func (outlivedError) Error() string { return "a sidecar keeps the pod running" }

// isStep reports whether a container of a pod is one of the Job's own.
func isStep(job *batchv1.Job, name string) bool {
	steps := slices.Concat(job.Spec.Template.Spec.InitContainers, job.Spec.Template.Spec.Containers)
	return slices.ContainsFunc(steps, func(c corev1.Container) bool { return c.Name == name })
}

// ordinarySidecars returns the names of the containers, other than init containers, that a webhook has added to the pod of a Job.
func ordinarySidecars(job *batchv1.Job, pod *corev1.Pod) (names []string) {
	for _, c := range pod.Spec.Containers {
		if !isStep(job, c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// checkOutlived returns an [outlivedError] if the pod has an ordinary sidecar, and the Job's own containers have ended.
func checkOutlived(job *batchv1.Job, pod *corev1.Pod) error {
	if len(ordinarySidecars(job, pod)) == 0 {
		return nil
	}

	result := batchv1.JobCondition{Type: batchv1.JobComplete}
	for _, c := range job.Spec.Template.Spec.Containers {
		i := slices.IndexFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.Name == c.Name })
		if i < 0 || pod.Status.ContainerStatuses[i].State.Terminated == nil {
			return nil
		}
		if pod.Status.ContainerStatuses[i].State.Terminated.ExitCode != 0 {
			result.Type = batchv1.JobFailed
		}
	}
	return outlivedError{result}
}

// sidecarAdvice returns a further line for the message of a step that has failed before an ordinary sidecar could start, or "".
func sidecarAdvice(job *batchv1.Job, pod *corev1.Pod, step string) string {
	sidecars := ordinarySidecars(job, pod)
	isInit := slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == step })
	if len(sidecars) == 0 || !isInit {
		return ""
	}
	return fmt.Sprintf("\nThis step runs before the sidecar %s starts. If it could not connect, have the mesh inject a native sidecar "+
		"(docs/operate/company-clusters.md#service-meshes).", strings.Join(sidecars, ", "))
}
