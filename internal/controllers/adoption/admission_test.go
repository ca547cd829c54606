//go:build integration

package adoption

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// adminNamed returns a client with admin permissions and the given user name.
func (w *testCluster) adminNamed(t *testing.T, user string) client.WithWatch {
	config := *w.Config
	config.Impersonate.UserName = user
	config.Impersonate.Groups = []string{"system:masters"}
	return connectAs(t, &config)
}

func TestDryRunCreatesNoDeployment(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "dryrun")
	d := inNamespace(ns, deployment(unpaused()...))
	if err := w.user.Create(t.Context(), d.DeepCopy(), client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if err := w.user.Get(t.Context(), client.ObjectKeyFromObject(d), d); client.IgnoreNotFound(err) != nil || err == nil {
		t.Errorf("after a dry run: %v, want not found", err)
	}
}

// Scaling, status updates and deletion bypass the policy, so they succeed on a held Deployment and do not
// release it.
func TestHeldDeploymentCanBeScaledAndDeleted(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "scale")
	d := inNamespace(ns, deployment(unpaused()...))
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.mustKubectl(t, "", "-n", ns, "scale", "deployment/web", "--replicas=3")
	w.mustKubectl(t, "", "-n", ns, "autoscale", "deployment/web", "--min=1", "--max=4", "--cpu=80%")
	d = w.awaitDeployment(t, d, "scaled", func(d *appsv1.Deployment) bool { return *d.Spec.Replicas == 3 })
	if observe(d).pause != pausedByHold {
		t.Errorf("after scaling the pause is %s, want held", observe(d).pause)
	}
	if err := w.user.Delete(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.awaitGone(t, d, &appsv1.DeploymentList{})
}

type giveWayCase struct {
	name   string
	reason string
	old    []corev1.Container
	object []corev1.Container
	// refused means that Kubernetes rejects the write.
	refused bool
}

func container(name, image string, env ...corev1.EnvVar) corev1.Container {
	return corev1.Container{Name: name, Image: image, Env: env}
}

func refWithValue(name, secret, value string) corev1.EnvVar {
	v := ref(secret, name)
	v.Value = value
	return v
}

// withSource is an injected variable to which a user has added another source.
func withSource(name string, source corev1.EnvVarSource) corev1.EnvVar {
	source.SecretKeyRef = ref(newSecret, name).ValueFrom.SecretKeyRef
	return corev1.EnvVar{Name: name, ValueFrom: &source}
}

// bucketKey is a variable that refers to the Secret of a cloud provider.
func bucketKey(name, value string) corev1.EnvVar {
	v := refWithValue("ANKKA_S3_SECRET_KEY", "photos-recipe-0123abcd-cloud-storage", value)
	v.Name = name
	return v
}

