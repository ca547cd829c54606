//go:build integration && slow

package adoption

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// When two Deployments map to the same id, the second reports the owner and changes nothing until the first is
// deleted.
func TestSecondDeploymentWaitsForConflictingID(t *testing.T) {
	t.Parallel()
	s := start(t)
	other := s.Namespace(t, "second")
	first := s.deployment(set(radapp.AnnotationEnabled, "true"), set(radapp.AnnotationApplication, "shared-"+s.ns))
	s.create(t, first)
	s.awaitReady(t, first)

	second := startInNamespace(t, s, other)
	d := inNamespace(other, deployment(set(radapp.AnnotationEnabled, "true"), set(radapp.AnnotationApplication, "shared-"+s.ns), image("2")))
	second.create(t, d)
	d = second.awaitReason(t, d, radapp.ReasonNameConflict)
	if c := parseStatus(d).ready(); !strings.Contains(c.Message, s.ns+"/web") {
		t.Errorf("message = %q, want it to name the owner", c.Message)
	}
	id := containerID(core.GroupID(core.ImplicitGroup("local", "default", "shared-"+s.ns)), "web")
	if r, _, err := s.api.Get(t.Context(), id, containerVersion); err != nil || r.Owner.Namespace != s.ns {
		t.Errorf("%v: the container belongs to %+v, want namespace %s", err, r.Owner, s.ns)
	}

	// Deleting the second Deployment does not delete the first one's resource.
	if err := s.user.Delete(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	s.awaitGone(t, d, &appsv1.DeploymentList{})
	if r, _, err := s.api.Get(t.Context(), id, containerVersion); err != nil || r.Owner.UID != string(first.UID) {
		t.Errorf("Get after deleting the second Deployment = %v, %+v; want the first one's resource", err, r)
	}

	d = inNamespace(other, deployment(set(radapp.AnnotationEnabled, "true"), set(radapp.AnnotationApplication, "shared-"+s.ns), image("2")))
	second.create(t, d)
	second.awaitReason(t, d, radapp.ReasonNameConflict)
	if err := s.user.Delete(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	second.awaitReady(t, d)
	if r, _, err := s.api.Get(t.Context(), id, containerVersion); err != nil || r.Owner.Namespace != other {
		t.Errorf("%v: after the first Deployment was deleted the owner is %+v, want namespace %s", err, r.Owner, other)
	}
}

// startInNamespace runs a second controller for another namespace on the same control plane.
func startInNamespace(t *testing.T, s *system, ns string) *system {
	t.Helper()
	n := &system{testCluster: s.testCluster, ns: ns, server: s.server, api: s.api, recipes: s.recipes, now: s.now}
	n.startControllers(t)
	return n
}

func TestDeletionSucceedsWithLostOrCorruptStatus(t *testing.T) {
	for name, damage := range map[string]change{
		"status lost":    unset(radapp.AnnotationStatus),
		"status corrupt": set(radapp.AnnotationStatus, "{"),
		"status of another object": set(radapp.AnnotationStatus,
			`{"container":"/planes/radius/local/resourceGroups/other/providers/Applications.Core/containers/web",`+
				`"operation":{"resumeToken":"{}","operationKind":"PUT"}}`),
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			d := s.deployment(set(radapp.AnnotationEnabled, "true"))
			s.create(t, d)
			d = s.awaitReady(t, d)
			s.stop()
			s.update(t, d, damage)
			s.startControllers(t)
			if err := s.user.Delete(t.Context(), d); err != nil {
				t.Fatal(err)
			}
			s.awaitGone(t, d, &appsv1.DeploymentList{})
			s.awaitNoResource(t, containerID(s.group(), "web"), containerVersion)
		})
	}
	t.Run("response to the first PUT lost", func(t *testing.T) {
		s := start(t)
		s.server.DropResponses(func(r *http.Request) bool {
			return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/containers/web")
		})
		d := s.deployment(set(radapp.AnnotationEnabled, "true"))
		s.create(t, d)
		s.awaitDeployment(t, d, "finalizer", func(d *appsv1.Deployment) bool { return slices.Contains(d.Finalizers, Finalizer) })
		if err := s.user.Delete(t.Context(), d); err != nil {
			t.Fatal(err)
		}
		s.awaitGone(t, d, &appsv1.DeploymentList{})
		s.awaitNoResource(t, containerID(s.group(), "web"), containerVersion)
	})
}

