package workload

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// ScaledJob is the kind of KEDA that starts Jobs for the messages of a queue. It copies its own annotations to each.
var ScaledJob = schema.GroupKind{Group: "keda.sh", Kind: "ScaledJob"}

// Scheduler returns the CronJob or the ScaledJob of which a Job is one run among many, or nil. Such an object starts further runs
// however one ends, and keeps finished ones as its history.
func Scheduler(job metav1.Object) *metav1.OwnerReference {
	owner := metav1.GetControllerOfNoCopy(job)
	if owner == nil {
		return nil
	}
	if kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind(); kind != ScaledJob &&
		kind != CronJob.GroupVersionKind().GroupKind() {
		return nil
	}
	return owner
}
