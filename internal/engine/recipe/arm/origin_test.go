//go:build integration

package arm_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/runtime/redact"
)

// The template gets its secret through the expression SECRET. The values in lower case do not depend on it.
const lookalikes = `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
 "imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"kubeConfig":"","namespace":""}}},
 "parameters":{"context":{"type":"object"},"login":{"type":"securestring","defaultValue":""},"user":{"type":"string"}},
 "resources":{
  "svc":{"import":"k","type":"core/Service@v1","properties":{"metadata":{"name":"postgres"},"spec":{"ports":[{"port":5432}]}}},
  "map":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"settings"},
   "data":{"mode":"postgres","copy":"[SECRET]","line":"[concat('user app ', SECRET)]"}}}},
 "outputs":{"result":{"type":"object","value":{
  "secrets":{"password":"[SECRET]","url":"[format('postgres://app:{0}@db/x', SECRET)]","admin":"postgres://root:postgres@db/x"},"values":{
  "host":"[format('postgres.{0}.svc', parameters('context').runtime.kubernetes.namespace)]",
  "service":"[concat(reference('svc').metadata.name, '.', reference('svc').metadata.namespace)]",
  "port":"[reference('svc').spec.ports[0].port]", "mode":"[reference('map').data.mode]", "scheme":"postgres://db",
  "database":"[parameters('context').resource.properties.database]", "user":"[parameters('user')]", "nested":{"names":["orders_db"]},
  "Direct":"[concat('x ', SECRET)]", "Copy":"[reference('map').data.copy]", "Line":"[reference('map').data.line]",
  "Whole":"[reference('map').data]", "Joined":"[concat('x-', reference('map').data.copy)]"}}}}}`

func TestOnlyValuesComputedFromASecretAreSealed(t *testing.T) {
	b := newFixture(t)
	for _, source := range []string{"parameters('login')", "parameters('context').resource.properties.key"} {
		b.writeTemplate([]byte(strings.ReplaceAll(lookalikes, "SECRET", source)))
		for _, secret := range []string{"postgres", "5432", "orders_db", "hunter2"} {
			ctx, known := redact.With(t.Context())
			parameters := map[string]any{"user": secret}
			properties := map[string]any{"database": secret, "recipe": map[string]any{"parameters": parameters}}
			if strings.Contains(source, "login") {
				parameters["login"] = secret
			} else {
				properties["key"] = secret
				known.Add(map[string]any{"key": secret})
			}
			res, err := b.engine.Execute(ctx, b.request("Test.X/things", properties))
			if err != nil {
				t.Fatal(err)
			}
			public, sealed := slices.Sorted(maps.Keys(res.Values)), slices.Sorted(slices.Values(res.Sealed))
			if strings.Join(public, " ") != "database host mode nested port scheme service user" ||
				strings.Join(sealed, " ") != "Copy Direct Joined Line Whole" {
				t.Errorf("%s is %q: %q are public and %q sealed, want those in lower case public", source, secret, public, sealed)
			}
		}
	}
}
