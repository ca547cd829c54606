//go:build integration

package adoption

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

func TestAdoptionCreatesContainerWithoutRollout(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment()
	s.create(t, d)
	d = s.awaitRolledOut(t, d)
	template, sets := marshal(d.Spec), s.replicaSets(t, d)

	s.update(t, d, set(radapp.AnnotationEnabled, "true"))
	d = s.awaitReady(t, d)

	if diff := cmp.Diff(string(template), string(marshal(d.Spec))); diff != "" {
		t.Errorf("the spec changed\n%s", diff)
	}
	d = s.awaitRolledOut(t, d)
	after := s.replicaSets(t, d)
	if len(after) != 1 || after[0].UID != sets[0].UID || after[0].Generation != sets[0].Generation {
		t.Errorf("got %d ReplicaSets before and %d after, want the same one unchanged", len(sets), len(after))
	}
	for _, w := range s.writes.matching("/deployments/web") {
		if strings.Contains(w, `"spec"`) {
			t.Errorf("the controller wrote to the spec: %s", w)
		}
	}

	c := s.container(t, "web")
	want := map[string]any{
		"application":          s.group().Resource("Applications.Core/applications", s.ns).String(),
		"environment":          core.GroupID("default").Resource("Applications.Core/environments", "default").String(),
		"resourceProvisioning": "manual",
		"container":            map[string]any{"image": "app:1"},
		"resources":            []any{map[string]any{"id": "/planes/kubernetes/local/namespaces/" + s.ns + "/providers/apps/Deployment/web"}},
	}
	for k, v := range want {
		if diff := cmp.Diff(v, c.Properties[k]); diff != "" {
			t.Errorf("property %s of the container\n%s", k, diff)
		}
	}
	if c.Owner == nil || c.Owner.UID != string(d.UID) || c.Owner.Namespace != s.ns || c.Owner.Cluster != "local" {
		t.Errorf("owner = %+v, want the Deployment", c.Owner)
	}
	if _, _, err := s.api.Get(t.Context(), s.group().Resource("Applications.Core/applications", s.ns), containerVersion); err != nil {
		t.Errorf("the application was not created: %v", err)
	}
}

func TestAnnotationsSelectApplicationAndEnvironment(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.environment(t, "prod", s.ns)
	d := s.deployment(set(radapp.AnnotationEnabled, "true"), set(radapp.AnnotationApplication, "shop"),
		set(radapp.AnnotationEnvironment, "prod"))
	s.create(t, d)
	d = s.awaitReady(t, d)
	group := core.GroupID(core.ImplicitGroup("local", "prod", "shop"))
	if got, want := parseStatus(d).Container, containerID(group, "web").String(); !strings.EqualFold(got, want) {
		t.Errorf("container %s, want %s", got, want)
	}
	// Changing the application creates a new container resource and deletes the old one.
	s.update(t, d, set(radapp.AnnotationApplication, "mall"))
	s.awaitReady(t, d)
	s.awaitNoResource(t, containerID(group, "web"), containerVersion)
}

