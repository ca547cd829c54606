package unsupported

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func TestAnnotationsAreReportedOnTheUnsupportedController(t *testing.T) {
	const connected = "annotations: {radapp.io/connection-db: db}, "
	owner := func(version, kind string) string {
		return "ownerReferences: [{apiVersion: " + version + ", kind: " + kind + ", name: owner, controller: true}], "
	}
	for name, c := range map[string]struct{ kind, metadata, want string }{
		"bare pod":                     {"Pod", connected, "Pod own"},
		"pod that only uses something": {"Pod", "annotations: {radapp.io/uses-db: db}", "Pod own"},
		"pod with injected data":       {"Pod", "annotations: {radapp.io/connections-hash: a}", ""},
		"pod that opted out":           {"Pod", "annotations: {radapp.io/uses-db: db, radapp.io/enabled: 'false'}", ""},
		"pod of a StatefulSet":         {"Pod", connected + owner("apps/v1", "StatefulSet"), ""},
		"pod of another StatefulSet":   {"Pod", connected + owner("apps.kruise.io/v1beta1", "StatefulSet"), "StatefulSet owner"},
		"pod of a Deployment":          {"Pod", connected + owner("apps/v1", "ReplicaSet") + "labels: {pod-template-hash: a}", ""},
		"pod of another ReplicaSet":    {"Pod", connected + owner("apps/v1", "ReplicaSet"), "ReplicaSet owner"},
		"bare ReplicaSet":              {"ReplicaSet", connected, "ReplicaSet own"},
		"orphaned ReplicaSet":          {"ReplicaSet", "annotations: {radapp.io/enabled: 'true', radapp.io/status: '{}'}", ""},
		"ReplicaSet of a Deployment":   {"ReplicaSet", connected + owner("apps/v1", "Deployment"), ""},
		"ReplicaSet of a Rollout":      {"ReplicaSet", connected + owner("argoproj.io/v1alpha1", "Rollout"), "Rollout owner"},
		"Rollout with an owner":        {"Rollout", connected + owner("example.test/v1", "App"), "Rollout own"},
		"Rollout with a workloadRef":   {"Rollout", "", ""},
	} {
		var item metav1.ObjectMeta
		if err := yaml.Unmarshal([]byte("{name: own, "+c.metadata+"}"), &item); err != nil {
			t.Fatal(err)
		}
		got := ""
		if o, ok := sources[slices.IndexFunc(sources, func(s source) bool { return s.kind == c.kind })].subject(&item); ok && o.Annotated {
			got = o.Kind + " " + o.Name
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
