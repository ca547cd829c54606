package kubernetes

import (
	"encoding/json"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestLastDefinitionOfAVariableCounts(t *testing.T) {
	const (
		repeated = `[{"name":"A","value":"1"},{"name":"B"},{"name":"A","value":"2"}]`
		unique   = `[{"name":"B"},{"name":"A","value":"2"}]`
	)
	object := func(apiVersion, env string) string {
		return `{"apiVersion":"` + apiVersion + `","kind":"Deployment","spec":{"template":{"spec":{"containers":[{"env":` + env + `}]}}}}`
	}
	for apiVersion, want := range map[string]string{"apps/v1": unique, "other.example.com/v1": repeated} {
		var o unstructured.Unstructured
		if err := json.Unmarshal([]byte(object(apiVersion, repeated)), &o.Object); err != nil {
			t.Fatal(err)
		}
		dropOverriddenVariables(&o)
		if got, _ := json.Marshal(o.Object); string(got) != object(apiVersion, want) {
			t.Errorf("%s: got %s, want the variables %s", apiVersion, got, want)
		}
	}
}
