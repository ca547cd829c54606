//go:build integration

package adoption

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestOnlyChangedValuesTriggerRollout(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe, d := s.recipe("db"), s.deployment(connect("redis", "db"))
	s.create(t, recipe, d)
	s.awaitReady(t, d)
	d = s.awaitRolledOut(t, d)
	count := s.countReplicaSets(t)
	old := secretsOf("web", &d.Spec.Template)[0]

	s.rotate(t, recipe, "second")
	d = s.awaitDeployment(t, d, "rotated", func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && len(secretsOf("web", &d.Spec.Template)) == 1 && secretsOf("web", &d.Spec.Template)[0] != old
	})
	s.awaitReady(t, d)
	d = s.awaitRolledOut(t, d)
	if diff := cmp.Diff(wantEnv("second"), s.env(t, d.Spec.Template.Spec.Containers[0])); diff != "" {
		t.Errorf("variables (-want +got)\n%s", diff)
	}
	if n := count(); n != 2 {
		t.Errorf("%d ReplicaSets were created, want 2", n)
	}
	var secret corev1.Secret
	if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: old}, &secret); err != nil {
		t.Fatalf("cannot read the Secret of the old revision: %v", err)
	}
	if o := secret.OwnerReferences; len(o) != 1 || o[0].Kind != "ReplicaSet" {
		t.Errorf("the old Secret's owners are %v, want the ReplicaSet that refers to it", o)
	}

	// The recipe runs again and returns the same values.
	runs := s.server.Recipes.Runs(s.group().Resource("Applications.Datastores/redisCaches", "db").String())
	err := s.user.Patch(t.Context(), recipe, kube.RawPatch(types.MergePatchType, []byte(`{"spec":{"parameters":{"size":"another"}}}`)))
	if err != nil {
		t.Fatal(err)
	}
	s.awaitRecipe(t, recipe)
	if later := s.server.Recipes.Runs(s.group().Resource("Applications.Datastores/redisCaches", "db").String()); later != runs+1 {
		t.Fatalf("the recipe ran %d times, want once more than %d", later, runs)
	}
	after := s.awaitReady(t, d)
	if after.Annotations[radapp.AnnotationStatus] != d.Annotations[radapp.AnnotationStatus] &&
		after.Spec.Template.Annotations[connection.HashAnnotation] != d.Spec.Template.Annotations[connection.HashAnnotation] {
		t.Error("unchanged values changed the template")
	}
	if n := count(); n != 2 {
		t.Errorf("%d ReplicaSets were created after a run with unchanged values, want 2", n)
	}
}

