//go:build integration

package adoption

import (
	"errors"
	"log/slog"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

func TestWritesTolerateStatusUpdatesButNotEdits(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	d := s.deployment(set(radapp.AnnotationHeld, "true")) // Without a connection, admission lets any client release it.
	d.Spec.Paused = true
	s.create(t, d)
	r := &Reconciler{Client: s.user, Reader: s.user, kind: deploymentKind}
	from := func(d *appsv1.Deployment) *pass {
		return &pass{r: r, key: kube.ObjectKeyFromObject(d), session: &session{}, current: observe(d)}
	}
	patch := func(body string) kube.Patch { return kube.RawPatch(types.StrategicMergePatchType, []byte(body)) }
	unmark := map[string]any{radapp.AnnotationHeld: nil}

	edited := d.DeepCopy()
	must(t, s.user.Patch(t.Context(), edited, patch(`{"metadata":{"finalizers":["example.com/other"]},
		"spec":{"template":{"metadata":{"labels":{"edited":"true"}}}}}`)))
	if err := from(d).releaseDeployment(t.Context(), unmark); !errors.Is(err, errStale) {
		t.Fatalf("releasing an edited Deployment: got %v, want errStale", err)
	}
	if err := from(d).patchFinalizer(t.Context()); !errors.Is(err, errStale) {
		t.Fatalf("adding the finalizer to an edited Deployment: got %v, want errStale", err)
	}

	must(t, s.user.Status().Patch(t.Context(), edited.DeepCopy(), patch(`{"status":{"collisionCount":1}}`)))
	must(t, from(edited).patchFinalizer(t.Context()))
	p := from(edited)
	must(t, p.releaseDeployment(t.Context(), unmark))
	if w := p.current; w.pause != notPaused || w.marked || len(w.Finalizers) != 2 || !slices.Contains(w.Finalizers, Finalizer) {
		t.Errorf("want a released Deployment with both finalizers: %s", marshal(w.object))
	}
	must(t, s.user.Patch(t.Context(), edited, patch(`{"metadata":{"finalizers":null}}`)))
}

// The garbage collector orphans only the dependents that it knows at that moment, and a late pass may own the Secret again.
func TestDeletionThatOrphansGivesUpTheSecret(t *testing.T) {
	t.Parallel()
	s := prepare(t)
	d := s.deployment()
	s.create(t, d)
	d.Finalizers = []string{metav1.FinalizerOrphanDependents}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "connections"}}
	p := &pass{
		r:   &Reconciler{Client: s.user, Reader: s.user, Log: slog.New(slog.DiscardHandler), kind: deploymentKind},
		key: kube.ObjectKeyFromObject(d), session: &session{}, current: observe(d), stopReason: stopDeleted,
	}
	p.current.secrets = []string{secret.Name}
	must(t, p.ensureSecret(t.Context(), secret))
	must(t, p.shareSecrets(t.Context()))
	if owners := s.secret(t, secret.Name).OwnerReferences; len(owners) > 0 {
		t.Errorf("the Secret has the owners %v, want none", owners)
	}
}
