package adoption

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/workload"
)

// change modifies a Deployment in a test case.
type change func(*appsv1.Deployment)

func connect(name, recipe string) change { return set(radapp.AnnotationConnection+name, recipe) }

func set(key, value string) change {
	return func(d *appsv1.Deployment) {
		if d.Annotations == nil {
			d.Annotations = map[string]string{}
		}
		d.Annotations[key] = value
	}
}

func unset(key string) change { return func(d *appsv1.Deployment) { delete(d.Annotations, key) } }

func noAnnotations(d *appsv1.Deployment) { d.Annotations = nil }

func pause(d *appsv1.Deployment)  { d.Spec.Paused = true }
func resume(d *appsv1.Deployment) { d.Spec.Paused = false }

var (
	mark   = set(radapp.AnnotationHeld, "true")
	unmark = unset(radapp.AnnotationHeld)
)

func image(tag string) change {
	return func(d *appsv1.Deployment) { d.Spec.Template.Spec.Containers[0].Image = "app:" + tag }
}

func replicas(n int32) change { return func(d *appsv1.Deployment) { d.Spec.Replicas = &n } }

func deployment(changes ...change) *appsv1.Deployment {
	labels := map[string]string{"app": "web"}
	d := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: "web"},
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "app:1"}}},
			},
		},
	}
	for _, c := range changes {
		c(d)
	}
	return d
}

type admissionCase struct {
	name   string
	reason string
	// old is nil for a create.
	old []change
	// write is applied to the old object, or to a plain Deployment for a create.
	write        []change
	byController bool
	want         Verdict
	// withoutPause means that only the revision is held.
	withoutPause bool
}

func held(more ...change) []change {
	return append([]change{connect("redis", "db"), mark, pause}, more...)
}

// rendered marks a Deployment as created by the control plane for a container resource.
var rendered = set(radapp.AnnotationOwner, "/planes/radius/local/resourceGroups/g/providers/Applications.Core/containers/web")

func userPaused(more ...change) []change {
	return append([]change{connect("redis", "db"), pause}, more...)
}
func unpaused(more ...change) []change { return append([]change{connect("redis", "db")}, more...) }

func recreate(d *appsv1.Deployment) { d.Spec.Strategy.Type = appsv1.RecreateDeploymentStrategyType }

func unmarkRevision(d *appsv1.Deployment) { d.Spec.Template.Annotations = nil }

// inHelmRelease describes a connected Deployment of Helm.
func inHelmRelease(more ...change) []change {
	return append(unpaused(set(annotationHelmRelease, "app")), more...)
}

// heldRevision describes a Deployment of Helm during a hold.
func heldRevision() []change {
	return inHelmRelease(mark, func(d *appsv1.Deployment) {
		d.Spec.Template.Annotations = map[string]string{radapp.AnnotationHeldRevision: "7"}
	})
}

