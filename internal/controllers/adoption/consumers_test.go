package adoption

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
)

func TestRolledOutRequiresUpdatedAndAvailablePods(t *testing.T) {
	for _, n := range [][2]int32{{0, 1}, {1, 0}, {1, 1}} {
		updated, available := n[0], n[1]
		for _, o := range []kube.Object{
			&appsv1.Deployment{Status: appsv1.DeploymentStatus{
				ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: updated, AvailableReplicas: available,
			}},
			&appsv1.StatefulSet{Status: appsv1.StatefulSetStatus{
				ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: updated, AvailableReplicas: available,
			}},
			&appsv1.DaemonSet{Status: appsv1.DaemonSetStatus{
				ObservedGeneration: 1, DesiredNumberScheduled: 1, UpdatedNumberScheduled: updated, NumberAvailable: available,
			}},
		} {
			if got := observe(o).rolledOut(); got != (updated+available == 2) {
				t.Errorf("%T with %d updated and %d available pods: rolled out = %v", o, updated, available, got)
			}
		}
	}
	for _, o := range []kube.Object{&batchv1.Job{}, &batchv1.CronJob{Status: batchv1.CronJobStatus{Active: []corev1.ObjectReference{{}}}}} {
		if observe(o).rolledOut() {
			t.Errorf("a running %T counts as rolled out", o)
		}
	}
}
