package adoption

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

const plainPod = `initContainers: [], containers: [{name: web, image: "app:1", envFrom: []}]`

// manifest returns a workload that is named after its kind and connected to the Recipe db.
func (k *workloadKind) manifest(spec, pod string) string {
	name := strings.ToLower(k.Kind)
	switch job := "template: {spec: {restartPolicy: Never, " + pod + "}}"; k {
	case jobKind:
		spec += job
	case cronJobKind:
		spec += `schedule: "0 0 29 2 *", jobTemplate: {spec: {` + job + "}}"
	default:
		spec += fmt.Sprintf("selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {%s}}", name, pod)
	}
	return fmt.Sprintf("apiVersion: %s\nkind: %s\nmetadata: {name: %s, annotations: {radapp.io/connection-redis: db}}\nspec: {%s}\n",
		k.GroupVersion(), k.Kind, name, spec)
}

// Kubernetes rejects a partition beside the strategy Recreate, so a hold would make the StatefulSet invalid.
func TestStatefulSetWithoutPartitionsIsNotHeld(t *testing.T) {
	w := observe(statefulSetKind.parse(t, "shop", "updateStrategy: {type: Recreate},", plainPod))
	if got := Admit(false, nil, w); got != Leave {
		t.Errorf("got the verdict %s, want %s", got, Leave)
	}
}

func TestRevisionIsHeldOnlyWhereAPauseIsNotEnough(t *testing.T) {
	const onDelete, recreate = "updateStrategy: {type: OnDelete},", "updateStrategy: {type: Recreate},"
	const newPod = `containers: [{name: web, image: "app:2"}]`
	for name, c := range map[string]struct {
		kind *workloadKind
		spec string
		// oldPod is empty for a create.
		oldPod string
		want   bool
	}{
		"a new StatefulSet":                   {statefulSetKind, "", "", true},
		"a new StatefulSet with OnDelete":     {statefulSetKind, onDelete, "", true},
		"a new DaemonSet with OnDelete":       {daemonSetKind, onDelete, "", true},
		"a new Deployment":                    {deploymentKind, "", "", false},
		"a new Job":                           {jobKind, "", "", false},
		"a new image in a StatefulSet":        {statefulSetKind, "", plainPod, false},
		"a new image in a DaemonSet":          {daemonSetKind, "", plainPod, false},
		"a new image with OnDelete":           {statefulSetKind, onDelete, plainPod, false},
		"a new image with Recreate":           {statefulSetKind, recreate, plainPod, true},
		"an unchanged template with Recreate": {statefulSetKind, recreate, newPod, false},
	} {
		var old *Snapshot
		if c.oldPod != "" {
			old = observe(c.kind.parse(t, "shop", c.spec, c.oldPod))
		}
		if got := holdsRevision(old, observe(c.kind.parse(t, "shop", c.spec, newPod))); got != c.want {
			t.Errorf("%s: holdsRevision = %t, want %t", name, got, c.want)
		}
	}
}

func TestPodLacksAConnectionOnlyWithoutAnyOfItsVariables(t *testing.T) {
	connections := map[string]map[string]any{"db": {"host": "a", "port": 1}, "queue": {"url": "b"}, "empty": {}}
	inj := injection{Variables: map[string][]string{"web": {"CONNECTION_DB_HOST", "CONNECTION_DB_PORT", "CONNECTION_QUEUE_URL"}}}
	host, url := ref(oldSecret, "CONNECTION_DB_HOST"), ref(oldSecret, "CONNECTION_QUEUE_URL")
	for name, c := range map[string]struct {
		env  []corev1.EnvVar
		want bool
	}{
		"no variables":            {nil, true},
		"one of two connections":  {[]corev1.EnvVar{host}, true},
		"only the user's own":     {[]corev1.EnvVar{host, {Name: url.Name, Value: "own"}}, true},
		"earlier data of the two": {[]corev1.EnvVar{host, url}, false},
	} {
		if got := lacksConnection(&corev1.PodSpec{Containers: []corev1.Container{{Env: c.env}}}, connections, inj); got != c.want {
			t.Errorf("%s: lacksConnection = %t, want %t", name, got, c.want)
		}
	}
}

func (k *workloadKind) parse(t *testing.T, ns, spec, pod string) kube.Object {
	o := k.newObject()
	must(t, yaml.UnmarshalStrict([]byte(k.manifest(spec, pod)), o))
	o.SetNamespace(ns)
	return o
}
