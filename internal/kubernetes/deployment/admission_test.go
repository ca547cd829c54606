package deployment

import (
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// TestAdmission_K25 runs the table of TestAdmit against installation/holding.yaml
// on a real API server, with no process of Radial there: the policy and Admit
// must agree in every case.
func TestAdmission_K25(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "admission")
	controller := w.asController(t)
	// The policy lets this account make any starting point, which the grants of
	// the controller do not.
	anything := w.impersonating(t, controllerUser)
	for i, a := range admissions {
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			old, object := a.objects()
			want := admit(a.byController, old, object)
			paused, marked := expected(want, object)
			written := object.Spec.Paused
			name := "web-" + strconv.Itoa(i)
			writer := w.user
			if a.byController {
				writer = controller
			}
			object.Namespace, object.Name = ns, name
			if old == nil {
				if a.byController {
					writer = anything
				}
				if err := writer.Create(t.Context(), object); err != nil {
					t.Fatal(err)
				}
			} else {
				old.Namespace, old.Name = ns, name
				if err := anything.Create(t.Context(), old); err != nil {
					t.Fatal(err)
				}
				if a.byController {
					writer = anything
				}
				if err := writer.Update(t.Context(), object); err != nil {
					t.Fatal(err)
				}
			}
			_, gotMarked := object.Annotations[radapp.AnnotationHeld]
			if object.Spec.Paused != paused || gotMarked != marked {
				t.Errorf("after the write: paused %v, marked %v; Admit says %s, which is paused %v, marked %v\n%s",
					object.Spec.Paused, gotMarked, want, paused, marked, a.reason)
			}
			for _, m := range object.ManagedFields {
				// In nobody's hands, or the next apply of a chart would conflict.
				if want == Hold && !written && strings.Contains(string(m.FieldsV1.GetRawBytes()), "f:paused") {
					t.Errorf("field manager %s owns the pause that admission set", m.Manager)
				}
			}
		})
	}
}

// impersonating is an administrator under another name.
func (w *world) impersonating(t *testing.T, user string) client.WithWatch {
	config := *w.Config
	config.Impersonate.UserName = user
	config.Impersonate.Groups = []string{"system:masters"}
	return connectAs(t, &config)
}

// TestAdmission_K47: a dry run is admitted as the write would be, and changes
// nothing.
func TestAdmission_K47(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "dryrun")
	d := inNamespace(ns, deployment(free()...))
	if err := w.user.Create(t.Context(), d.DeepCopy(), client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if err := w.user.Get(t.Context(), client.ObjectKeyFromObject(d), d); client.IgnoreNotFound(err) != nil || err == nil {
		t.Errorf("after a dry run: %v, want not found", err)
	}
}

// TestAdmission_scaling: scale, status and delete do not meet the policy:
// they succeed on a held Deployment and move neither pause nor mark.
func TestAdmission_scaling(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "scale")
	d := inNamespace(ns, deployment(free()...))
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.mustKubectl(t, "", "-n", ns, "scale", "deployment/web", "--replicas=3")
	w.mustKubectl(t, "", "-n", ns, "autoscale", "deployment/web", "--min=1", "--max=4", "--cpu=80%")
	d = w.awaitDeployment(t, d, "scaled", func(d *appsv1.Deployment) bool { return *d.Spec.Replicas == 3 })
	if Observe(d).pause != pausedByHold {
		t.Errorf("after scaling the pause is %s, want held", Observe(d).pause)
	}
	if err := w.user.Delete(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.awaitGone(t, d, &appsv1.DeploymentList{}, limit)
}

type givingWay struct {
	name   string
	reason string
	old    []corev1.Container
	object []corev1.Container
	// init repeats the case with init containers.
	refused bool
}

func container(name, image string, env ...corev1.EnvVar) corev1.Container {
	return corev1.Container{Name: name, Image: image, Env: env}
}

func both(name, secret, value string) corev1.EnvVar {
	v := ref(secret, name)
	v.Value = value
	return v
}

// withSource is an injected variable to which a user has added another source.
func withSource(name string, source corev1.EnvVarSource) corev1.EnvVar {
	source.SecretKeyRef = ref(newSecret, name).ValueFrom.SecretKeyRef
	return corev1.EnvVar{Name: name, ValueFrom: &source}
}

