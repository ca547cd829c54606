package env

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

func storedResource(t *testing.T, resourceType, name, properties string) resolve.Resource {
	t.Helper()
	id := core.GroupID("g").Resource(resourceType, name)
	r := &arm.Resource{ID: id.String(), Name: name, Type: resourceType}
	if err := document.Unmarshal([]byte(properties), &r.Properties); err != nil {
		t.Fatal(err)
	}
	return resolve.Resource{Resource: r, ParsedID: id, APIVersion: "v"}
}

func TestExportHasEveryPropertyButSecretsAndStatus(t *testing.T) {
	const environment, settings = "Applications.Core/environments", "Radius.Core/terraformSettings"
	recipe := func(fields string) string { return `{"recipes":{"A.B/c":{"n":{` + fields + `}}}}` }
	for name, c := range map[string]struct{ resourceType, properties, want, warning string }{
		"a property that is added later": {environment, `{"future":{"limit":3}}`, "future: { limit: 3 }", ""},
		"a status":                       {environment, `{"status":{"a":"canary"},"provisioningState":"canary"}`, "properties: {}", ""},
		"a sealed parameter":             {environment, recipe(`"parameters":{"p":null}`), "p: secrets[?'e.recipes.A.B/c.n.parameters.p'] }", ""},
		"a sealed field": {environment, `{"recipeParameters":{"t":{"p":{"a":"[secret]","b":null}}}}`,
			"a: secrets[?'e.recipeParameters.t.p.a'] ?? '[secret]' b: '[null]'", ""},
		"nulls in a list":  {environment, `{"recipeParameters":{"t":{"p":[null,{"a":null}]}}}`, "p: [ null { a: '[null]' } ]", ""},
		"a null elsewhere": {settings, `{"providers":{"db":[{"a":null}]}}`, "a: null", "Applying the file removes it"},
		"two secrets with one path": {environment, `{"recipeParameters":{"t":{"a":{"b":"[secret]"},"a.b":null}}}`,
			"'a.b': secrets[?'e.recipeParameters.t.a.b_2']", ""},
		"a sealed output": {environment, recipe(`"outputs":{"secrets":{"k":null}}`), "k: secrets[?'e.recipes.A.B/c.n.outputs.secrets.k']", ""},
		"an output that reads a secret": {environment, recipe(`"outputs":{"url":"pg://u:{{Secret:data.p}}@h"}`),
			"url: 'pg://u:{{Secret:data.p}}@h'", ""},
		"an output with a password": {environment, recipe(`"outputs":{"url":"pg://u:canary@h"}`), "url: secrets['e.", "plain text"},
		"an address with a token":   {environment, recipe(`"templatePath":"https://h.test/m.zip?sig=canary"`), ": any }", "plain text"},
		"an address of a git server": {environment, recipe(`"templatePath":"git::ssh://git@h.test/secret?ref=v1"`),
			"'git::ssh://git@h.test/secret?ref=v1'", ""},
		"a variable with a token": {environment, `{"recipeConfig":{"env":{"GH_TOKEN":"canary","MODE":"a"}}}`, "MODE: 'a'", "GH_TOKEN"},
		"a provider's password":   {settings, `{"providers":{"db":[{"password":"canary"}]}}`, "secrets['e.providers.db.0.password']", "plain"},
		"references to secrets": {settings,
			`{"providers":{"db":[{"secrets":{"password":{"key":"k"}}}]},"envSecrets":{"TOKEN":{"key":"k"}},"backend":{"secret":"ns/name"}}`,
			"backend: { secret: 'ns/name' }", ""},
		"secrets of connections from an earlier release": {environment,
			`{"recipes":{"A.B/c":{"n":{}}},"status":{"connectionSecrets":["a.b/c/n"]}}`, "// connectionSecrets: true", "uncomment"},
	} {
		file := newExportFile([]resolve.Resource{storedResource(t, c.resourceType, "e", c.properties)})
		text, warnings := strings.Join(strings.Fields(file.Bicep), " "), strings.Join(file.Warnings, "\n")
		if !strings.Contains(text, c.want) || strings.Contains(text+warnings, "canary") {
			t.Errorf("%s: got %s, want %s and no canary", name, text, c.want)
		}
		if !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("%s: got the warnings %q, want %q", name, warnings, c.warning)
		}
	}
}

func TestExportGivesSimilarNamesDifferentSymbols(t *testing.T) {
	file := newExportFile([]resolve.Resource{
		storedResource(t, "Radius.Core/environments", "a-b", "{}"), storedResource(t, "Applications.Core/environments", "A_b", "{}"),
	})
	if !strings.Contains(file.Bicep, "resource env_A_b '") || !strings.Contains(file.Bicep, "resource env_a_b_2 '") {
		t.Errorf("want the symbols env_A_b and env_a_b_2 in\n%s", file.Bicep)
	}
}
