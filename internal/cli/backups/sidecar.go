package backups

import (
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/engine/backupstate"
)

// This file deals with the ordinary sidecar that a service mesh may add to the pod of a command's Job.

// outlivedError ends the wait for a Job whose own containers have ended.
type outlivedError struct{ result batchv1.JobCondition }

func (outlivedError) Error() string { return "a sidecar keeps the pod running" }

// checkOutlived returns an [outlivedError] if the pod has an ordinary sidecar, and the Job's own containers have ended.
func checkOutlived(job *batchv1.Job, pod *corev1.Pod) error {
	if result := backupstate.OutcomeBesideSidecar(job, pod); result != nil {
		return outlivedError{*result}
	}
	return nil
}

// sidecarAdvice returns a further line for the message of a step that has failed before an ordinary sidecar could start, or "".
func sidecarAdvice(job *batchv1.Job, pod *corev1.Pod, step string) string {
	sidecars := backupstate.OrdinarySidecars(job, pod)
	isInit := slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == step })
	if len(sidecars) == 0 || !isInit {
		return ""
	}
	return fmt.Sprintf("\nThis step runs before the sidecar %s starts. If it could not connect, %s.",
		strings.Join(sidecars, ", "), backupstate.NativeSidecarAdvice)
}
