//go:build integration && slow

package adoption

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/radapp"
)

// stateAfter returns the state of an object after a verdict is applied.
func stateAfter(v Verdict, object *appsv1.Deployment) (paused, marked bool) {
	_, marked = object.Annotations[radapp.AnnotationHeld]
	switch v {
	case Hold:
		return true, true
	case Unmark:
		return object.Spec.Paused, false
	}
	return object.Spec.Paused, marked
}
