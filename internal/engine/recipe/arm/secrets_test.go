//go:build integration

package arm_test

import (
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// offering returns a request for a type with a block of secrets, whose recipe has the given result.
func (b *fixture) offering(result string) recipe.Request {
	b.writeTemplate([]byte(templateHeader + `"resources":{},"outputs":{"result":{"type":"object","value":` + result + `}}}`))
	r := b.request("Test.X/things", nil)
	var err error
	r.Schema, err = schema.Compile([]byte(`{"type":"object","properties":{
		"secrets":{"type":"object","properties":{"name":{"type":"string","readOnly":true}}}}}`))
	if err != nil {
		b.Fatal(err)
	}
	return r
}

func TestManagedSecretFollowsTheSecretsOfItsRecipe(t *testing.T) {
	b := newFixture(t)
	for _, step := range []struct {
		name, result string
		legacy       bool
		action       change.Action
		url          string
	}{
		{"a repetition of an earlier release's run", `{"secrets":{"url":"first-secret"}}`, true, "", ""},
		{"the first run", `{"secrets":{"url":"first-secret","no key":"other-secret"}}`, false, change.Create, "first-secret"},
		{"the same secrets", `{"secrets":{"url":"first-secret"}}`, false, change.None, "first-secret"},
		{"a rotation", `{"secrets":{"url":"second-secret"}}`, false, change.Update, "second-secret"},
		{"the recipe's own Secret", `{"values":{"secrets":{"name":"own"}},"secrets":{"url":"second-secret"}}`, false, change.Delete, ""},
	} {
		r := b.offering(step.result)
		r.Legacy = step.legacy
		preview, err := b.engine.Preview(t.Context(), r)
		if err != nil || (len(preview.Changes) == 1) != (step.action != "") || step.action != "" && preview.Changes[0].Action != step.action {
			t.Errorf("%s: got the preview %+v and the error %v, want the action %q", step.name, preview.Changes, err, step.action)
		}
		result, err := b.engine.Execute(t.Context(), r)
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		secret, _ := b.client.CoreV1().Secrets(b.namespace).Get(t.Context(), recipe.ManagedSecretName(r.Resource.ID), metav1.GetOptions{})
		if got := string(secret.Data["url"]); got != step.url || result.ManagedSecret != secret.Name || len(b.inventory) != len(secret.Data) {
			t.Errorf("%s: the Secret %q has %q and the inventory is %v, want %q", step.name, result.ManagedSecret, got, b.inventory, step.url)
		}
	}
}

func TestRunSucceedsWithAWarningIfItsManagedSecretCannotBeCreated(t *testing.T) {
	b := newFixture(t)
	b.namespace += "-missing"
	result, err := b.engine.Execute(t.Context(), b.offering(`{"secrets":{"url":"first-secret"}}`))
	if err != nil || result.ManagedSecret != "" || !strings.Contains(result.Unoffered, b.namespace) {
		t.Errorf("got the Secret %q, the warning %q and the error %v, want only a warning", result.ManagedSecret, result.Unoffered, err)
	}
}

func TestRecipeThatMissesASecretValueIsToldTheSetting(t *testing.T) {
	b := newFixture(t)
	const properties = "parameters('context').resource.connections.db.properties"
	for _, expression := range []string{properties + ".password", "format('u:{0}@h', tryGet(" + properties + ", 'password'))"} {
		r := b.offering(`{"secrets":{"url":"[` + expression + `]"}}`)
		r.Environment.Status = []byte(`{"connectionSecrets":{}}`)
		r.Connections = map[string]core.Resource{"db": {ID: r.Resource.ID, Properties: []byte(`{"host":"h","password":"first-secret"}`)}}
		r.SecretProperties, r.PublicProperties = map[string][]string{"db": {"password"}}, map[string]json.RawMessage{"db": []byte(`{"host":"h"}`)}

		ctx, _ := redact.With(t.Context())
		if _, err := b.engine.Execute(ctx, r); err == nil || !strings.Contains(err.Error(), "password of connection db: if it needs them") {
			t.Errorf("%s: got the error %v, want one that names the value and the setting", expression, err)
		}
	}
}