// A Recipe and a Deployment that are applied together produce a single ReplicaSet with all variables, and few
// writes.
func TestConnectedDeploymentRollsOutOnce(t *testing.T) {
	s := prepare(t)
	// A frozen clock keeps the grace period from expiring on a slow machine.
	at := time.Now()
	s.now = func() time.Time { return at }
	s.startControllers(t)
	count := s.countReplicaSets(t)
	d := s.deployment(connect("redis", "db"))
	started := time.Now()
	s.create(t, d, s.recipe("db"))
	d = s.awaitReady(t, d)
	took := time.Since(started)
	d = s.awaitRolledOut(t, d)
	t.Logf("applied to Ready %s, to rolled out %s", took.Round(time.Millisecond), time.Since(started).Round(time.Millisecond))

	if n := count(); n != 1 {
		t.Errorf("%d ReplicaSets were created, want 1", n)
	}
	var pods corev1.PodList
	if err := s.user.List(t.Context(), &pods, kube.InNamespace(s.ns)); err != nil {
		t.Fatal(err)
	}
	if len(pods.Items) != 1 {
		t.Fatalf("%d pods, want 1", len(pods.Items))
	}
	if diff := cmp.Diff(wantEnv("first"), s.env(t, pods.Items[0].Spec.Containers[0])); diff != "" {
		t.Errorf("variables of the pod (-want +got)\n%s", diff)
	}
	if text := string(marshal(d)); strings.Contains(text, "first") {
		t.Errorf("the Deployment contains a secret value: %s", text)
	}

	t.Run("the status is one line of JSON with the documented fields", func(t *testing.T) {
		text := d.Annotations[radapp.AnnotationStatus]
		var keys map[string]json.RawMessage
		if err := json.Unmarshal([]byte(text), &keys); err != nil || strings.Contains(text, "\n") {
			t.Fatalf("the status is not one line of JSON (%v): %s", err, text)
		}
		got := slices.Sorted(maps.Keys(keys))
		want := []string{"application", "conditions", "container", "environment", "observedHash", "phrase", "scope"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("fields (-want +got)\n%s", diff)
		}
		if s := parseStatus(d); s.Phrase != radapp.PhraseReady || s.ready().Reason != radapp.ReasonReady {
			t.Errorf("status = %s, want Ready", text)
		}
	})
	t.Run("a rollout writes the status at most twice", func(t *testing.T) {
		if writes := s.writes.matching("/deployments/web", radapp.AnnotationStatus); len(writes) > 2 {
			t.Errorf("got %d status writes, want at most 2: %q", len(writes), writes)
		}
		if writes := s.writes.matching("/deployments/web"); len(writes) > 5 {
			t.Errorf("got %d Deployment writes, want at most 5: %q", len(writes), writes)
		}
	})
	t.Run("the connection is an edge of the container", func(t *testing.T) {
		got := s.container(t, "web").Properties["connections"]
		want := map[string]any{"redis": map[string]any{"source": s.group().Resource("Applications.Datastores/redisCaches", "db").String()}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
	})
	t.Run("the Secret is immutable, named by its hash and owned by the Deployment", func(t *testing.T) {
		names := secretsOf("web", &d.Spec.Template)
		var secret corev1.Secret
		if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: names[0]}, &secret); err != nil {
			t.Fatal(err)
		}
		if secret.Immutable == nil || !*secret.Immutable || len(secret.OwnerReferences) != 1 || secret.OwnerReferences[0].UID != d.UID {
			t.Errorf("got immutable %v and owners %v, want true and only the Deployment", secret.Immutable, secret.OwnerReferences)
		}
		if names[0] != "web-connections-"+d.Spec.Template.Annotations[connection.HashAnnotation] {
			t.Errorf("Secret name = %s, want it to end with hash %s", names[0], d.Spec.Template.Annotations[connection.HashAnnotation])
		}
	})
	t.Run("a restart of the controller causes no writes", func(t *testing.T) {
		s.writes.reset()
		s.calls.reset()
		s.startControllers(t) // A restart reconciles every object.
		// Once a later Deployment is Ready, the first has been reconciled too.
		other := s.deployment(set(radapp.AnnotationEnabled, "true"))
		other.Name = "zz"
		s.create(t, other)
		s.awaitReady(t, other)
		if w := s.writes.matching("/deployments/web"); len(w) > 0 {
			t.Errorf("unexpected writes to the Deployment: %q", w)
		}
		if w := s.writes.matching("/secrets"); len(w) > 0 {
			t.Errorf("unexpected writes to Secrets: %q", w)
		}
		if w := s.calls.matching("PUT ", "/containers/web"); len(w) > 0 {
			t.Errorf("unexpected writes to the control plane: %q", w)
		}
	})
	t.Run("the control plane is not polled", func(t *testing.T) {
		if delay := s.reconcile(t, d); delay != 0 {
			t.Errorf("the controller looks again after %s, want it to wait for an event", delay)
		}
	})
}

