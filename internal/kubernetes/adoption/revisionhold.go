package adoption

import (
	"reflect"
	"strconv"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

// Where a pause is not enough, admission marks the pod template, and the policy held-revisions.radapp.io refuses to create
// a revision of it. The mark is independent of the pause, which may be Radial's or the user's, and a release removes it.

// revisionMark returns the value of the pod template's mark, or "".
func (w *Snapshot) revisionMark() string {
	if w.kind.row.Runs != workload.Continuously {
		return ""
	}
	return w.template.Annotations[radapp.AnnotationHeldRevision]
}

// holdsRevision reports whether admission marks the pod template of a write. old is nil for a create.
func holdsRevision(old, w *Snapshot) bool {
	switch {
	case isExempt(old, w):
		return false
	case old != nil && old.revisionMark() != "":
		return true
	case old == nil: // No update strategy stops the first pods.
		return w.kind == statefulSetKind || w.kind == daemonSetKind
	}
	// The strategy Recreate has no pause. Other updates must get their revision, because Kubernetes replaces no pod of a
	// StatefulSet or DaemonSet without it.
	return w.kind == statefulSetKind && w.cannotHold && w.pause == notPaused && !reflect.DeepEqual(old.template, w.template)
}

// holdRevisionOp returns the operation that marks the pod template. The generation makes the template differ from that of
// every existing revision, so that Kubernetes cannot return to one.
func holdRevisionOp(old, w *Snapshot) op {
	mark := "1"
	if old != nil {
		if mark = old.revisionMark(); mark == "" {
			mark = strconv.FormatInt(old.Generation+1, 10)
		}
	}
	annotations := map[string]string{radapp.AnnotationHeldRevision: mark}
	switch {
	case reflect.ValueOf(w.template.ObjectMeta).IsZero():
		return op{Op: "add", Path: w.kind.template.pointer("metadata"), Value: map[string]any{"annotations": annotations}}
	case len(w.template.Annotations) == 0:
		return op{Op: "add", Path: w.kind.template.pointer("metadata", "annotations"), Value: annotations}
	}
	return op{Op: "add", Path: w.revisionMarkPointer(), Value: mark}
}

func (w *Snapshot) revisionMarkPointer() string {
	return w.kind.template.pointer("metadata", "annotations", radapp.AnnotationHeldRevision)
}
