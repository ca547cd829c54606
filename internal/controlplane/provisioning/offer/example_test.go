package offer

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestExampleReadsSecretsFromASecret(t *testing.T) {
	compiled, err := manifest.Compile([]byte(`{"type": "object", "properties": {"size": {"type": "string"},
		"password": {"type": "string", "x-radius-sensitive": true}, "login": {"type": "object", "x-radius-sensitive": true}}}`))
	if err != nil {
		t.Fatal(err)
	}
	e := example{version: &manifest.TypeVersion{Schema: compiled}, name: "db"}
	parameters := map[string]any{"size": "S", "password": "x", "login": map[string]any{}, "token": "x", "seed": "x", "zone": "x"}
	declared := recipe.Description{Required: map[string]json.RawMessage{
		"token": []byte(`{"type": "secureString"}`), "seed": []byte(`{"type": "string", "secure": true}`), "zone": []byte(`{"type": "string"}`),
	}}

	keys := map[string]any{"password": "password", "seed": "seed", "token": "token"}
	if diff := cmp.Diff([]any{map[string]any{"secretName": "db-parameters", "keys": keys}}, e.takeSecrets(parameters, declared)); diff != "" {
		t.Errorf("parametersFrom (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string]any{"size": "S", "login": map[string]any{}, "zone": "x"}, parameters); diff != "" {
		t.Errorf("parameters (-want +got):\n%s", diff)
	}
	for _, want := range []string{"can read the Recipe sees login", "kubectl create secret generic db-parameters --from-literal=password="} {
		if notes := strings.Join(e.notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}