var givingWays = []givingWay{
	{name: "another source replaces the injected one", reason: "the user's variable wins",
		old: []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", ref(newSecret, "A"),
			withSource("B", corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "status.podIP"}}),
			withSource("C", corev1.EnvVarSource{ResourceFieldRef: &corev1.ResourceFieldSelector{Resource: "limits.cpu"}}))}},
	{name: "a Secret with a similar name", reason: "it is the user's", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", both("A", "web-connections-prod", "mine"))}},
	{name: "a reference without a Secret's name", reason: "it is invalid", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", ref(newSecret, "A"), both("B", "", "mine"), corev1.EnvVar{}), {}}},
	{name: "a renamed container leaves a stub", reason: "server-side apply keeps what another manager owns",
		old:    []corev1.Container{container("web", "app:1", ref(newSecret, "A"))},
		object: []corev1.Container{container("web", "", ref(newSecret, "A"), ref(newSecret, "B")), container("site", "app:1")}},
	{name: "two of three containers go", reason: "indexes stay true",
		old:    []corev1.Container{container("a", "app:1"), container("b", "app:1"), container("c", "app:1")},
		object: []corev1.Container{container("a", "", ref(newSecret, "A")), container("b", "app:2"), container("c", "", ref(newSecret, "A"))}},
	{name: "a variable of the user's in place of ours", reason: "the user's wins",
		old:    []corev1.Container{container("web", "app:1", ref(newSecret, "A"), ref(newSecret, "B"))},
		object: []corev1.Container{container("web", "app:1", both("A", newSecret, "mine"), ref(newSecret, "B"))}},
	{name: "both at once", reason: "the repairs do not disturb each other",
		old:    []corev1.Container{container("a", "app:1"), container("b", "app:1")},
		object: []corev1.Container{container("a", "", ref(newSecret, "A")), container("b", "app:1", both("A", newSecret, "mine"))}},
	{name: "a container without an image by mistake", reason: "it was never there: the user's to correct", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1"), container("new", "", ref(newSecret, "A"))}},
	{name: "an image removed by mistake", reason: "it holds more than our entries", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "", ref(newSecret, "A"), corev1.EnvVar{Name: "OWN", Value: "1"})}},
	{name: "a user's own contradiction", reason: "value and valueFrom of a Secret that is not ours", refused: true,
		old:    []corev1.Container{container("web", "app:1")},
		object: []corev1.Container{container("web", "app:1", both("A", "redis-secret", "mine"))}},
}

// TestGivingWay runs GiveWay and the policy giving-way.radapp.io over the
// same cases, as containers and as init containers.
func TestGivingWay(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "giveway")
	for _, initial := range []bool{false, true} {
		for _, c := range givingWays {
			name := c.name
			if initial {
				name += ", as init containers"
			}
			t.Run(name, func(t *testing.T) {
				with := func(cs []corev1.Container) *appsv1.Deployment {
					d := inNamespace(ns, deployment())
					if initial {
						d.Spec.Template.Spec.InitContainers = cs
						d.Spec.Template.Spec.Containers[0].Name = "main"
					} else {
						d.Spec.Template.Spec.Containers = cs
					}
					return d
				}
				old, object := with(c.old), with(c.object)
				want := GiveWay(Observe(old), Observe(object))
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
						t.Errorf("accepted, though: %s", c.reason)
					} else if strings.Contains(err.Error(), "radapp.io") {
						t.Errorf("refused by a policy, not by Kubernetes: %v", err)
					}
					return
				}
				if err != nil {
					t.Fatalf("refused: %v; %s", err, c.reason)
				}
				names := func(cs []corev1.Container) map[string][]corev1.EnvVar {
					m := map[string][]corev1.EnvVar{}
					for _, c := range cs {
						m[c.Name] = c.Env
					}
					return m
				}
				if diff := cmp.Diff(names(want.Spec.Containers), names(object.Spec.Template.Spec.Containers)); diff != "" {
					t.Errorf("containers (-GiveWay +API server)\n%s", diff)
				}
				if diff := cmp.Diff(names(want.Spec.InitContainers), names(object.Spec.Template.Spec.InitContainers)); diff != "" {
					t.Errorf("init containers (-GiveWay +API server)\n%s", diff)
				}
			})
		}
	}
}

// TestHold_K23_created: with no controller about, a Deployment with a
// connection is accepted and held, and the real Deployment controller makes no
// ReplicaSet for it.
func TestHold_K23_created(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "held")
	d := inNamespace(ns, deployment(free()...))
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	// The Deployment controller has seen the object when it says so.
	d = w.awaitDeployment(t, d, "observed", func(d *appsv1.Deployment) bool { return d.Status.ObservedGeneration == d.Generation })
	if n := len(w.replicaSets(t, d)); n != 0 {
		t.Errorf("%d ReplicaSets of a held Deployment", n)
	}
	// What is written next is held, too: nothing but the controller ends it.
	if err := w.user.Patch(t.Context(), d, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":null}}`))); err != nil {
		t.Fatal(err)
	}
	if Observe(d).pause != pausedByHold {
		t.Errorf("after a resume by hand the pause is %s, want held", Observe(d).pause)
	}
	d = w.awaitDeployment(t, d, "observed", func(d *appsv1.Deployment) bool { return d.Status.ObservedGeneration == d.Generation })
	if n := len(w.replicaSets(t, d)); n != 0 {
		t.Errorf("%d ReplicaSets after a resume by hand", n)
	}
}

func TestMissingContainersAreRefusedByKubernetes(t *testing.T) {
	w := cluster(t)
	d := inNamespace(w.Namespace(t, "mistake"), deployment())
	if err := w.user.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	err := w.user.Patch(t.Context(), d, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"template":{"spec":{"containers":null}}}}`)))
	if err == nil || !strings.Contains(err.Error(), "containers: Required value") {
		t.Errorf("got %v", err)
	}
}

func TestThousandsOfInjectedVariablesStayWithinThePolicysBudget(t *testing.T) {
	w := cluster(t)
	ns := w.Namespace(t, "budget")
	d := inNamespace(ns, deployment(pause))
	d.APIVersion, d.Kind = "apps/v1", Kind
	for i := range 2000 {
		withEnv(ref(newSecret, "CONNECTION_DATABASE_PROPERTY_"+strconv.Itoa(i)))(d)
	}
	for _, tag := range []string{"1", "2"} {
		image(tag)(d)
		w.applyYAML(t, ns, string(marshal(d)))
	}
}