// admissionCases is the table in docs/reference/holding.md. Tests run it against both Admit and the admission policy.
var admissionCases = []admissionCase{
	{name: "create with a connection", write: unpaused(), want: Hold,
		reason: "no pod starts without its variables"},
	{name: "create with a connection by the controller", write: unpaused(), byController: true, want: Leave,
		reason: "the controller releases by writing"},
	{name: "create without a connection", write: []change{set(radapp.AnnotationEnabled, "true")}, want: Leave,
		reason: "enabling does not change the workload"},
	{name: "create without annotations", write: []change{noAnnotations}, want: Leave,
		reason: "unrelated objects are unaffected"},
	{name: "create opted out", write: unpaused(set(radapp.AnnotationEnabled, "false")), want: Leave,
		reason: "'false' wins"},
	{name: "create opted out with another letter case", write: unpaused(set(radapp.AnnotationEnabled, "False")), want: Leave,
		reason: "the case of the value does not matter"},
	{name: "create paused", write: userPaused(), want: Leave,
		reason: "the user paused it"},
	{name: "create a copy of a held object", write: held(), want: Hold,
		reason: "the copy is held until its own data is injected"},
	{name: "create with a copied mark, not paused", write: unpaused(mark), want: Hold,
		reason: "the mark proves nothing"},

	{name: "create a rendered Deployment", write: unpaused(rendered), want: Leave, reason: "it already has its data"},
	{name: "annotate a rendered Deployment", old: []change{rendered}, write: []change{connect("redis", "db"), image("2")}, want: Leave,
		reason: "the controller would never release it"},
	{name: "a Deployment of a recipe",
		write:  unpaused(set(radapp.AnnotationOwner, "/planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/c")),
		want:   Hold,
		reason: "only Deployments rendered for a container are exempt"},

	{name: "nothing changed", old: unpaused(), want: Leave, reason: "nothing to hold"},
	{name: "a label", old: unpaused(), write: []change{func(d *appsv1.Deployment) { d.Labels = map[string]string{"a": "b"} }}, want: Leave,
		reason: "labels do not trigger a rollout"},
	{name: "another annotation", old: unpaused(), write: []change{set("example.com/a", "b")}, want: Leave,
		reason: "it is not a Radial annotation"},
	{name: "scaled through the object", old: unpaused(), write: []change{replicas(3)}, want: Leave,
		reason: "scaling is unaffected"},
	{name: "template changed", old: unpaused(), write: []change{image("2")}, want: Hold, reason: "a rollout needs its data"},
	{name: "restarted", old: unpaused(), write: []change{func(d *appsv1.Deployment) {
		d.Spec.Template.Annotations = map[string]string{"kubectl.kubernetes.io/restartedAt": "now"}
	}}, want: Hold, reason: "a restart is a rollout like any other"},
	{name: "template changed by the controller", old: unpaused(), write: []change{image("2")}, byController: true, want: Leave,
		reason: "the controller's writes are exempt"},
	{name: "template changed, no connection", old: []change{set(radapp.AnnotationEnabled, "true")}, write: []change{image("2")}, want: Leave,
		reason: "nothing to wait for"},
	{name: "connection added to an enabled Deployment", old: []change{set(radapp.AnnotationEnabled, "true")},
		write: []change{connect("redis", "db")}, want: Hold,
		reason: "a change of a connection"},
	{name: "connection added to a plain Deployment", old: []change{noAnnotations}, write: []change{connect("redis", "db")}, want: Hold,
		reason: "a connection implies adoption"},
	{name: "second connection", old: unpaused(), write: []change{connect("queue", "mq")}, want: Hold, reason: "the data changes"},
	{name: "connection to another Recipe", old: unpaused(), write: []change{connect("redis", "cache")}, want: Hold,
		reason: "the data changes"},
	{name: "one of two connections removed", old: unpaused(connect("queue", "mq")),
		write: []change{unset(radapp.AnnotationConnection + "queue")}, want: Hold, reason: "the data changes"},
	{name: "last connection removed", old: unpaused(set("example.com/a", "b")), write: []change{unset(radapp.AnnotationConnection + "redis")},
		want:   Hold,
		reason: "the injected variables are removed in the same rollout"},
	{name: "last annotation removed", old: unpaused(), write: []change{noAnnotations}, want: Hold,
		reason: "the policy must create the annotations map"},
	{name: "last connection removed with a new image", old: unpaused(), write: []change{noAnnotations, image("2")}, want: Hold,
		reason: "one ReplicaSet, not two"},
	{name: "opted out", old: unpaused(), write: []change{set(radapp.AnnotationEnabled, "false")}, want: Leave,
		reason: "opting out works without a controller"},
	{name: "opted out with a new image", old: unpaused(), write: []change{set(radapp.AnnotationEnabled, "false"), image("2")}, want: Leave,
		reason: "opting out works without a controller"},
	{name: "opted in again", old: unpaused(set(radapp.AnnotationEnabled, "false")), write: []change{set(radapp.AnnotationEnabled, "true")},
		want:   Hold,
		reason: "the connections take effect"},
	{name: "connection removed while opted out", old: unpaused(set(radapp.AnnotationEnabled, "false")),
		write: []change{noAnnotations}, want: Leave,
		reason: "the connection had no effect"},
	{name: "application", old: unpaused(), write: []change{set(radapp.AnnotationApplication, "shop")}, want: Hold,
		reason: "the data may change"},
	{name: "environment", old: unpaused(), write: []change{set(radapp.AnnotationEnvironment, "prod")}, want: Hold,
		reason: "the data may change"},
	{name: "containers", old: unpaused(), write: []change{set(radapp.AnnotationContainers, "web")}, want: Hold,
		reason: "the recipients change"},
	{name: "paused by its user", old: unpaused(), write: []change{pause}, want: Leave, reason: "the user's pause is respected"},
	{name: "paused by its user with a new image", old: unpaused(), write: []change{pause, image("2")}, want: Leave,
		reason: "it does not roll out until the user resumes it"},
	{name: "paused by its user under a stale mark", old: unpaused(mark), write: []change{pause}, want: Unmark,
		reason: "a stale mark must not turn the pause into a hold"},
	{name: "written under a stale mark", old: unpaused(mark), write: []change{replicas(2)}, want: Unmark,
		reason: "a mark without a pause has no meaning"},
	{name: "marked by hand", old: unpaused(), write: []change{mark}, want: Unmark, reason: "users cannot set the mark"},
	{name: "new image under a stale mark", old: unpaused(mark), write: []change{image("2")}, want: Hold, reason: "a rollout needs its data"},
	{name: "replaced by a held copy", old: unpaused(), write: []change{pause, mark}, want: Hold,
		reason: "a pause that arrives with the mark is a hold"},
	{name: "rolled back to a template and a mark", old: unpaused(), write: []change{image("0"), mark}, want: Hold,
		reason: "kubectl rollout undo brings annotations back"},

	{name: "Helm creates it", write: inHelmRelease(), want: Hold, withoutPause: true, reason: "Helm would not wait for a paused Deployment"},
	{name: "Helm changes the image", old: inHelmRelease(), write: []change{image("2")}, want: Hold, withoutPause: true,
		reason: "the release may change a Recipe next"},
	{name: "Helm changes a connection", old: inHelmRelease(), write: []change{connect("redis", "cache")}, want: Hold, withoutPause: true,
		reason: "the data changes"},
	{name: "Helm scales it", old: inHelmRelease(), write: []change{replicas(3)}, want: Leave, reason: "scaling is unaffected"},
	{name: "Helm creates it with Recreate", write: inHelmRelease(recreate), want: Hold, withoutPause: true, reason: "Helm must wait"},
	{name: "Helm changes the image with Recreate", old: inHelmRelease(recreate), write: []change{image("2")}, want: Hold, withoutPause: true,
		reason: "Helm must notice pods that fail"},
	{name: "Helm changes the image without replicas", old: inHelmRelease(replicas(0)), write: []change{image("2")}, want: Hold,
		withoutPause: true, reason: "Helm must wait"},
	{name: "Helm changes the image and scales up", old: inHelmRelease(replicas(0)), write: []change{image("2"), replicas(2)}, want: Hold,
		withoutPause: true, reason: "Helm must wait for the pods"},
	{name: "Helm pauses it", old: inHelmRelease(), write: []change{image("2"), pause}, want: Leave, reason: "the user's pause is respected"},
	{name: "Helm resumes it", old: inHelmRelease(pause), write: []change{resume}, want: Hold, withoutPause: true,
		reason: "changes made during the pause need their data"},
	{name: "Helm writes a paused hold", old: inHelmRelease(pause, mark), write: []change{image("2")}, want: Hold,
		withoutPause: true, reason: "Helm must wait"},
	{name: "held revision, scaled", old: heldRevision(), write: []change{replicas(3)}, want: Hold, withoutPause: true,
		reason: "the hold continues"},
	{name: "held revision, replaced without marks", old: heldRevision(), write: []change{unmark, unmarkRevision}, want: Hold,
		withoutPause: true, reason: "only the controller releases"},
	{name: "held revision, changed to Recreate", old: heldRevision(), write: []change{recreate}, want: Hold,
		withoutPause: true, reason: "Helm must wait"},
	{name: "held revision, paused by its user", old: heldRevision(), write: []change{pause}, want: Unmark,
		reason: "the release must not resume it"},

	{name: "a user's pause, new image", old: userPaused(), write: []change{image("2")}, want: Leave, reason: "the user's pause is respected"},
	{name: "a user's pause, connection added", old: userPaused(), write: []change{connect("queue", "mq")}, want: Leave,
		reason: "the user's pause is respected"},
	{name: "a user's pause, copied mark", old: userPaused(), write: []change{mark}, want: Unmark, reason: "a copied mark is not a hold"},
	{name: "a user's pause, resumed", old: userPaused(), write: []change{resume}, want: Hold,
		reason: "changes made during the pause need their data"},
	{name: "a user's pause, resumed with a new image", old: userPaused(), write: []change{resume, image("2")},
		want: Hold, reason: "a rollout needs its data"},
	{name: "a user's pause, resumed by the controller", old: userPaused(), write: []change{resume}, byController: true,
		want: Leave, reason: "the controller's writes are exempt"},

	{name: "held, resumed by hand", old: held(), write: []change{resume}, want: Hold, reason: "only the controller releases"},
	{name: "held, replaced without pause and mark", old: held(), write: []change{resume, unmark}, want: Hold,
		reason: "a re-apply does not release"},
	{name: "held, mark removed", old: held(), write: []change{unmark}, want: Hold,
		reason: "without the mark it would never be released"},
	{name: "held, new image", old: held(), write: []change{image("2")}, want: Hold, reason: "the hold continues"},
	{name: "held, resumed with a new image", old: held(), write: []change{resume, image("2")}, want: Hold, reason: "the hold continues"},
	{name: "held, scaled", old: held(), write: []change{replicas(3)}, want: Hold, reason: "the hold continues"},
	{name: "held, released", old: held(), write: []change{resume, unmark}, byController: true, want: Leave,
		reason: "only the controller releases"},
	{name: "held, connection removed", old: held(), write: []change{unset(radapp.AnnotationConnection + "redis")},
		want: Hold, reason: "the controller removes its fields and releases it"},
	{name: "held without a connection, resumed", old: []change{mark, pause, set(radapp.AnnotationEnabled, "true")},
		write: []change{resume}, want: Leave,
		reason: "removing the connection and resuming works without a controller"},
	{name: "held, opted out", old: held(), write: []change{set(radapp.AnnotationEnabled, "false")}, want: Leave,
		reason: "the controller releases; without it, resume by hand"},
	{name: "held and opted out, resumed", old: held(set(radapp.AnnotationEnabled, "false")), write: []change{resume},
		want: Leave, reason: "opting out works without a controller"},
}

