package adoption

import (
	"math"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

// workloadKind has the rules with which the controller pauses a kind of workload.
type workloadKind struct {
	schema.GroupVersionKind
	row    *workload.Kind
	object client.Object
	list   client.ObjectList
	// template leads to the pod template, and pause to the field that holds a rollout when it is set to held.
	template, pause fieldPath
	held            any
	// userPause explains a pause that a user set.
	userPause string
}

// heldPartition is above every ordinal, however far a held StatefulSet is scaled.
const heldPartition = math.MaxInt32

const onDeleteMessage = "the update strategy does not replace running pods; delete them to roll it out"

var (
	rollingUpdatePath = fieldPath{"spec", "updateStrategy", "rollingUpdate"}

	deploymentKind = newKind(workload.Deployment, workloadKind{
		object: &appsv1.Deployment{}, list: &appsv1.DeploymentList{}, held: true,
		userPause: "a user paused the Deployment; run `kubectl rollout resume` to roll it out",
	})
	statefulSetKind = newKind(workload.StatefulSet, workloadKind{
		object: &appsv1.StatefulSet{}, list: &appsv1.StatefulSetList{}, held: heldPartition, userPause: onDeleteMessage,
	})
	daemonSetKind = newKind(workload.DaemonSet, workloadKind{
		object: &appsv1.DaemonSet{}, list: &appsv1.DaemonSetList{}, held: appsv1.OnDeleteDaemonSetStrategyType, userPause: onDeleteMessage,
	})
	jobKind = newKind(workload.Job, workloadKind{
		object: &batchv1.Job{}, list: &batchv1.JobList{}, held: true,
		userPause: "the Job is suspended; wait for its queue, or set spec.suspend to false if it has none",
	})
	cronJobKind = newKind(workload.CronJob, workloadKind{
		object: &batchv1.CronJob{}, list: &batchv1.CronJobList{}, held: true,
		userPause: "a user suspended the CronJob; set spec.suspend to false to schedule it",
	})

	// kinds has the rules of each of [workload.Kinds].
	kinds = []*workloadKind{deploymentKind, statefulSetKind, daemonSetKind, jobKind, cronJobKind}
)

// newKind completes the rules of a kind with its row in the table of kinds.
func newKind(row *workload.Kind, k workloadKind) *workloadKind {
	k.GroupVersionKind, k.row, k.template, k.pause = row.GroupVersionKind(), row, row.Template, row.Pause
	return &k
}

func (k *workloadKind) newObject() client.Object { return k.object.DeepCopyObject().(client.Object) }
func (k *workloadKind) newList() client.ObjectList {
	return k.list.DeepCopyObject().(client.ObjectList)
}

// kindNamed returns the kind with the given name, or nil.
func kindNamed(name string) *workloadKind {
	if i := slices.IndexFunc(kinds, func(k *workloadKind) bool { return k.Kind == name }); i >= 0 {
		return kinds[i]
	}
	return nil
}

// partsOf returns the kind, the metadata and the pod template of a workload.
func partsOf(o client.Object) (*workloadKind, *metav1.ObjectMeta, *corev1.PodTemplateSpec) {
	switch o := o.(type) {
	case *appsv1.StatefulSet:
		return statefulSetKind, &o.ObjectMeta, &o.Spec.Template
	case *appsv1.DaemonSet:
		return daemonSetKind, &o.ObjectMeta, &o.Spec.Template
	case *batchv1.Job:
		return jobKind, &o.ObjectMeta, &o.Spec.Template
	case *batchv1.CronJob:
		return cronJobKind, &o.ObjectMeta, &o.Spec.JobTemplate.Spec.Template
	}
	d := o.(*appsv1.Deployment)
	return deploymentKind, &d.ObjectMeta, &d.Spec.Template
}

// observe takes a snapshot of a workload.
func observe(o client.Object) (w *Snapshot) {
	switch o := o.(type) {
	case *appsv1.Deployment:
		w = newSnapshot(o, o.Spec.Paused)
		w.revisionsComplete = o.Spec.Paused || w.held() || o.Status.ObservedGeneration == o.Generation
	case *appsv1.StatefulSet:
		rolling := o.Spec.UpdateStrategy.RollingUpdate
		w = newSnapshot(o, hasHeldPartition(rolling))
		w.rollingUpdate, w.revisionsComplete = rolling, o.Status.ObservedGeneration == o.Generation
		switch o.Spec.UpdateStrategy.Type {
		case "", appsv1.RollingUpdateStatefulSetStrategyType:
		case appsv1.OnDeleteStatefulSetStrategyType:
			w.pause, w.cannotHold = pausedByUser, true
		default:
			w.pause, w.cannotHold = notPaused, true
		}
	case *appsv1.DaemonSet:
		w = newSnapshot(o, o.Spec.UpdateStrategy.Type == appsv1.OnDeleteDaemonSetStrategyType)
		w.revisionsComplete = o.Status.ObservedGeneration == o.Generation
	case *batchv1.CronJob:
		w = newSnapshot(o, ptr.Deref(o.Spec.Suspend, false))
		w.revisionsComplete = true // retireSecrets waits for late Jobs instead.
	case *batchv1.Job:
		w = newSnapshot(o, ptr.Deref(o.Spec.Suspend, false))
		w.dataHash, w.injected, w.secrets = "", nil, nil // Injected variables in a Job belong to its CronJob.
		w.finished = jobFinished(o)
		w.observeJobHold()
	}
	return w
}

// CacheOptions returns the cache settings for workloads, of which a cluster may have thousands, and for Recipes.
func CacheOptions() map[client.Object]cache.ByObject {
	options := map[client.Object]cache.ByObject{&radapp.Recipe{}: {}}
	for _, k := range kinds {
		options[k.newObject()] = cache.ByObject{Transform: trim}
	}
	return options
}

// trim drops managedFields, and reduces workloads that Radial does not manage to their basic metadata.
func trim(cached any) (any, error) {
	o, ok := cached.(client.Object)
	if !ok {
		return cached, nil // It is a cache.DeletedFinalStateUnknown.
	}
	o.SetManagedFields(nil)
	if isRelevant(o) {
		return o, nil
	}
	kind, metadata, _ := partsOf(o)
	trimmed := kind.newObject()
	_, basic, _ := partsOf(trimmed)
	*basic = *metadata
	basic.Labels, basic.Annotations, basic.OwnerReferences = nil, nil, nil
	return trimmed, nil
}
