package lint_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
)

func TestRulesMarkTheirFindings(t *testing.T) {
	const (
		db     = "resource db 'A.B/dbs@2020-01-01' = { name: 'db' }\n"
		other  = "resource other 'A.B/dbs@2020-01-01' = "
		secret = "@secure()\nparam key string\n"
		login  = "param login {\n@secure()\nkey: string\nuser: string\n}\n"
	)
	for _, test := range []struct{ rule, source, want string }{
		{"no-unused-params", "param a int\nparam b int = a", "b"},
		{"no-unused-vars", "var a = 1\n@export()\nvar b = 1\n#disable-next-line no-unused-vars\nvar c = 1", "a"},
		{"no-unused-types", "type a = int\ntype b = a", "b"},
		{"no-unused-imports", "import { one as uno } from 'lib.bicep'", "uno"},
		{"no-unused-existing-resources", db + "resource old 'A.B/c@2020-01-01' existing = { name: 'a' }", "old"},
		{"secure-parameter-default", "@secure()\nparam a string = 'x'\n@secure()\nparam b string = newGuid()", "= 'x'"},
		{"secure-secrets-in-params", secret + "param dbPassword string\nparam secretName string\nparam b string = key", "dbPassword; b"},
		{"outputs-should-not-contain-secrets", secret + "output a string = key\n@secure()\noutput b string = key", "key"},
		{"outputs-should-not-contain-secrets", login + "output a array = [login.user, login.key, login]", "key; login"},
		{"outputs-should-not-contain-secrets", db + "output a object = db.listKeys()", "db.listKeys()"},
		{"adminusername-should-not-be-literal", other + "{ name: 'a', properties: { adminUsername: 'root' } }", "'root'"},
		{"no-unnecessary-dependson", db + "var id = db.id\n" + other + "{ name: id, dependsOn: [db] }", "db"},
		{"no-unnecessary-dependson", db + other + "{ name: 'a', dependsOn: [db] }", ""},
		{"use-stable-resource-identifiers", "param now string = utcNow()\n" + other + "{ name: now }", "now"},
		{"use-parent-property", db + "resource c 'A.B/dbs/c@2020-01-01' = { name: '${db.name}/c' }", "'${db.name}/c'"},
		{"prefer-interpolation", "var a = [concat('a', 'b'), concat([1], [2])]", "concat('a', 'b')"},
		{"simplify-interpolation", "param s string\nvar a = { '${s}': '${1}', b: '${s}' }", "'${s}'"},
		{"simplify-json-null", "var a = json('null')", "json('null')"},
		{"prefer-unquoted-property-names", "var a = { 'b': 1, 'c-d': 2 }\nvar b = a['b']", "'b'; ['b']"},
		{"use-safe-access", "param p object\nvar a = contains(p, 'b') ? p.b : 1", "contains(p, 'b') ? p.b : 1"},
		{"use-safe-access", "param p { a: int? }\nvar a = [p.a, p.?a, p.a!]", "p.a"},
		{"no-explicit-any", "param p any = any(1)", "any"},
		{"use-user-defined-types", "param p object", ""},
		{"no-conflicting-metadata", "@description('a')\n@metadata({ description: 'b' })\nparam p int", "description"},
		{"max-outputs", strings.Repeat("output a int = 1\n", 65), "a"},
	} {
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": test.source, "lib.bicep": "@export()\nvar one = 1"}}
		var marked []string
		for _, d := range bicep.Compile(host, "main.bicep").Diagnostics {
			if d.Code == test.rule {
				marked = append(marked, test.source[d.Span.Start:d.Span.End])
			}
		}
		if got := strings.Join(marked, "; "); got != test.want {
			t.Errorf("%s marks %q, want %q in:\n%s", test.rule, got, test.want, test.source)
		}
	}
}

func TestConfigurationSetsTheLevels(t *testing.T) {
	for settings, want := range map[string]string{
		`{}`:                 "warning",
		`{"enabled": false}`: "",
		`{"rules": {"no-unused-params": {"level": "off"}}}`:        "",
		`{"rules": {"no-unused-params": {"level": "error"}}}`:      "error",
		`{"rules": {"use-user-defined-types": {"level": "info"}}}`: "warning info",
	} {
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": "param p object"}}
		if err := json.Unmarshal([]byte(settings), &host.Settings.Analyzers.Core); err != nil {
			t.Fatal(err)
		}
		result := bicep.Compile(host, "main.bicep")
		var levels []string
		for _, d := range result.Diagnostics {
			levels = append(levels, d.Severity.String())
		}
		if got := strings.Join(levels, " "); got != want || (result.Template == nil) != (want == "error") {
			t.Errorf("%s: got levels %q and a template of %d bytes, want %q", settings, got, len(result.Template), want)
		}
	}
}