// objects returns the Deployment before and after the write.
func (a admissionCase) objects() (old, object *appsv1.Deployment) {
	if a.old != nil {
		old = deployment(a.old...)
	}
	return old, deployment(append(slices.Clone(a.old), a.write...)...)
}

func admit(byController bool, old, object *appsv1.Deployment) Verdict {
	if old == nil {
		return Admit(byController, nil, observe(object))
	}
	return Admit(byController, observe(old), observe(object))
}

func TestAdmitHoldsRolloutsThatNeedData(t *testing.T) {
	for _, a := range admissionCases {
		t.Run(a.name, func(t *testing.T) {
			old, object := a.objects()
			if got := admit(a.byController, old, object); got != a.want {
				t.Errorf("Admit = %s, want %s: %s", got, a.want, a.reason)
			}
			var before *Snapshot
			if old != nil {
				before = observe(old)
			}
			if got := holdsWithoutPause(before, observe(object)); got != a.withoutPause {
				t.Errorf("holdsWithoutPause = %t, want %t: %s", got, a.withoutPause, a.reason)
			}
		})
	}
	t.Run("an object that is being deleted", func(t *testing.T) {
		d := deployment(unpaused(image("2"))...)
		d.DeletionTimestamp = &metav1.Time{}
		if got := admit(false, deployment(unpaused()...), d); got != Leave {
			t.Errorf("Admit = %s, want leave", got)
		}
	})
}

