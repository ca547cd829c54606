package adoption

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
)

// markPointer is the JSON pointer of the held annotation.
var markPointer = metadataPath.pointer("annotations", radapp.AnnotationHeld)

// conflictBackoff outlasts the burst of status updates with which Kubernetes responds to a release.
var conflictBackoff = wait.Backoff{Steps: 12, Duration: 2 * time.Millisecond, Factor: 1.5, Jitter: 0.5}

func hasHeldPartition(r *appsv1.RollingUpdateStatefulSetStrategy) bool {
	return r != nil && ptr.Deref(r.Partition, 0) == heldPartition
}

// holdOps returns the operations that pause a workload. The held annotation records the user's
// partition or parallelism. old is the version before the write, or nil.
func holdOps(old, w *Snapshot) []op {
	mark, pause := "true", op{Op: "add", Path: w.kind.pause.pointer(), Value: w.kind.held}
	byParallelism := holdsByParallelism(old, w)
	if byParallelism {
		pause.Path, pause.Value = parallelismPath.pointer(), 0
	}
	switch {
	case byParallelism && w.parallelism() > 0:
		mark = strconv.Itoa(int(w.parallelism()))
	case byParallelism && old != nil && old.zeroParallelism:
		mark = old.Annotations[radapp.AnnotationHeld]
	case byParallelism:
		mark = w.Annotations[radapp.AnnotationHeld]
	case w.kind != statefulSetKind:
	case w.rollingUpdate == nil:
		pause.Path, pause.Value = rollingUpdatePath.pointer(), map[string]any{"partition": heldPartition}
	case w.pause == notPaused:
		mark = strconv.Itoa(int(ptr.Deref(w.rollingUpdate.Partition, 0)))
	case old != nil && old.marked:
		mark = old.Annotations[radapp.AnnotationHeld]
	default:
		mark = w.Annotations[radapp.AnnotationHeld]
	}
	return []op{markOp(w, mark), pause}
}

// markOp returns the operation that sets the held annotation.
func markOp(w *Snapshot, mark string) op {
	if len(w.Annotations) == 0 {
		return op{Op: "add", Path: metadataPath.pointer("annotations"), Value: map[string]string{radapp.AnnotationHeld: mark}}
	}
	return op{Op: "add", Path: markPointer, Value: mark}
}

// releaseOps returns the operations that end a hold, apart from removing the held annotation.
func releaseOps(w *Snapshot) (ops []op) {
	if w.pause == pausedByHold {
		ops = append(ops, resumeOp(w))
	}
	return append(ops, releaseRevisionOps(w)...)
}

// releasesInOnePatch reports whether a release changes no field that has a default; see [pass.patchPause].
func (w *Snapshot) releasesInOnePatch() bool { return w.kind == deploymentKind && !w.savesRecreate() }

// resumeOp returns the operation that gives the pause field of a held workload the value that its user wrote.
func resumeOp(w *Snapshot) op {
	if parallelism, saved := w.savedParallelism(); saved {
		return op{Op: "add", Path: parallelismPath.pointer(), Value: parallelism}
	}
	if w.kind == statefulSetKind {
		if partition, err := strconv.ParseUint(w.Annotations[radapp.AnnotationHeld], 10, 31); err == nil {
			return op{Op: "add", Path: w.kind.pause.pointer(), Value: partition}
		}
		if limit := w.rollingUpdate.MaxUnavailable; limit == nil || limit.String() == "1" { // The hold added the whole object.
			return op{Op: "remove", Path: rollingUpdatePath.pointer()}
		}
	}
	return op{Op: "remove", Path: w.kind.pause.pointer()} // The default of each field lets the workload run.
}

// patchPause sends operations that may change the pause field. The current snapshot must have its managedFields.
//
// Except for spec.paused the field has a default, so even removing it makes the controller its only manager, and a
// server-side apply of another value would conflict. A second write therefore returns it to its previous managers.
// That write also removes the held annotation of a released workload, so that a restart in between is noticed.
func (p *pass) patchPause(ctx context.Context, ops ...op) error {
	before := p.current
	if err := p.jsonPatch(ctx, ops); err != nil || before.releasesInOnePatch() {
		return err
	}
	written, stale := p.current, false
	err := retry.RetryOnConflict(conflictBackoff, func() error {
		if stale {
			if err := p.read(ctx); err != nil {
				return err
			}
		}
		stale = true
		ops, err := returnPauseField(p.current, before)
		if err != nil {
			return err
		}
		if p.current.marked && p.current.pause == notPaused {
			ops = append(ops, op{Op: "remove", Path: markPointer})
		}
		return p.jsonPatch(ctx, ops)
	})
	if err == nil && (p.current.UID != written.UID || p.current.observedHash != written.observedHash) {
		return errStale
	}
	return err
}

// returnPauseField returns the operations that move the pause field from the controller to the managers that
// had applied it before.
func returnPauseField(w, before *Snapshot) ([]op, error) {
	path, entries, owned := before.pauseField().managed(), slices.Clone(w.ManagedFields), false
	appliers := before.appliers(path)
	for i, m := range entries {
		fields := managedFields(m)
		switch {
		case m.Manager == FieldManager && fields.Has(path):
			fields, owned = fields.Difference(fieldpath.NewSet(path)), true
		case m.Operation == metav1.ManagedFieldsOperationApply && m.Subresource == "" && slices.Contains(appliers, m.Manager):
			fields.Insert(path)
		default:
			continue
		}
		raw, err := fields.ToJSON()
		if err != nil {
			return nil, err
		}
		entries[i].FieldsV1 = metav1.NewFieldsV1(string(raw))
	}
	if !owned {
		return nil, nil
	}
	return []op{{Op: "replace", Path: metadataPath.pointer("managedFields"), Value: entries}}, nil
}

// ErrStillHeld means that admission undid a release, because the caller is not the controller.
var ErrStillHeld = errors.New("admission held it again; remove Radial's admission policies or webhook, and run the command again")

// Release ends the hold of a workload without waiting for its connection data, for uninstalling. A user's pause stays.
func Release(ctx context.Context, c client.Client, kind string, key client.ObjectKey) error {
	p := &pass{r: &Reconciler{Client: c, Reader: c, kind: kindNamed(kind)}, key: key, session: &session{}}
	if p.r.kind == nil {
		return fmt.Errorf("%s is not a kind of workload", kind)
	}
	return retry.RetryOnConflict(conflictBackoff, func() error {
		if err := p.read(ctx); err != nil || !p.current.held() {
			return err
		}
		err := p.endHold(ctx)
		if err == nil && p.current.held() {
			return ErrStillHeld
		}
		return err
	})
}

// endHold ends a hold, whatever the pod template has. The current snapshot must have its managedFields.
func (p *pass) endHold(ctx context.Context) error {
	ops := releaseOps(p.current)
	if p.current.marked {
		ops = append(ops, op{Op: "remove", Path: markPointer})
	}
	return p.patchPause(ctx, ops...)
}