// The deletion waits a limited time for the server. The container resource is deleted when the server is back,
// even if the controller has restarted. The test is not parallel, because the controllers of other tests would
// process its tombstone.
func TestDeletionIsDeferredWhileServerIsDown(t *testing.T) {
	s := start(t)
	d := s.deployment(set(radapp.AnnotationEnabled, "true"))
	s.create(t, d)
	d = s.awaitReady(t, d)
	s.server.Stop()
	s.deletePastTimeout(t, d)
	if tombstones := s.tombstones(t); len(tombstones) != 1 || tombstones[0].Data[keyObject] != s.ns+"/web" {
		t.Fatalf("tombstones %v, want one of %s/web", tombstones, s.ns)
	}
	s.startControllers(t) // A restarted controller picks up the tombstone.
	s.server.Start()
	s.awaitDeferredDeletion(t, "web")
}

// The test is not parallel, because the controllers of other tests would process its tombstone.
func TestDeletionIsDeferredWhileServerRejectsIt(t *testing.T) {
	s := start(t)
	d := s.deployment(set(radapp.AnnotationEnabled, "true"))
	s.create(t, d)
	d = s.awaitReady(t, d)
	s.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodDelete {
			return false
		}
		w.WriteHeader(http.StatusForbidden)
		return true
	})
	s.deletePastTimeout(t, d)
	s.server.Intercept(nil)
	s.awaitDeferredDeletion(t, "web")
}

// The status stores the resume token of an operation that runs for more than a second.
func TestRestartResumesOperationWithoutSecondPut(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path, "/operationStatuses/") {
			return false
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"id":"x","name":"x","status":"Updating","startTime":"2026-01-01T00:00:00Z"}`))
		return true
	})
	d := s.deployment(set(radapp.AnnotationEnabled, "true"))
	s.create(t, d)
	d = s.awaitReason(t, d, radapp.ReasonUpdating)
	op := parseStatus(d).Operation
	if op == nil || op.OperationKind != "PUT" || op.ResumeToken == "" || parseStatus(d).Phrase != radapp.PhraseUpdating {
		t.Fatalf("status = %s, want Updating with a PUT and its resume token", d.Annotations[radapp.AnnotationStatus])
	}
	s.stop()
	s.server.Intercept(nil)
	s.startControllers(t)
	d = s.awaitReady(t, d)
	if parseStatus(d).Operation != nil {
		t.Errorf("the finished operation is still in the status: %s", d.Annotations[radapp.AnnotationStatus])
	}
	if n := s.server.Requests(http.MethodPut, "/containers/web"); n != 1 {
		t.Errorf("%d PUTs of the container, want 1", n)
	}
}

// deletePastTimeout deletes a Deployment whose container resource cannot be deleted. It checks that the Deployment
// stays within the controller's deletion timeout, and waits until it is gone after that.
func (s *system) deletePastTimeout(t *testing.T, d *appsv1.Deployment) {
	t.Helper()
	s.stop()
	must(t, s.user.Delete(t.Context(), d))
	s.deletionTimeout = time.Hour
	delay := s.reconcile(t, d)
	if err := s.user.Get(t.Context(), kube.ObjectKeyFromObject(d), d); err != nil || delay == 0 || len(s.tombstones(t)) > 0 {
		t.Fatalf("within the timeout: got %v, a retry after %s and tombstones %v; want only a retry", err, delay, s.tombstones(t))
	}
	s.deletionTimeout = time.Nanosecond
	s.startControllers(t)
	s.awaitGone(t, d, &appsv1.DeploymentList{})
}
