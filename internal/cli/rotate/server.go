package rotate

import (
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// jobSeconds limits a Job, and the time for which that of an interrupted command remains.
const jobSeconds = 60 * 60

var activities = map[Step]string{
	Prepare: "preparing the server of ", Apply: "changing the password of ", Retire: "ending the old password of ",
}

// startJob creates the Job of a step, or returns the one that exists. It returns nil if the recipe declares no pod.
func (r *Rotation) startJob(ctx context.Context, step Step) (*batchv1.Job, error) {
	if r.Pod == nil {
		return nil, nil
	}
	job := &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{
			Name: fmt.Sprintf("radial-rotate-%s-%s", r.token(), step), Labels: map[string]string{"app.kubernetes.io/managed-by": "radial"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Secret", Name: r.state.Name, UID: r.state.UID}},
		},
		Spec: batchv1.JobSpec{
			Template: r.PodFor(step, r.Changed() || step == Apply), BackoffLimit: new(int32(0)),
			ActiveDeadlineSeconds: new(int64(jobSeconds)), TTLSecondsAfterFinished: new(int32(jobSeconds)),
		},
	}
	job.Spec.Template.Labels = map[string]string{"app.kubernetes.io/name": "radial-rotate"}
	job.Spec.Template = r.placement.Apply(job.Spec.Template)

	jobs := r.typed.BatchV1().Jobs(r.state.Namespace)
	started, err := jobs.Create(ctx, job, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		started, err = jobs.Get(ctx, job.Name, metav1.GetOptions{})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot start %s%s: %w", activities[step], r.id.Name(), err)
	}
	return started, nil
}

// run waits until the Job of a step has succeeded.
func (r *Rotation) run(ctx context.Context, step Step) error {
	job, err := r.startJob(ctx, step)
	if job == nil {
		return err
	}
	_, err = r.jobs.Follow(ctx, job, activities[step]+r.id.Name())
	return r.redact(err, "")
}

// restartServers replaces the pods that the declaration selects, one at a time.
func (r *Rotation) restartServers(ctx context.Context) error {
	if r.Restart == "" {
		return nil
	}
	pods, selected := r.typed.CoreV1().Pods(r.state.Namespace), metav1.ListOptions{LabelSelector: r.Restart}
	before, err := pods.List(ctx, selected)
	if err != nil {
		return err
	}

	for _, pod := range before.Items {
		if metav1.GetControllerOf(&pod) == nil {
			return fmt.Errorf("cannot restart pod %s, which nothing would create again", pod.Name)
		}
		if err := pods.Delete(ctx, pod.Name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			return err
		}

		r.cp.Term.ReportWaiting("pod " + pod.Name + " restarts with the new password")
		err := r.until(ctx, []string{pod.Namespace}, func() (bool, error) {
			now, err := pods.List(ctx, selected)
			return err == nil && len(slices.DeleteFunc(now.Items, isUnavailable)) >= len(before.Items), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func isUnavailable(pod corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || !slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