func TestHoldReleasesWhenRecipeIsReady(t *testing.T) {
	t.Parallel()
	s := start(t)
	unblock := s.recipes.block("db")
	count := s.countReplicaSets(t)
	d := s.deployment(connect("redis", "db"))
	s.create(t, d)
	d = s.awaitReason(t, d, radapp.ReasonRecipeNotFound)
	if c := parseStatus(d); c.Phrase != radapp.PhraseWaiting ||
		!strings.Contains(c.ready().Message, "Recipe db not found in namespace "+s.ns) {
		t.Errorf("status = %s, want Waiting for Recipe db", c.encode())
	}
	s.create(t, s.recipe("db"))
	s.awaitReason(t, d, radapp.ReasonRecipeNotReady)
	if n := count(); n != 0 {
		t.Errorf("got %d ReplicaSets before the Recipe was Ready, want 0", n)
	}
	// A change during the hold joins the same rollout.
	s.update(t, d, image("2"))
	started := time.Now()
	unblock()
	s.awaitRolledOut(t, d)
	t.Logf("recipe done to rolled out: %s", time.Since(started).Round(time.Millisecond))
	d = s.awaitReady(t, d)
	if n := count(); n != 1 {
		t.Errorf("%d ReplicaSets were created, want 1", n)
	}
	if got := d.Spec.Template.Spec.Containers[0].Image; got != "app:2" {
		t.Errorf("image = %s, want app:2", got)
	}
	events := s.events(t, "web")
	if countReason(events, radapp.ReasonRecipeNotFound) != 1 {
		t.Errorf("events = %q, want one RecipeNotFound", events)
	}
}

// After the user resumes the Deployment, a single ReplicaSet has all changes.
func TestUserPauseSurvivesInjection(t *testing.T) {
	t.Parallel()
	s := start(t)
	count := s.countReplicaSets(t)
	d := s.deployment(connect("redis", "db"), pause)
	s.create(t, s.recipe("db"), d)
	d = s.awaitDeployment(t, d, "Ready while paused", func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && parseStatus(d).ready().Reason == radapp.ReasonPausedByUser
	})
	s.update(t, d, image("2"))
	d = s.awaitDeployment(t, d, "Ready while paused", func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && parseStatus(d).ready().Reason == radapp.ReasonPausedByUser
	})
	if observe(d).pause != pausedByUser || count() != 0 {
		t.Errorf("got pause %s with %d ReplicaSets, want the user's pause and none", observe(d).pause, count())
	}
	s.mustKubectl(t, "", "-n", s.ns, "rollout", "resume", "deployment/web")
	d = s.awaitRolledOut(t, d)
	if n := count(); n != 1 {
		t.Errorf("%d ReplicaSets were created, want 1", n)
	}
	if diff := cmp.Diff(wantEnv("first"), s.env(t, d.Spec.Template.Spec.Containers[0])); diff != "" {
		t.Errorf("variables (-want +got)\n%s", diff)
	}
}

// The apply sets paused: true, which the held object already has.
func TestServerSideApplyTurnsHoldIntoUserPause(t *testing.T) {
	t.Parallel()
	s := start(t)
	unblock := s.recipes.block("db")
	defer unblock()
	d := s.deployment(connect("redis", "db"))
	s.create(t, s.recipe("db"), d)
	s.mustKubectl(t, manifest("web", "web", "app:1", "  paused: true\n"), "-n", s.ns, "apply", "--server-side",
		"--force-conflicts", "--field-manager=chart", "-f", "-")
	unblock()
	d = s.awaitDeployment(t, d, "Ready while paused", func(d *appsv1.Deployment) bool {
		return statusIsCurrent(d) && parseStatus(d).ready().Reason == radapp.ReasonPausedByUser
	})
	if observe(d).pause != pausedByUser {
		t.Errorf("pause = %s, want paused by the user", observe(d).pause)
	}
}