// Only the first apply that sets spec.paused on a held object turns the hold into the user's pause.
func TestAdmitRecognizesAppliedPause(t *testing.T) {
	applies := func(manager, operation, fields string) change {
		return func(d *appsv1.Deployment) {
			d.ManagedFields = append(d.ManagedFields, metav1.ManagedFieldsEntry{
				Manager: manager, Operation: metav1.ManagedFieldsOperationType(operation), FieldsV1: metav1.NewFieldsV1(fields)})
		}
	}
	const declared, silent = `{"f:spec":{"f:paused":{}}}`, `{"f:spec":{"f:replicas":{}}}`
	cases := map[string]struct {
		old, write []change
		want       Verdict
	}{
		"first apply of the field":       {held(applies("helm", "Apply", silent)), []change{applies("helm", "Apply", declared)}, Unmark},
		"declared it before":             {held(applies("helm", "Apply", declared)), []change{image("2")}, Hold},
		"declares false":                 {held(), []change{applies("helm", "Apply", declared), resume}, Hold},
		"first apply by another manager": {held(applies("helm", "Apply", declared)), []change{applies("kubectl", "Apply", declared)}, Unmark},
		"an update instead of an apply":  {held(), []change{applies("kubectl", "Update", declared)}, Hold},
	}
	for name, c := range cases {
		if got := admit(false, deployment(c.old...), deployment(append(slices.Clone(c.old), c.write...)...)); got != c.want {
			t.Errorf("%s: Admit = %s, want %s", name, got, c.want)
		}
	}
}

