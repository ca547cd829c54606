package adoption

import (
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
)

var someSecret = connection.SecretName("web", connection.EmptyHash)

func TestEveryReferenceToAConnectionSecretIsFound(t *testing.T) {
	env := "[{name: a, env: [{name: A, valueFrom: {secretKeyRef: {name: " + someSecret + "}}}]}]"
	pod, job := "{containers: "+env+"}", "{containers: [{envFrom: [{secretRef: {name: a"+jobSecretSuffix+"}}]}]}"
	for name, c := range map[string]struct {
		object         runtime.Object
		manifest, want string
	}{
		"variable":            {&corev1.Pod{}, "spec: " + pod, "active"},
		"init container":      {&corev1.Pod{}, "spec: {initContainers: " + env + "}", "active"},
		"ephemeral container": {&corev1.Pod{}, "spec: {ephemeralContainers: " + env + "}", "active"},
		"volume":              {&corev1.Pod{}, "spec: {volumes: [{secret: {secretName: " + someSecret + "}}]}", "active"},
		"projected volume":    {&corev1.Pod{}, "spec: {volumes: [{projected: {sources: [{secret: {name: " + someSecret + "}}]}}]}", "active"},
		"a user's Secret":     {&corev1.Pod{}, "spec: {volumes: [{secret: {secretName: web-connections-prod}}]}", "none"},
		"pod that has ended":  {&corev1.Pod{}, "{status: {phase: Failed}, spec: " + pod + "}", "none"},
		"pod of a Job":        {&corev1.Pod{}, "spec: " + job, "active"},
		"a Job's own Secret":  {&batchv1.Job{}, "spec: {template: {spec: " + job + "}}", "none"},
		"suspended Job":       {&batchv1.Job{}, "spec: {suspend: true, template: {spec: " + pod + "}}", "active"},
		"completed Job": {
			&batchv1.Job{}, "{status: {conditions: [{type: Complete, status: 'True'}]}, spec: {template: {spec: " + pod + "}}}", "idle",
		},
		"CronJob":          {&batchv1.CronJob{}, "spec: {jobTemplate: {spec: {template: {spec: " + pod + "}}}}", "active"},
		"ReplicaSet":       {&appsv1.ReplicaSet{}, "spec: {replicas: 1, template: {spec: " + pod + "}}", "active"},
		"empty ReplicaSet": {&appsv1.ReplicaSet{}, "spec: {replicas: 0, template: {spec: " + pod + "}}", "idle"},
		"revision":         {&appsv1.ControllerRevision{}, "data: {spec: {template: {spec: " + pod + "}}}", "idle"},
		"other revision":   {&appsv1.ControllerRevision{}, "data: {spec: {template: text}}", "none"},
	} {
		must(t, yaml.Unmarshal([]byte(c.manifest), c.object))
		got := "none"
		if s, ok := podSourceOf(c.object); ok && len(s.connectionSecrets()) > 0 {
			got = map[bool]string{true: "active", false: "idle"}[s.active]
		}
		if got != c.want {
			t.Errorf("%s: the referrer is %s, want %s", name, got, c.want)
		}
	}
}

func TestPodsAreUsersOnlyWithoutTheirTemplate(t *testing.T) {
	var all []referrer
	for _, r := range [][3]string{
		{"ReplicaSet", "replicas", "deployment"}, {"ControllerRevision", "revision", "set"}, {"ControllerRevision", "orphan", ""},
		{"Pod", "a", "replicas"}, {"Pod", "b", "set"}, {"Pod", "bare", ""}, {"Pod", "foreign", "unknown"},
	} {
		all = append(all, referrer{
			kind: appsv1.SchemeGroupVersion.WithKind(r[0]), uid: types.UID(r[1]), controller: types.UID(r[2]), secrets: []string{someSecret},
		})
	}
	var got []types.UID
	for _, r := range usersOf(someSecret, append(all, referrer{uid: "unrelated", secrets: []string{"other"}})) {
		got = append(got, r.uid)
	}
	if want := []types.UID{"replicas", "revision", "orphan", "bare", "foreign"}; !slices.Equal(got, want) {
		t.Errorf("got the users %v, want %v", got, want)
	}
}

func TestSecretIsAttributedByItsAnnotationOrElseItsName(t *testing.T) {
	recipe := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}}
	consumers := []*Snapshot{observe(inNamespace("shop", deployment()))}
	other, ours := connection.SecretName("other", connection.EmptyHash), "uid: u, labels: {"+managedByLabel+": "+FieldManager+"}"
	for name, c := range map[string]struct {
		namespace, secret, metadata string
		want                        bool
	}{
		"of a deleted workload":      {"shop", other, ours + ", annotations: {" + annotationRecipes + ": 'shop/cache,shop/db'}", true},
		"of other Recipes":           {"shop", someSecret, ours + ", annotations: {" + annotationRecipes + ": 'shop/db2,mall/db'}", false},
		"of an earlier release":      {"shop", someSecret, ours, true},
		"gone":                       {"shop", someSecret, "", true},
		"of another workload":        {"shop", other, ours, false},
		"of another namespace":       {"mall", someSecret, ours, false},
		"of a container of the name": {"shop", someSecret, "uid: u", false},
	} {
		var s corev1.Secret
		must(t, yaml.Unmarshal(fmt.Appendf(nil, "metadata: {namespace: %s, name: %s, %s}", c.namespace, c.secret, c.metadata), &s))
		if got := hasDataOf(&s, recipe, consumers); got != c.want {
			t.Errorf("a Secret %s has the Recipe's data: %t, want %t", name, got, c.want)
		}
	}
}

func TestOnlyInjectedVariablesMoveToMatchOrphans(t *testing.T) {
	spec := func(names string) *corev1.PodSpec {
		spec := deployment().Spec.Template.Spec
		for _, name := range names {
			e := corev1.EnvVar{Name: string(name)}
			if name >= 'X' {
				e = ref(someSecret, e.Name)
			}
			spec.Containers[0].Env = append(spec.Containers[0].Env, e)
		}
		return &spec
	}
	w := observe(deployment(func(d *appsv1.Deployment) { d.Spec.Template.Spec = *spec("ABXY") }))
	for order, want := range map[string]string{
		"ABXY": "0 true", "AYXB": "1 true", "AXYBC": "1 true", "BAXY": "0 false", "ABX": "0 false", "AXY": "0 false",
	} {
		if ops, ok := w.orderLike(spec(order)); fmt.Sprint(len(ops), ok) != want {
			t.Errorf("order %s: got %d operations and %t, want %s", order, len(ops), ok, want)
		}
	}
}
