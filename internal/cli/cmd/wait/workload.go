package wait

import (
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/core"
)

// waitWorkload returns a function that waits until check finds a workload ready.
func waitWorkload[T any](f *cmdutil.Factory, k *cmdutil.KubernetesFlags, group, kind, name string, check func(*T) (bool, string, error),
) func(context.Context) (waitResult, error) {
	resource := schema.GroupVersionResource{Group: group, Version: "v1", Resource: strings.ToLower(kind) + "s"}
	return func(ctx context.Context) (waitResult, error) {
		return waitObject(ctx, k, resource, kind, name, check, func(_ *T, reason string) { f.Term.ReportWaiting(reason) })
	}
}

func waitFailure(format string, args ...any) (bool, string, error) {
	return false, "", core.Errorf(core.CodeConflict, format, args...)
}

// adoptionProgress reports whether the controller has connected and released a workload, and why. Its status is
// current only if its hash matches the object. paused means that the workload cannot finish until it is resumed.
func adoptionProgress(m *metav1.ObjectMeta, template corev1.PodTemplateSpec, paused bool) (done bool, reason string, err error) {
	status := radapp.ParseDeploymentStatus(m.Annotations)
	ready := meta.FindStatusCondition(status.Conditions, radapp.ConditionReady)
	switch {
	case m.DeletionTimestamp != nil:
		return waitFailure("it is being deleted")
	case !requestsAdoption(m.Annotations) && ready != nil && ready.Status == metav1.ConditionFalse: // An annotation is misspelled.
		return waitFailure("%s: %s", ready.Reason, ready.Message)
	case !requestsAdoption(m.Annotations):
		return waitFailure("it is not adopted: annotate it with %s: 'true' or with a connection, or use kubectl rollout status",
			radapp.AnnotationEnabled)
	case ready == nil || status.ObservedHash != radapp.ObservedHash(m.Annotations, template):
		return false, "the controller has not seen its latest version; is a radial-controller running for this cluster?", nil
	case ready.Status != metav1.ConditionTrue && status.Phrase == radapp.PhraseFailed:
		return waitFailure("%s: %s", ready.Reason, ready.Message)
	case ready.Status != metav1.ConditionTrue:
		return false, ready.Reason + ": " + ready.Message, nil
	case metav1.HasAnnotation(*m, radapp.AnnotationHeld):
		return false, "the rollout is about to be released", nil
	case paused:
		return waitFailure("%s: %s", ready.Reason, ready.Message)
	}
	return true, ready.Message, nil
}

func rollingOut(updated, wanted, available int32) (bool, string, error) {
	return false, fmt.Sprintf("rolling out: %d of %d pods updated, %d available", updated, wanted, available), nil
}

// deploymentProgress reports whether an adopted Deployment is rolled out, and why.
func deploymentProgress(d *appsv1.Deployment) (done bool, reason string, err error) {
	if done, reason, err = adoptionProgress(&d.ObjectMeta, d.Spec.Template, d.Spec.Paused); !done {
		return false, reason, err
	}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentProgressing && c.Status == corev1.ConditionFalse && c.Reason == "ProgressDeadlineExceeded" {
			return waitFailure("its connection data is ready, but its rollout is not progressing: %s (see kubectl -n %s describe pods)",
				c.Message, d.Namespace)
		}
	}
	at, wanted := d.Status, ptr.Deref(d.Spec.Replicas, 1)
	if at.ObservedGeneration < d.Generation || at.UpdatedReplicas < wanted || at.Replicas > at.UpdatedReplicas ||
		at.AvailableReplicas < at.UpdatedReplicas {
		return rollingOut(at.UpdatedReplicas, wanted, at.AvailableReplicas)
	}
	return true, reason, nil
}

// statefulSetProgress requires all pods to be available, and those that the update strategy replaces to be updated.
func statefulSetProgress(s *appsv1.StatefulSet) (done bool, reason string, err error) {
	if done, reason, err = adoptionProgress(&s.ObjectMeta, s.Spec.Template, false); !done {
		return false, reason, err
	}
	at, wanted, exempt := s.Status, ptr.Deref(s.Spec.Replicas, 1), int32(0)
	if strategy := s.Spec.UpdateStrategy; strategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		exempt = wanted
	} else if strategy.RollingUpdate != nil {
		exempt = ptr.Deref(strategy.RollingUpdate.Partition, 0)
	}
	if at.ObservedGeneration < s.Generation || at.UpdatedReplicas < wanted-exempt || at.Replicas > wanted || at.AvailableReplicas < wanted {
		return rollingOut(at.UpdatedReplicas, wanted, at.AvailableReplicas)
	}
	return true, reason, nil
}

// daemonSetProgress requires all pods to be available and, unless the strategy is OnDelete, updated.
func daemonSetProgress(d *appsv1.DaemonSet) (done bool, reason string, err error) {
	if done, reason, err = adoptionProgress(&d.ObjectMeta, d.Spec.Template, false); !done {
		return false, reason, err
	}
	at, wanted := d.Status, d.Status.DesiredNumberScheduled
	outdated := d.Spec.UpdateStrategy.Type != appsv1.OnDeleteDaemonSetStrategyType && at.UpdatedNumberScheduled < wanted
	if at.ObservedGeneration < d.Generation || outdated || at.NumberAvailable < wanted {
		return rollingOut(at.UpdatedNumberScheduled, wanted, at.NumberAvailable)
	}
	return true, reason, nil
}

// jobProgress reports whether an adopted Job has completed, and why.
func jobProgress(j *batchv1.Job) (done bool, reason string, err error) {
	if done, reason, err = adoptionProgress(&j.ObjectMeta, j.Spec.Template, ptr.Deref(j.Spec.Suspend, false)); !done {
		return false, reason, err
	}
	for _, c := range j.Status.Conditions {
		switch {
		case c.Status != corev1.ConditionTrue:
		case c.Type == batchv1.JobComplete:
			return true, "the Job has completed", nil
		case c.Type == batchv1.JobFailed:
			return waitFailure("%s: %s (see kubectl -n %s logs job/%s)", c.Reason, c.Message, j.Namespace, j.Name)
		}
	}
	return false, fmt.Sprintf("running: %d pods active, %d succeeded, %d failed", j.Status.Active, j.Status.Succeeded, j.Status.Failed), nil
}

// cronJobProgress reports whether the next Job of an adopted CronJob gets current connection data, and why.
func cronJobProgress(c *batchv1.CronJob) (done bool, reason string, err error) {
	return adoptionProgress(&c.ObjectMeta, c.Spec.JobTemplate.Spec.Template, false)
}

// requestsAdoption reports whether the annotations opt in to adoption. A connection annotation is enough,
// unless the enabled annotation is 'false'.
func requestsAdoption(annotations map[string]string) bool {
	switch strings.ToLower(annotations[radapp.AnnotationEnabled]) {
	case "true":
		return true
	case "false":
		return false
	}
	for k := range annotations {
		if strings.HasPrefix(k, radapp.AnnotationConnection) && k != radapp.AnnotationConnection {
			return true
		}
	}
	return false
}
