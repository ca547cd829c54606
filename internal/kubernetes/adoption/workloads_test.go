package adoption

import (
	"fmt"
	"strings"
	"testing"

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

func (k *workloadKind) parse(t *testing.T, ns, spec, pod string) kube.Object {
	o := k.newObject()
	must(t, yaml.UnmarshalStrict([]byte(k.manifest(spec, pod)), o))
	o.SetNamespace(ns)
	return o
}