var giveWayCases = []giveWayCase{
	{name: "the key of a bucket", reason: "it is injected from the provider's Secret",
		old: []corev1.Container{container("a", "app:1"), container("b", "app:1")},
		object: []corev1.Container{
			container("a", "", ref(newSecret, "A"), bucketKey("CONNECTION_B_ACCOUNTKEY", "")),
			container("b", "app:1", bucketKey("CONNECTION_B_ACCOUNTKEY", "custom")),
		}},
	{name: "the key of a bucket under another name", reason: "the user wrote that reference", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", ref(newSecret, "A"), bucketKey("KEY", "custom"))}},
	{name: "another source replaces the injected one", reason: "the user's variable wins",
		old: []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", ref(newSecret, "A"),
			withSource("B", corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "status.podIP"}}),
			withSource("C", corev1.EnvVarSource{ResourceFieldRef: &corev1.ResourceFieldSelector{Resource: "limits.cpu"}}))}},
	{name: "a Secret with a similar name", reason: "the user owns that Secret", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", refWithValue("A", "web-connections-prod", "custom"))}},
	{name: "a reference without a Secret's name", reason: "it is invalid", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", ref(newSecret, "A"), refWithValue("B", "", "custom"), corev1.EnvVar{}), {}}},
	{name: "a renamed container leaves a stub", reason: "server-side apply keeps what another manager owns",
		old:    []corev1.Container{container("web", "app:1", ref(newSecret, "A"))},
		object: []corev1.Container{container("web", "", ref(newSecret, "A"), ref(newSecret, "B")), container("site", "app:1")}},
	{name: "two of three containers are removed", reason: "indexes stay valid",
		old:    []corev1.Container{container("a", "app:1"), container("b", "app:1"), container("c", "app:1")},
		object: []corev1.Container{container("a", "", ref(newSecret, "A")), container("b", "app:2"), container("c", "", ref(newSecret, "A"))}},
	{name: "a value replaces an injected variable", reason: "the user's variable wins",
		old:    []corev1.Container{container("web", "app:1", ref(newSecret, "A"), ref(newSecret, "B"))},
		object: []corev1.Container{container("web", "app:1", refWithValue("A", newSecret, "custom"), ref(newSecret, "B"))}},
	{name: "a stub and an override", reason: "the repairs do not disturb each other",
		old:    []corev1.Container{container("a", "app:1"), container("b", "app:1")},
		object: []corev1.Container{container("a", "", ref(newSecret, "A")), container("b", "app:1", refWithValue("A", newSecret, "custom"))}},
	{name: "a container without an image by mistake", reason: "a new container is not a stub", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1"), container("new", "", ref(newSecret, "A"))}},
	{name: "an image removed by mistake", reason: "it has variables that were not injected", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "", ref(newSecret, "A"), corev1.EnvVar{Name: "OWN", Value: "1"})}},
	{name: "a value and a reference to the user's Secret", reason: "the reference was not injected", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", refWithValue("A", "redis-secret", "custom"))}},
}

// Each case runs against Mutate and the policy giving-way.radapp.io, with containers and with init containers.
func TestGivingWayPolicyMatchesModel(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "giveway")
	for _, initial := range []bool{false, true} {
		for _, c := range giveWayCases {
			name := c.name
			if initial {
				name += ", as init containers"
			}
			t.Run(name, func(t *testing.T) {
				with := func(cs []corev1.Container) *appsv1.Deployment {
					d := inNamespace(ns, deployment(connect("redis", "db")))
					if initial {
						d.Spec.Template.Spec.InitContainers = cs
						d.Spec.Template.Spec.Containers[0].Name = "main"
					} else {
						d.Spec.Template.Spec.Containers = cs
					}
					return d
				}
				old, object := with(c.old), with(c.object)
				want := mutated(t, old, object).template
				t.Cleanup(func() { _ = w.user.Delete(t.Context(), old) })
				if err := w.user.Create(t.Context(), old); err != nil {
					t.Fatal(err)
				}
				defer func() {
					if err := w.user.Delete(t.Context(), old); err != nil {
						t.Error(err)
					}
				}()
				err := w.user.Update(t.Context(), object)
				if c.refused {
					if err == nil {
						t.Errorf("the write succeeded, want it rejected: %s", c.reason)
					} else if strings.Contains(err.Error(), "radapp.io") {
						t.Errorf("refused by a policy, not by Kubernetes: %v", err)
					}
					return
				}
				if err != nil {
					t.Fatalf("got %v, want the write accepted: %s", err, c.reason)
				}
				names := func(cs []corev1.Container) map[string][]corev1.EnvVar {
					m := map[string][]corev1.EnvVar{}
					for _, c := range cs {
						m[c.Name] = c.Env
					}
					return m
				}
				if diff := cmp.Diff(names(want.Spec.Containers), names(object.Spec.Template.Spec.Containers)); diff != "" {
					t.Errorf("containers (-Mutate +API server)\n%s", diff)
				}
				if diff := cmp.Diff(names(want.Spec.InitContainers), names(object.Spec.Template.Spec.InitContainers)); diff != "" {
					t.Errorf("init containers (-Mutate +API server)\n%s", diff)
				}
			})
		}
	}
}

// Radial's controller is not running here, but the Kubernetes Deployment controller is.
func TestHeldDeploymentGetsNoReplicaSet(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "held")
	d := inNamespace(ns, deployment(unpaused()...))
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	// Wait until the Kubernetes Deployment controller has seen the object.
	d = w.awaitDeployment(t, d, "observed", func(d *appsv1.Deployment) bool { return d.Status.ObservedGeneration == d.Generation })
	if n := len(w.replicaSets(t, d)); n != 0 {
		t.Errorf("got %d ReplicaSets for a held Deployment, want 0", n)
	}
	// Only Radial's controller can release the hold.
	if err := w.user.Patch(t.Context(), d, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":null}}`))); err != nil {
		t.Fatal(err)
	}
	if observe(d).pause != pausedByHold {
		t.Errorf("pause after a manual resume = %s, want held", observe(d).pause)
	}
	d = w.awaitDeployment(t, d, "observed", func(d *appsv1.Deployment) bool { return d.Status.ObservedGeneration == d.Generation })
	if n := len(w.replicaSets(t, d)); n != 0 {
		t.Errorf("got %d ReplicaSets after a manual resume, want 0", n)
	}
}

func TestMissingContainersAreRefusedByKubernetes(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	d := inNamespace(w.Namespace(t, "mistake"), deployment())
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	err := w.user.Patch(t.Context(), d, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"template":{"spec":{"containers":null}}}}`)))
	if err == nil || !strings.Contains(err.Error(), "containers: Required value") {
		t.Errorf("got %v, want the Kubernetes validation error", err)
	}
}
