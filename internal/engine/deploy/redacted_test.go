package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
)

// withSecretProperties compiles declarations after a resource db, whose properties with "secret" in their paths are secrets.
func withSecretProperties(t *testing.T, declarations string) string {
	t.Helper()
	const db = `resource db 'Test.X/sync@2025-01-01' = {
		name: 'db'
		properties: { host: 'h', unset: null, secret: null, secretList: [null], inner: { secret: null } }
	}
	var p = db.properties
	func url(v any) string => 'u:${v}@h'
	`
	result := bicep.Compile(&bicep.MemoryHost{Files: map[string]string{
		"main.bicep":     db + strings.ReplaceAll(declarations, "; ", "\n"),
		"echo.bicep":     "param v any\noutput v any = v",
		"hidden.bicep":   "@secure()\nparam v string?\n@secure()\noutput v string? = v",
		"text.bicep":     "param v string?\noutput v string = 'u:${v}'",
		"field.bicep":    "param v object\noutput v string = 'u:${v.secret}'",
		"required.bicep": "param v string",
		"empty.bicep":    "param v string = ''",
		"default.bicep":  "param v string = 'd'\noutput v string = v",
	}}, "main.bicep")
	if result.Template == nil {
		t.Fatalf("cannot compile %s: %v", declarations, result.Diagnostics)
	}
	return string(result.Template)
}

func passTo(module, value string) string {
	return "module m '" + module + ".bicep' = { name: 'm', params: { v: " + value + " } }; "
}

func TestSecretThatReadsAsNullNeverBecomesText(t *testing.T) {
	sources := []string{
		passTo("text", "p.secret"), passTo("field", "p"), passTo("required", "p.secret"), passTo("empty", "p.secret"),
		passTo("echo", "p.secret") + "output o string = '${m.outputs.v}!'",
		passTo("echo", "p") + "output o string = '${m.outputs.v.secret}!'",
		passTo("echo", "p") + "output o string = '${m.outputs.v.?token}!'",
		passTo("hidden", "p.secret") + "output o string = '${m.outputs.?v}!'",
		"resource web 'Test.X/sync@2025-01-01' = { name: 'web', properties: { url: 'u:${p.secret}' } }",
		"param n string = 'db'; resource same 'Test.X/sync@2025-01-01' existing = { name: n, dependsOn: [db] }; " +
			"output o string = '${same.properties.secret}!'",
	}
	for _, expression := range []string{
		"'u:${p.secret}@h'", "'${p.?secret}!'", "'${p['secret']}!'", "'${p.inner.secret}!'", "'${p.secretList[0]}!'",
		"'${p.?secret.?part}!'", "p.secret.part", "'${p.?token}!'", "p.token", "'${p.secret ?? p.unset}!'", "'${true ? p.secret : 1}!'",
		"concat('a', p.secret)", "format('{0}', p.secret)", "string(p.secret)", "string({ password: p.secret })", "string([p.secret])",
		"join(['a', p.secret], ':')", "join(p.secretList, ':')", "replace('a', 'a', p.secret)", "base64(p.secret)", "dataUri(p.secret)",
		"uri('https://h', p.secret)", "uriComponent(p.secret)", "toLower(p.secret)", "trim(p.secret)", "padLeft(p.secret, 3)",
		"guid(p.secret)", "uniqueString(p.secret)", "buildUri({ scheme: 'https', host: 'h', query: p.secret })", "url(p.secret)",
		"map(p.secretList, s => '${s}!')", "map(items(p.inner), i => '${i.key}=${i.value}')", "mapValues(p.inner, v => '${v}!')",
		"reduce([p.secret], '', (a, b) => '${a}${b}')", "url(union(p, { a: 1 }).secret)", "url({ ...p }.secret)",
		"'${first(p.secretList)}!'", "'${reference(db.id, '2025-01-01').secret}!'",
	} {
		sources = append(sources, "output o any = "+expression)
	}

	for _, source := range sources {
		s := newFixture(t)
		_, err := s.e.Deploy(t.Context(), s.request(withSecretProperties(t, source)))
		if err == nil || !strings.Contains(err.Error(), "Test.X/sync db") || !strings.Contains(err.Error(), "listSecrets()") {
			t.Errorf("%s: got %v, want an error that names the resource and listSecrets()", source, err)
		}
	}
}

func TestSecretThatReadsAsNullIsOtherwiseNull(t *testing.T) {
	for _, c := range []struct {
		declarations, value, want string
		warns                     bool
	}{
		{"", "p.secret", `null`, true},
		{"", "p.?token", `null`, true},
		{"", "p.inner", `{"secret":null}`, true},
		{"", "string(p.inner)", `"{\"secret\":null}"`, true},
		{"", "concat(p.secretList, [1])", `[null,1]`, true},
		{passTo("echo", "p.secret"), "m.outputs.v == null", `true`, true},
		{passTo("default", "p.secret"), "m.outputs.v", `"d"`, true},
		{"resource web 'Test.X/sync@2025-01-01' = { name: 'web', properties: { env: p.inner } }; ", "1", `1`, true},

		{"", "'${p.secret ?? 'none'}:${p.?token ?? ''}'", `"none:"`, false},
		{"", "[p.secret == null, null != p.secret, p.secret == p.unset, p.secret == '', empty(p.secret)]", `[true,false,true,false,true]`, false},
		{"", "p.secret == null ? 'none' : 'u:${p.secret}'", `"none"`, false},
		{"", "[contains(p, 'secret'), contains(p, 'token'), contains(p.secretList, null), length(p)]", `[true,false,true,5]`, false},
		{"", "union({ secret: 'own' }, p.inner)", `{"secret":"own"}`, false},
		{"", "'${p.host}${p.unset}${p.?other}'", `"h"`, false},
	} {
		res := newFixture(t).mustDeploy(withSecretProperties(t, c.declarations+"output o any = "+c.value))
		if got := string(mustJSON(res.Outputs[0].Value)); got != c.want {
			t.Errorf("%s%s = %s, want %s", c.declarations, c.value, got, c.want)
		}
		if got := strings.Join(res.Warnings, "\n"); strings.Contains(got, "is passed on as null: read it with listSecrets()") != c.warns {
			t.Errorf("%s%s: got the warnings %q, want one: %t", c.declarations, c.value, got, c.warns)
		}
	}
}
