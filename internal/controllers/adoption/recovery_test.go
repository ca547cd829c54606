//go:build integration

package adoption

import (
	"net/http"
	"testing"
	"time"

	"github.com/radial-project/radial/api/radapp"
)

// wantNoRollout checks that the controller has written no pod template since the last reset of s.writes.
func (s *system) wantNoRollout(t *testing.T) {
	t.Helper()
	if writes := s.writes.matching(`"secretKeyRef"`); len(writes) > 0 {
		t.Errorf("the controller changed pod templates: %v", writes)
	}
}

// The test is not parallel, because the controllers of other tests would process its tombstone.
func TestDeletionIsDeferredWhileAnOperationHangs(t *testing.T) {
	s := prepare(t)
	s.deletionTimeout = time.Second
	s.startControllers(t)
	d := s.deployment(set(radapp.AnnotationEnabled, "true"))
	s.create(t, d)
	s.awaitReady(t, d)
	s.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			http.Error(w, `{"error":{"code":"Conflict","message":"an operation is running"}}`, http.StatusConflict)
		}
		return r.Method == http.MethodDelete
	})
	must(t, s.user.Delete(t.Context(), d))
	s.awaitGone(t, d, deploymentKind.newList())
	s.server.Intercept(nil)
	s.awaitDeferredDeletion(t, d.Name)
}
