package safeguardtest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestEachSafeguardFindsItsViolation(t *testing.T) {
	const sound = `
- {kind: Service, metadata: {name: a}, spec: {selector: {app: a}}}
- {kind: Service, metadata: {name: b}, spec: {selector: {app: b}}}
- {kind: StorageClass, provisioner: disk.csi.azure.com}
- {kind: ClusterRole, rules: [{apiGroups: [""], resources: [nodes], verbs: [get]}]}
- {kind: Deployment, spec: {replicas: 1, template: {metadata: {labels: {team: a}}, spec: {hostPID: false, containers: [
    {image: "registry:5000/web:1", readinessProbe: {}, livenessProbe: {}, resources: {requests: {cpu: 1, memory: 1Gi}}}]}}}}`
	for _, c := range []struct {
		old, new string
		want     []Rule
	}{
		{"", "", nil},
		{"app: b", "app: a", []Rule{UniqueSelectors}},
		{"disk.csi.azure.com", "kubernetes.io/azure-disk", []Rule{CSIStorage}},
		{"[get]", "[patch]", []Rule{NodeEdits}},
		{"team", "kubernetes.azure.com/mode", []Rule{ReservedLabels}},
		{"web:1", "web", []Rule{PinnedImages}},
		{"web:1", "web:latest", []Rule{PinnedImages}},
		{"hostPID: false", "hostPID: true", []Rule{Baseline}},
		{"livenessProbe", "startupProbe", []Rule{Probes}},
		{"replicas: 1", "replicas: 2", []Rule{Spread}},
		{"cpu: 1, ", "", []Rule{Requests}},
	} {
		var list []map[string]any
		if err := yaml.Unmarshal([]byte(strings.Replace(sound, c.old, c.new, 1)), &list); err != nil {
			t.Fatal(err)
		}
		var objects []*unstructured.Unstructured
		for _, o := range list {
			objects = append(objects, &unstructured.Unstructured{Object: o})
		}
		if got, err := violations(objects); err != nil || !slices.Equal(slices.Collect(maps.Keys(got)), c.want) {
			t.Errorf("with %q: got %v and %v, want %q", c.new, got, err, c.want)
		}
	}
}