func TestOptOutRemovesInjectedFields(t *testing.T) {
	t.Parallel()
	for name, off := range map[string][]change{
		"annotations removed": {unset(radapp.AnnotationConnection + "redis")},
		"opted out":           {set(radapp.AnnotationEnabled, "false")},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			own := func(d *appsv1.Deployment) {
				d.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "OWN", Value: "1"}}
				d.Spec.Template.Annotations = map[string]string{"example.com/own": "1"}
			}
			d := s.deployment(connect("redis", "db"), own)
			s.create(t, s.recipe("db"), d)
			d = s.awaitReady(t, d)
			d = s.awaitRolledOut(t, d)
			secrets := secretsOf("web", &d.Spec.Template)
			count := s.countReplicaSets(t)

			s.update(t, d, off...)
			d = s.awaitDeployment(t, d, "detached", func(d *appsv1.Deployment) bool {
				_, status := d.Annotations[radapp.AnnotationStatus]
				return !status && len(d.Finalizers) == 0 && !d.Spec.Paused
			})
			d = s.awaitRolledOut(t, d)
			plain := deployment(own)
			got := d.Spec.Template
			if diff := cmp.Diff(plain.Spec.Template.Spec.Containers[0].Env, got.Spec.Containers[0].Env); diff != "" {
				t.Errorf("env (-want +got)\n%s", diff)
			}
			if diff := cmp.Diff(plain.Spec.Template.Annotations, got.Annotations); diff != "" {
				t.Errorf("annotations of the template (-want +got)\n%s", diff)
			}
			if n := count(); n != 2 {
				t.Errorf("%d ReplicaSets, want the old one and one new", n)
			}
			s.awaitNoResource(t, containerID(s.group(), "web"), containerVersion)
			for _, m := range d.ManagedFields {
				if m.Manager == FieldManager && strings.Contains(string(m.FieldsV1.GetRawBytes()), "f:env") {
					t.Errorf("the controller still owns %s", m.FieldsV1.GetRawBytes())
				}
			}
			// The old Secret exists until the ReplicaSet that uses it is deleted.
			var secret corev1.Secret
			if err := s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: secrets[0]}, &secret); err != nil {
				t.Fatalf("cannot read the Secret of the old revision: %v", err)
			}
			for _, rs := range s.replicaSets(t, d) {
				if slices.Contains(secretsOf("web", &rs.Spec.Template), secrets[0]) {
					if err := s.user.Delete(t.Context(), &rs); err != nil {
						t.Fatal(err)
					}
				}
			}
			s.awaitGone(t, &secret, &corev1.SecretList{})
		})
	}
}

// Replacing a Deployment with a plain manifest also removes the finalizer and the status.
func TestReplaceWithPlainManifestDeletesContainer(t *testing.T) {
	t.Parallel()
	for name, how := range map[string]change{"enabled": set(radapp.AnnotationEnabled, "true"), "connected": connect("redis", "db")} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			d := s.deployment(how)
			s.create(t, s.recipe("db"), d)
			d = s.awaitReady(t, d)
			plain := s.deployment()
			if err := s.user.Update(t.Context(), plain); err != nil {
				t.Fatal(err)
			}
			s.awaitNoResource(t, containerID(s.group(), "web"), containerVersion)
			// The controller removes its fields after it deletes the resource.
			d = s.awaitDeployment(t, d, "detached", func(d *appsv1.Deployment) bool { return !isRelevant(d) })
			d = s.awaitRolledOut(t, d)
			if isRelevant(d) {
				t.Errorf("left behind: %s", show(d))
			}
		})
	}
}

func TestRemovingLastConnectionReleasesHold(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment(connect("redis", "missing"))
	s.create(t, d)
	s.awaitReason(t, d, radapp.ReasonRecipeNotFound)
	s.update(t, d, noAnnotations)
	d = s.awaitRolledOut(t, d)
	if len(d.Finalizers) > 0 || len(d.Spec.Template.Annotations) > 0 {
		t.Errorf("left behind: %s", show(d))
	}
}

// By default all containers and init containers receive the data. An unknown name is reported as a condition.
func TestContainersAnnotationLimitsInjection(t *testing.T) {
	t.Parallel()
	s := start(t)
	more := func(d *appsv1.Deployment) {
		d.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: "migrate", Image: "app:1"}}
		d.Spec.Template.Spec.Containers = append(d.Spec.Template.Spec.Containers, corev1.Container{Name: "proxy", Image: "app:1"})
	}
	d := s.deployment(connect("redis", "db"), more)
	s.create(t, s.recipe("db"), d)
	d = s.awaitReady(t, d)
	with := func(d *appsv1.Deployment) []string { return slices.Sorted(maps.Keys(observe(d).injected)) }
	if diff := cmp.Diff([]string{"migrate", "proxy", "web"}, with(d)); diff != "" {
		t.Errorf("containers with data (-want +got)\n%s", diff)
	}
	s.update(t, d, set(radapp.AnnotationContainers, "proxy, sidecar"))
	d = s.awaitReady(t, d)
	if diff := cmp.Diff([]string{"proxy"}, with(d)); diff != "" {
		t.Errorf("containers with data (-want +got)\n%s", diff)
	}
	found := false
	for _, c := range parseStatus(d).Conditions {
		found = found || c.Type == radapp.ConditionUnknownContainer && strings.Contains(c.Message, "sidecar") && c.Status == metav1.ConditionTrue
	}
	if !found {
		t.Errorf("no condition about the unknown container: %s", d.Annotations[radapp.AnnotationStatus])
	}
}
