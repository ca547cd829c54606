package operator

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/workload"
)

// examineInstances returns the state of a service's instances, with the cause if one does not run. A crash does not change the
// Deployment, and the operator may not watch pods, so it lists them again, less often the longer the service is not ready.
func (r *serviceReconciler) examineInstances(ctx context.Context, p *reconcileState) instanceState {
	d := p.deployment
	run := observeInstances(d, p.service.Spec.Paused)
	if d == nil || d.Status.ObservedGeneration < d.Generation || d.Status.ReadyReplicas >= d.Status.Replicas || p.blocked() {
		return run
	}

	delay := time.Second
	if status := p.service.Status; status.LastTransitionTime != nil && status.Lifecycle != v1alpha1.LifecycleReady {
		delay = min(max(delay, r.now().Sub(status.LastTransitionTime.Time)/4), podRecheck)
	}
	p.summary.Next = earliest(p.summary.Next, r.now().Add(delay))

	var pods unstructured.UnstructuredList
	pods.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	selector := client.MatchingLabels(subjectLabels(subjectOf(&p.service.Spec)))
	if err := r.live.List(ctx, &pods, client.InNamespace(d.Namespace), selector); err != nil {
		r.log.Warn("cannot list the pods of a service", "service", p.key.String(), "error", err)
		return run
	}
	return withPodProblem(run, pods.Items)
}

// withPodProblem adds the problem of a pod of the newest revision, which may be the remedy for those of the others.
func withPodProblem(run instanceState, pods []unstructured.Unstructured) instanceState {
	const revision = appsv1.DefaultDeploymentUniqueLabelKey
	slices.SortStableFunc(pods, func(a, b unstructured.Unstructured) int {
		return b.GetCreationTimestamp().Compare(a.GetCreationTimestamp().Time)
	})
	for i := range pods {
		switch problem := workload.ProblemOf(&pods[i]); {
		case problem == nil, pods[i].GetLabels()[revision] != pods[0].GetLabels()[revision]:
		case problem.Failing:
			run.Lifecycle, run.Detail = degradedLifecycle(run), describeFailure(problem)
			return run
		case problem.Container == "":
			run.Detail = v1alpha1.Clean("an instance is not scheduled: " + problem.Detail)
		}
	}
	return run
}

// describeFailure has one text for all states between which a failing container alternates. It quotes no message that may have a secret.
func describeFailure(p *workload.PodProblem) string {
	switch {
	case p.CannotPull():
		return "an instance cannot pull its image: check the image's name and the access to its registry"
	case p.Reason == "CreateContainerConfigError": // The message names the Secret or the key that is missing.
		return v1alpha1.Clean("an instance cannot start: " + p.Detail)
	case p.ExitReason == workload.ReasonOutOfMemory:
		return "an instance crashes because it runs out of memory"
	case p.Reason == workload.ReasonExited, p.Reason == "CrashLoopBackOff":
		return fmt.Sprintf("an instance crashes with exit code %d: radial logs --previous shows its last output", p.ExitCode)
	}
	return v1alpha1.Clean(fmt.Sprintf("an instance cannot start (%s)", p.Reason))
}