func TestTrimRetainsOnlyRelevantDeployments(t *testing.T) {
	d := deployment(set("example.com/a", "b"))
	d.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}
	cached, err := trim(d)
	if d := cached.(*appsv1.Deployment); err != nil || d.Name != "web" || d.Annotations != nil || len(d.Spec.Template.Spec.Containers) > 0 {
		t.Errorf("trimmed Deployment = %s, want only its name", show(d))
	}
	for name, d := range map[string]*appsv1.Deployment{
		"adopted": deployment(unpaused()...),
		"with a leftover hash": deployment(func(d *appsv1.Deployment) {
			d.Spec.Template.Annotations = map[string]string{connection.HashAnnotation: newHash}
		}),
		"with the finalizer": deployment(func(d *appsv1.Deployment) { d.Finalizers = []string{Finalizer} }),
	} {
		want := d.DeepCopy()
		d.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}
		if cached, err := trim(d); err != nil || cached != any(d) {
			t.Fatalf("a relevant Deployment was trimmed (error: %v)", err)
		}
		if diff := cmp.Diff(want, d); diff != "" {
			t.Errorf("%s (-want +got)\n%s", name, diff)
		}
	}
}

const (
	newHash   = "0123456789abcdef0123456789abcdef"
	oldHash   = "fedcba9876543210fedcba9876543210"
	newSecret = "web-connections-" + newHash
	oldSecret = "web-connections-" + oldHash
)

func ref(secret, name string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
		LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: name}}}
}

func TestPlanVariablesSelectsContainers(t *testing.T) {
	template := corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		InitContainers: []corev1.Container{{Name: "migrate"}},
		Containers: []corev1.Container{
			{Name: "web", Env: []corev1.EnvVar{{Name: "CONNECTION_REDIS_HOST", Value: "custom"}, ref(oldSecret, "CONNECTION_REDIS_URL")}},
			{Name: "proxy"},
		},
	}}
	data := map[string]string{"CONNECTION_REDIS_HOST": "h", "CONNECTION_REDIS_URL": "u"}
	both := []string{"CONNECTION_REDIS_HOST", "CONNECTION_REDIS_URL"}
	cases := map[string]struct {
		reason string
		in     workload.Intent
		want   injection
	}{
		"every container and init container": {
			reason: "absent radapp.io/containers means all of them",
			in:     workload.Intent{Connections: []workload.Connection{{Name: "redis", Recipe: "db"}}},
			want: injection{Secret: newSecret, Hash: newHash,
				Variables:  map[string][]string{"migrate": both, "web": {"CONNECTION_REDIS_URL"}, "proxy": both},
				Overridden: []string{"web: CONNECTION_REDIS_HOST"}},
		},
		"named containers only": {
			reason: "an unknown name is reported and does not affect the others",
			in:     workload.Intent{Connections: []workload.Connection{{Name: "redis", Recipe: "db"}}, Containers: []string{"proxy", "sidecar"}},
			want: injection{Secret: newSecret, Hash: newHash,
				Variables: map[string][]string{"proxy": both}, Unknown: []string{"sidecar"}},
		},
		"no named container exists": {
			reason: "nothing would receive the data",
			in:     workload.Intent{Connections: []workload.Connection{{Name: "redis", Recipe: "db"}}, Containers: []string{"sidecar"}},
			want: injection{Secret: newSecret, Hash: newHash,
				Variables: map[string][]string{}, Unknown: []string{"sidecar"}, NoTarget: true},
		},
		"no connection": {reason: "nothing is injected", in: workload.Intent{Adopted: true}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, planVariables("web", c.in, &template, data, newHash)); diff != "" {
				t.Errorf("%s\n(-want +got)\n%s", c.reason, diff)
			}
		})
	}
}

