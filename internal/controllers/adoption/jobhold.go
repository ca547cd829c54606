package adoption

import (
	"slices"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
)

// A Job is usually held by suspending it, which also stops its deadline. This file has the two exceptions.

// queueLabel names the queue with which Kueue decides when a Job runs. The queue owns spec.suspend, so admission never
// holds such a Job, and the controller never resumes it. Its containers cannot start before their Secret exists.
const queueLabel = "kueue.x-k8s.io/queue-name"

var (
	// fluxManagers are the field managers of Flux, which takes a suspended Job for done. A Job that they create is held
	// by a parallelism of zero, and its held annotation records the user's parallelism.
	fluxManagers    = []string{"kustomize-controller", "helm-controller"}
	parallelismPath = fieldPath{"spec", "parallelism"}
)

// observeJobHold corrects the pause of a Job's snapshot, which so far reflects only spec.suspend.
func (w *Snapshot) observeJobHold() {
	_, saved := w.savedParallelism()
	if w.zeroParallelism = saved && w.parallelism() == 0; w.zeroParallelism {
		w.pause = pausedByHold
		return
	}
	// A queue's webhook may add its label after admission has suspended the Job, and then the suspension passes to the queue.
	if w.cannotHold = w.Labels[queueLabel] != ""; w.pause == pausedByHold && (w.cannotHold || saved) {
		w.pause = pausedByUser
	}
}

// parallelism returns the parallelism of a Job, and zero for the other kinds.
func (w *Snapshot) parallelism() int32 {
	if job, ok := w.object.(*batchv1.Job); ok {
		return ptr.Deref(job.Spec.Parallelism, 1)
	}
	return 0
}

// savedParallelism returns the parallelism that the held annotation of a Job records, if it does.
func (w *Snapshot) savedParallelism() (uint64, bool) {
	n, err := strconv.ParseUint(w.Annotations[radapp.AnnotationHeld], 10, 31)
	return n, err == nil && w.kind == jobKind
}

// holdsByParallelism reports whether a write that is held gets a parallelism of zero. old is nil for a create.
func holdsByParallelism(old, w *Snapshot) bool {
	if old != nil {
		return old.zeroParallelism || w.zeroParallelism
	}
	return w.zeroParallelism || w.pause == notPaused && w.parallelism() > 0 &&
		slices.ContainsFunc(w.ManagedFields, func(m metav1.ManagedFieldsEntry) bool { return slices.Contains(fluxManagers, m.Manager) })
}

// pauseField returns the field that the workload's present or last hold has changed.
func (w *Snapshot) pauseField() fieldPath {
	if _, saved := w.savedParallelism(); saved {
		return parallelismPath
	} else if w.savesRecreate() {
		return strategyTypePath
	}
	return w.kind.pause
}
