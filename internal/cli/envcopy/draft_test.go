package envcopy

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/core"
)

func TestCopyTakesOnlyListedProperties(t *testing.T) {
	const recipe = `"templateKind":"template","templatePath":"r.test/a@sha256:0"`
	const constrained = `{"rules":[{"rule":"true"}],"lockedParameters":{"A.B/*":["a"]},
		"recipes":{"A.B/c":{"n":{` + recipe + `,"rules":[{"rule":"true"}],"lockedParameters":["b"],"secretParameters":["c"]}}}}`
	const chart = `{"recipes":{"A.B/c":{"n":{"templateKind":"helm","templatePath":"https://h.test/c?version=^1",
		"outputs":{"port":1,"secrets":{"url":"pg://u:{{Secret:data.p}}@host"}}}}}}`
	withParameters := func(parameters string) string {
		return `{"recipes":{"A.B/c":{"n":{` + recipe + `,"parameters":{` + parameters + `}}}}}`
	}
	for name, c := range map[string]struct{ source, want, omitted string }{
		"empty values":       {withParameters(`"a":"","b":{},"c":false`), withParameters(`"a":"","b":{},"c":false`), ""},
		"a sealed parameter": {withParameters(`"a":1,"b":null`), withParameters(`"a":1`), "recipes.A.B/c.n.parameters.b"},
		"a sealed field": {withParameters(`"a":{"b":{"c":"[secret]"},"d":null}`), withParameters(`"a":{"b":{},"d":null}`),
			"recipes.A.B/c.n.parameters.a.b.c"},
		"a sealed output": {`{"recipes":{"A.B/c":{"n":{"outputs":{"port":1,"secrets":{"key":null}}}}}}`,
			`{"recipes":{"A.B/c":{"n":{"outputs":{"port":1,"secrets":{}}}}}}`, "recipes.A.B/c.n.outputs.secrets.key"},
		"a link to secrets": {withParameters(`"a":1,"b":{"x":["/PLANES/radius/local/resourceGroups/g"]}`), withParameters(`"a":1`),
			"recipes.A.B/c.n.parameters.b"},
		"a URL with a login":      {`{"recipeParameters":{"A.B/c":{"url":"pg://u:p@host/db"}}}`, `{}`, "recipeParameters.A.B/c.url"},
		"an address with a token": {`{"recipes":{"A.B/c":{"n":{"templatePath":"https://h.test/m.zip?sig=x"}}}}`, `{}`, "recipes.A.B/c.n"},
		"a chart with outputs":    {chart, chart, ""},
		"an output with a login": {`{"recipes":{"A.B/c":{"n":{"outputs":{"url":"pg://u:p@{{Service:metadata.name}}"}}}}}`, `{}`,
			"recipes.A.B/c.n.outputs"},
		"rules and locks":     {constrained, constrained, ""},
		"an unknown property": {`{"future":{"role":"r"},"simulated":true}`, `{"simulated":true}`, "future"},
		"the location": {`{"compute":{"cluster":"east","namespace":"n","identity":{"kind":"k"}},"allowedNamespaces":["*"],"defaultGroup":"g"}`,
			`{"compute":{"cluster":"east"}}`, "compute.identity"},
		"cloud scopes": {`{"providers":{"aws":{"scope":"s"},"kubernetes":{"namespace":"n"}}}`, `{}`, "providers.aws"},
		"settings of drivers": {
			`{"recipeConfig":{"bicep":{"signatureKeys":{"r":["k"]},"authentication":{"r":{}}},"terraform":{"backend":{"type":"s3"}}}}`,
			`{"recipeConfig":{"bicep":{"signatureKeys":{"r":["k"]}}}}`, "recipeConfig.bicep.authentication recipeConfig.terraform.backend"},
		"extensions": {`{"extensions":[{"kind":"kubernetesMetadata"},{"kind":"kubernetesNamespace","namespace":"n"}]}`,
			`{"extensions":[{"kind":"kubernetesMetadata"}]}`, "extensions.kubernetesNamespace"},
	} {
		var source, want map[string]any
		if json.Unmarshal([]byte(c.source), &source) != nil || json.Unmarshal([]byte(c.want), &want) != nil {
			t.Fatalf("%s: invalid JSON", name)
		}
		got := FromProperties(source, core.GroupID("g").Resource("Applications.Core/environments", "e"))
		var omitted []string
		for _, o := range got.Omitted {
			omitted = append(omitted, o.Property)
		}
		if !envsettings.SameValue(got.Properties, want) || !slices.Equal(omitted, strings.Fields(c.omitted)) {
			t.Errorf("%s: got %v without %q, want %s without %q", name, got.Properties, omitted, c.want, c.omitted)
		}
	}
}