func TestAppliedToRequiresExactVariablesAndHash(t *testing.T) {
	inj := injection{Secret: newSecret, Hash: newHash, Variables: map[string][]string{"web": {"A", "B"}}}
	template := func(hash string, env ...corev1.EnvVar) *corev1.PodTemplateSpec {
		p := &corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Env: env}}}}
		if hash != "" {
			p.Annotations = map[string]string{connection.HashAnnotation: hash}
		}
		return p
	}
	userVar := corev1.EnvVar{Name: "OWN", Value: "1"}
	a, b := ref(newSecret, "A"), ref(newSecret, "B")
	cases := map[string]struct {
		template *corev1.PodTemplateSpec
		want     bool
	}{
		"complete":                       {template(newHash, userVar, b, a), true},
		"nothing yet":                    {template(""), false},
		"hash without entries":           {template(newHash, userVar), false},
		"entries without hash":           {template("", a, b), false},
		"one missing":                    {template(newHash, a), false},
		"one too many":                   {template(newHash, a, b, ref(newSecret, "C")), false},
		"an old Secret":                  {template(newHash, a, ref(oldSecret, "B")), false},
		"a rolled back hash":             {template(oldHash, a, b), false},
		"the user's Secret":              {template(newHash, a, ref("redis-secret", "B")), false},
		"another Deployment's Secret":    {template(newHash, a, ref("webshop-connections-"+newHash, "B")), false},
		"a user's Secret reference, too": {template(newHash, a, b, ref("redis-secret", "URL")), true},
	}
	for name, c := range cases {
		if got := inj.appliedTo("web", c.template); got != c.want {
			t.Errorf("%s: appliedTo = %v, want %v", name, got, c.want)
		}
	}
	if !(injection{}).appliedTo("web", template("", userVar)) || (injection{}).appliedTo("web", template("", a)) {
		t.Error("an empty injection must match exactly the templates without injected variables")
	}
}

func TestInjectedBeforeAcceptsOutdatedData(t *testing.T) {
	in := workload.Intent{Connections: []workload.Connection{{Name: "redis", Recipe: "db"}}}
	with := deployment()
	with.Spec.Template.Annotations = map[string]string{connection.HashAnnotation: oldHash}
	with.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{ref(oldSecret, "A")}
	if !injectedBefore("web", in, &with.Spec.Template) {
		t.Error("injectedBefore = false for outdated data, want true: every new value would pause the Deployment")
	}
	if injectedBefore("web", in, &deployment().Spec.Template) {
		t.Error("injectedBefore = true for a plain template, want false: pods would start without their variables")
	}
	forged := deployment()
	forged.Spec.Template.Annotations = map[string]string{connection.HashAnnotation: oldHash}
	if injectedBefore("web", in, &forged.Spec.Template) {
		t.Error("injectedBefore = true for a hash without variables, want false")
	}
	none := deployment()
	none.Spec.Template.Annotations = map[string]string{connection.HashAnnotation: connection.EmptyHash}
	if !injectedBefore("web", in, &none.Spec.Template) {
		t.Error("injectedBefore = false for connections without data, want true")
	}
}

func TestObservedHashCoversTemplateAndUserAnnotations(t *testing.T) {
	base := deployment(unpaused()...)
	if observe(deployment(unpaused(set(radapp.AnnotationStatus, "x"), mark,
		pause, replicas(4))...)).observedHash != observe(base).observedHash {
		t.Error("the status, the hold or the replica count changed the hash")
	}
	for name, c := range map[string]change{
		"template": image("2"), "connection": connect("redis", "other"), "application": set(radapp.AnnotationApplication, "a"),
	} {
		if observe(deployment(unpaused(c)...)).observedHash == observe(base).observedHash {
			t.Errorf("the hash does not cover the %s", name)
		}
	}
}
