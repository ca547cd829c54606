//go:build integration

package helm

import (
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestLayersOfValuesAreMerged(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{
		"values.yaml":      "storage: {enabled: false, size: 1Gi, class: slow, note: none, own: none}\ncontext: {user: 1000}",
		"templates/a.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {v: {{ toJson .Values | quote }}}}",
	})
	f.set("storage", map[string]any{"enabled": true, "size": "2Gi", "class": "fast", "note": "{{context.environment.name}}"})
	f.set("context", recipe.Null)
	own := `{"recipe": {"parameters": {"storage": {"size": "5Gi", "class": null, "own": "{{context.environment.name}}"}}}}`
	if err := json.Unmarshal([]byte(own), &f.properties); err != nil {
		t.Fatal(err)
	}
	version := f.deploy().Definition.ResolvedVersion
	got := must(f.kube.CoreV1().ConfigMaps(f.namespace).Get(f.Context(), "a", metav1.GetOptions{})).Data["v"]
	if want := `{"storage":{"enabled":true,"note":"e","own":"{{context.environment.name}}","size":"5Gi"}}`; got != want || version != "1.0.0" {
		t.Errorf("version %q of the chart got %s, want 1.0.0 to get %s", version, got, want)
	}
}

func TestMarkedSecretBelowAResourcesValuesIsRedacted(t *testing.T) {
	t.Parallel()
	f := newFixture(t, map[string]string{"values.yaml": "login: {}", "templates/a.yaml": "{{ fail (print .Values.login) }}"})
	f.set("login", map[string]any{"code": "hunter2"})
	f.registration["secretParameters"] = []any{"login.code"}
	f.properties = map[string]any{"recipe": map[string]any{"parameters": map[string]any{"login": map[string]any{"user": "ann"}}}}
	if _, err := f.execute(); err == nil || !strings.Contains(err.Error(), "code:[secret] user:ann") {
		t.Errorf("got %v, want an error with the user and without the code", err)
	}
}
