//go:build integration && slow

package operator

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// Responses can arrive in any order, be retracted, and exceed size limits.
func TestServiceToleratesIrregularResponses(t *testing.T) {
	s := newFixture(t, nil)
	s.startOperator()
	s.applyService("reports", withStorage)
	s.waitRequest("reports-identity")
	s.waitRequest("reports-bucket")
	s.respond("reports-bucket", func(st *v1alpha1.CloudResourceStatus) {
		st.Outputs = map[string]string{"bucket": "acme-reports", "endpoint": "https://s3.example", "region": "r1"}
	})
	// The credential is not requested until the identity is ready. That is not a failure.
	st := s.waitService("reports", "with a bucket", func(st v1alpha1.AnkkaServiceStatus) bool { return st.ObjectStorage.Bucket != "" }).Status
	if st.Lifecycle != v1alpha1.LifecycleUpdateInProgress || st.ObjectStorage.Phase != v1alpha1.PhaseWaiting {
		t.Errorf("without an identity the service is %s (%s), want UpdateInProgress", st.Lifecycle, st.Detail)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, "reports-storage-credential")

	s.respondAll("reports", 1)
	s.waitReady("reports")
	// The ServiceAccount stays bound while the identity is pending again.
	s.respond("reports-identity", func(st *v1alpha1.CloudResourceStatus) {
		st.Phase, st.Detail = v1alpha1.PhaseWaiting, "looking at it again"
	})
	s.waitService("reports", "waiting again", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Detail == "object storage: looking at it again"
	})
	// Wait for a later reconcile to be sure that the previous one has finished.
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) { withStorage(spec); spec.Generation = 2 })
	s.waitService("reports", "seen", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Generation == 2 })
	if got := get(s, "reports", &corev1.ServiceAccount{}).Annotations["bind.example/to"]; got != "reports=yes" {
		t.Errorf("binding = %q while the identity is pending, want reports=yes", got)
	}
	// An oversized detail is truncated to fit into an event.
	s.respond("reports-identity", func(st *v1alpha1.CloudResourceStatus) {
		st.Phase, st.Detail = v1alpha1.PhaseFailed, "no: "+strings.Repeat("hostile ", 1<<14)
	})
	waitFor(s, &eventsv1.EventList{}, s.waitEvent("Failed"), "recorded", func(e *eventsv1.Event) bool {
		return strings.HasPrefix(e.Note, "object storage: no: hostile") && len(e.Note) <= 1024
	})
	// Instances never receive a credential from a Secret other than the requested one.
	before := get(s, "reports", &appsv1.Deployment{})
	s.respondAll("reports", 1)
	s.respond("reports-storage-credential", func(st *v1alpha1.CloudResourceStatus) {
		st.CredentialGeneration, st.Outputs = 2, map[string]string{"secretName": "the-database"}
	})
	s.waitService("reports", "Failed", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed && strings.Contains(st.Detail, "a Secret other than reports-cloud-storage")
	})
	if after := get(s, "reports", &appsv1.Deployment{}); after.Generation != before.Generation {
		t.Error("the Deployment changed after a response that names the wrong Secret")
	}
}