func TestDeletionRemovesContainerAndSecret(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment(connect("redis", "db"))
	recipe := s.recipe("db")
	s.create(t, recipe, d)
	d = s.awaitReady(t, d)
	secret := &corev1.Secret{}
	secret.Namespace, secret.Name = s.ns, secretsOf("web", &d.Spec.Template)[0]
	for _, o := range []kube.Object{d, recipe} { // helm uninstall deletes both at once.
		if err := s.user.Delete(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	s.awaitGone(t, d, &appsv1.DeploymentList{})
	s.awaitNoResource(t, containerID(s.group(), "web"), containerVersion)
	s.awaitNoResource(t, s.group(), containerVersion) // The group is deleted with its last resource.
	s.awaitGone(t, secret, &corev1.SecretList{})
}

func (s *system) tombstones(t *testing.T) []corev1.ConfigMap {
	t.Helper()
	var list corev1.ConfigMapList
	must(t, s.user.List(t.Context(), &list, kube.InNamespace(installation.Namespace), kube.HasLabels{tombstoneLabel}))
	return slices.DeleteFunc(list.Items, func(c corev1.ConfigMap) bool { return !strings.HasPrefix(c.Data[keyObject], s.ns+"/") })
}

// awaitDeferredDeletion waits until the container is deleted and no tombstone is left for the next test's controller.
func (s *system) awaitDeferredDeletion(t *testing.T, name string) {
	t.Helper()
	s.awaitNoResource(t, containerID(s.group(), name), containerVersion)
	wait.Until(t, "the tombstones to be deleted", func() bool { return len(s.tombstones(t)) == 0 })
}

func TestRolloutWaitsForTheServerOnlyIfItsDataIsMissing(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe, d := s.recipe("db"), s.deployment(connect("redis", "db"))
	s.create(t, recipe, d)
	d = s.awaitReady(t, d)
	s.awaitRolledOut(t, d)
	s.server.Stop()

	// A Ready Deployment stays Ready, even if the controller restarts.
	s.writes.reset()
	s.startControllers(t)
	other := s.deployment(set(radapp.AnnotationEnabled, "true"))
	other.Name = "zz"
	s.create(t, other)
	s.awaitReason(t, other, radapp.ReasonServerUnavailable)
	if w := s.writes.matching("/deployments/web"); len(w) > 0 {
		t.Errorf("the outage caused writes to a Ready Deployment: %q", w)
	}

	d = s.awaitRolledOut(t, s.awaitReady(t, s.update(t, d, image("2"))))

	s.create(t, s.recipe("cache"))
	s.update(t, d, connect("cache", "cache"))
	d = s.awaitReason(t, d, radapp.ReasonServerUnavailable)
	if observe(d).pause != pausedByHold {
		t.Errorf("pause %s, want held", observe(d).pause)
	}
	s.server.Start()
	s.awaitReady(t, d)
	s.awaitRolledOut(t, d)
	if n := countReason(s.events(t, "web"), radapp.ReasonServerUnavailable); n != 1 {
		t.Errorf("%d events, want one: %q", n, s.events(t, "web"))
	}
}

func TestRolloutIsHeldWhileControllerIsDown(t *testing.T) {
	t.Parallel()
	s := start(t)
	recipe, d := s.recipe("db"), s.deployment(connect("redis", "db"))
	s.create(t, recipe, d)
	d = s.awaitReady(t, d)
	s.awaitRolledOut(t, d)
	count := s.countReplicaSets(t)
	s.stop()
	d = s.update(t, d, image("2"))
	if observe(d).pause != pausedByHold {
		t.Errorf("pause %s, want held", observe(d).pause)
	}
	s.startControllers(t)
	s.awaitReady(t, d)
	s.awaitRolledOut(t, d)
	if n := count(); n != 2 {
		t.Errorf("%d ReplicaSets were created, want 2", n)
	}
}

func TestControllerHoldsRolloutThatAdmissionMissed(t *testing.T) {
	t.Parallel()
	s := start(t)
	unblock := s.recipes.block("db")
	d := s.deployment(connect("redis", "db"))
	// Bypass the policy by writing under the controller's name.
	if err := s.adminNamed(t, controllerUser).Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	d = s.awaitDeployment(t, d, "paused", func(d *appsv1.Deployment) bool { return observe(d).pause == pausedByHold })
	s.create(t, s.recipe("db"))
	unblock()
	d = s.awaitReady(t, d)
	d = s.awaitRolledOut(t, d)
	if diff := cmp.Diff(wantEnv("first"), s.env(t, d.Spec.Template.Spec.Containers[0])); diff != "" {
		t.Errorf("variables (-want +got)\n%s", diff)
	}
	if n := countReason(s.events(t, "web"), reasonHeldLate); n != 1 {
		t.Errorf("%d events, want 1: %q", n, s.events(t, "web"))
	}
}

// The controller reports a misspelt annotation with a suggestion, and ignores Deployments without radapp.io
// annotations.
func TestMisspeltAnnotationIsReportedOnce(t *testing.T) {
	t.Parallel()
	s := start(t)
	unrelated := s.deployment()
	unrelated.Name = "stranger"
	d := s.deployment(set("radapp.io/conection-redis", "db"))
	s.create(t, unrelated, d)
	d = s.awaitReason(t, d, radapp.ConditionUnknownAnnotation)
	if c := parseStatus(d).ready(); !strings.Contains(c.Message, "did you mean radapp.io/connection-redis?") {
		t.Errorf("message = %q, want a suggestion", c.Message)
	}
	if len(d.Finalizers) > 0 {
		t.Errorf("adopted by a misspelt annotation: %v", d.Finalizers)
	}
	s.awaitRolledOut(t, d)
	s.update(t, d, unset("radapp.io/conection-redis"), set(radapp.AnnotationEnabled, "true"), set("radapp.io/conection-redis", "db"))
	d = s.awaitReady(t, d) // The valid annotation applies, and the misspelt one is still reported.
	if !slices.ContainsFunc(parseStatus(d).Conditions, func(c condition) bool { return c.Type == radapp.ConditionUnknownAnnotation }) {
		t.Errorf("status = %s, want an UnknownAnnotation condition", d.Annotations[radapp.AnnotationStatus])
	}
	if n := countReason(s.events(t, "web"), radapp.ConditionUnknownAnnotation); n != 1 {
		t.Errorf("%d events, want 1: %q", n, s.events(t, "web"))
	}
	if e := s.events(t, "stranger"); len(e) > 0 {
		t.Errorf("unexpected events for an unrelated Deployment: %q", e)
	}
	if w := s.writes.matching("/deployments/stranger"); len(w) > 0 {
		t.Errorf("unexpected writes to an unrelated Deployment: %q", w)
	}
}

func TestCollidingVariablesAreReportedAndOmitted(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment(connect("db.a", "db"), connect("db-a", "db"))
	s.create(t, s.recipe("db"), d)
	d = s.awaitReady(t, d)
	i := slices.IndexFunc(parseStatus(d).Conditions, func(c condition) bool { return c.Type == radapp.ConditionVariableCollision })
	if i < 0 {
		t.Fatalf("status = %s, want a VariableCollision condition", d.Annotations[radapp.AnnotationStatus])
	}
	if m := parseStatus(d).Conditions[i].Message; !strings.Contains(m, `"db.a"`) || !strings.Contains(m, `"db-a"`) ||
		!strings.Contains(m, "CONNECTION_DB_A_HOST") {
		t.Errorf("message = %q, want both connections and the variable", m)
	}
	if len(observe(d).injected) > 0 {
		t.Errorf("injected %v, want no variables", observe(d).injected)
	}
}
