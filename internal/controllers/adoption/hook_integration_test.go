//go:build integration

package adoption

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// The test is not parallel, because the controllers of other tests would take its tombstones for their own.
func TestHookJobDisappearsAtOnceAndLeavesNoResource(t *testing.T) {
	s := start(t)
	s.create(t, s.recipe("db"))
	for _, controllerRuns := range []bool{true, false} {
		job := jobKind.parse(t, s.ns, "", plainPod)
		job.GetAnnotations()[annotationHelmHook] = "pre-upgrade"
		job.SetFinalizers([]string{Finalizer}) // An earlier release has added it.
		s.create(t, job)
		s.wantConnected(t, s.awaitWorkload(t, job, radapp.ReasonReady))
		s.container(t, "job")
		if !controllerRuns {
			s.stop()
		}
		must(t, s.user.Delete(t.Context(), job, kube.PropagationPolicy(metav1.DeletePropagationBackground)))
		if err := s.user.Get(t.Context(), kube.ObjectKeyFromObject(job), job); !apierrors.IsNotFound(err) {
			t.Fatalf("got %v after the deletion, want the Job to be gone before Helm creates the next", err)
		}
		if !controllerRuns {
			s.startControllers(t)
		}
		s.awaitDeferredDeletion(t, "job")
	}
}
