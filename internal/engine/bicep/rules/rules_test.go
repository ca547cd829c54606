package rules_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

const prelude = `
param flag bool
resource db 'A.B/dbs@2020-01-01' = { name: 'db' }
resource many 'A.B/dbs@2020-01-01' = [for i in range(0, 2): { name: 'db${i}' }]
resource vault 'Microsoft.KeyVault/vaults@2020-01-01' existing = { name: 'vault' }
resource late 'A.B/dbs@2020-01-01' existing = { name: db.properties.peer }
module mod 'mod.bicep' = { name: 'mod' }
var state = db.properties
var alias = state
`

const module = `
@secure()
param key string = ''
param plain string = ''
param list array = []
resource db 'A.B/dbs@2020-01-01' = { name: 'inner' }
@secure()
output key string = key
output db resource = db
`

// findings returns the code and the marked text of what the compiler, but not the linter, reports about a source.
func findings(source string) string {
	text := prelude + strings.ReplaceAll(source, "TYPE", "'A.B/dbs@2020-01-01'")
	host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": text, "mod.bicep": module}}
	host.Settings.Analyzers.Core.Enabled = new(false)
	var found []string
	result := bicep.Compile(host, "main.bicep")
	for _, d := range result.Diagnostics {
		if d.Code != "BCP081" && d.Code != "BCP230" { // The resource types of the tests are made up.
			found = append(found, d.Code+" "+result.Files[d.File].Text[d.Span.Start:d.Span.End])
		}
	}
	return strings.Join(found, "; ")
}

type cases map[string]struct{ source, want string }

func (c cases) run(t *testing.T) {
	for name, test := range c {
		if got := findings(test.source); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestValuesMustBeKnownWhenTheyAreNeeded(t *testing.T) {
	cases{
		"identity is known early":  {"resource r TYPE = { name: '${db.name}${many[0].id}${mod.name}${nameof(db)}' }", ""},
		"state in properties":      {"resource r TYPE = { name: 'r', properties: { a: alias } }", ""},
		"state in a name":          {"resource r TYPE = { name: db.properties.a }", "BCP120 db.properties"},
		"state through variables":  {"resource r TYPE = { name: alias.a }", "BCP120 alias"},
		"condition":                {"resource r TYPE = if (many[0].properties.on) { name: 'r' }", "BCP177 many[0].properties"},
		"array of a loop":          {"output o array = [for x in state.list: x]", "BCP178 state"},
		"body of an output loop":   {"output o array = [for x in [1]: state]", ""},
		"whole resource":           {"var v = [for i in [1]: many[i]]", "BCP182 many"},
		"computed property":        {"var v = [for i in [1]: db[flag ? 'id' : 'tags']]", "BCP182 db[flag ? 'id' : 'tags']"},
		"argument of reference":    {"var v = reference(state.id)", "BCP181 state"},
		"function":                 {"func f() object => reference('a')", "BCP341 reference('a')"},
		"id of a late resource":    {"output o string = late.id", ""},
		"late name in a name":      {"resource r TYPE = { name: late.name }", "BCP120 late.name"},
		"late parent":              {"resource r 'A.B/dbs/c@2020-01-01' = { parent: late, name: 'r' }", "BCP120 late"},
		"state of a late one":      {"var v = late.properties", "BCP307 late.properties"},
		"dependency on a late one": {"resource r TYPE = { name: 'r', dependsOn: [late] }", "BCP434 late"},
		"dependency of a late one": {"resource r TYPE existing = { name: state.a, dependsOn: [db] }", "BCP433 dependsOn: [db]"},
	}.run(t)
}

func TestConstructsAreRefusedWhereATemplateCannotExpressThem(t *testing.T) {
	cases{
		"loop in a variable's object": {"var v = { a: [for x in []: 1] }", "BCP138 for"},
		"loop in an expression":       {"resource r TYPE = { name: 'r', properties: any({ a: [for x in []: 1] }) }", "BCP138 for"},
		"nested property loops": {
			"resource r TYPE = { name: 'r', properties: { a: [for x in []: { b: [for y in []: 1] }] } }", "BCP142 for",
		},
		"computed loop name":     {"resource r TYPE = { name: 'r', properties: { '${flag}': [for x in []: 1] } }", "BCP143 '${flag}'"},
		"collection in params":   {"module m 'mod.bicep' = { params: { list: many }, dependsOn: [many] }", ""},
		"collection in a loop":   {"var all = many\noutput o array = [for x in [1]: all]", "BCP144 all"},
		"safe index":             {"var v = many[?0]", "BCP323 ?"},
		"free lambda":            {"var v = [x => 1]", "BCP242 x => 1"},
		"lambda index":           {"var v = map([0], i => many[i].id)", "BCP247 i"},
		"lambda in reference":    {"var v = map(['a'], i => reference(i))", "BCP248 reference(i)"},
		"spread in params":       {"module m 'mod.bicep' = { params: { ...{} } }", "BCP401 ...{}"},
		"spread beside a loop":   {"resource r TYPE = { name: 'r', properties: { ...{}, a: [for x in []: 1] } }", "BCP417 ...{}"},
		"computed params":        {"module m 'mod.bicep' = { params: json('{}') }", "BCP183 json('{}')"},
		"computed parent":        {"resource r 'A.B/dbs/c@2020-01-01' = { parent: flag ? db : db, name: 'r' }", "BCP240 flag ? db : db"},
		"secret to secure":       {"module m 'mod.bicep' = { params: { key: flag ? vault.getSecret('a') : '' } }", ""},
		"secret to plain":        {"module m 'mod.bicep' = { params: { plain: vault.getSecret('a') } }", "BCP180 vault.getSecret('a')"},
		"direct secure output":   {"var v = mod.outputs.key", ""},
		"indirect secure output": {"var m = mod\nvar v = m.outputs.key", "BCP426 key"},
		"returned resource":      {"var v = [mod.outputs.db.id, mod.outputs.db.properties]", "BCP320 mod.outputs.db.properties"},
		"whole body as a type":   {"type t = resourceInput<TYPE>?", "BCP394 resourceInput<'A.B/dbs@2020-01-01'>"},
		"older derived type":     {"type t = resource<TYPE>.name", "BCP409 resource"},
		"experimental assertion": {"assert a = true", "BCP349 assert a = true"},
	}.run(t)
}

func TestNamesMustNotCollide(t *testing.T) {
	cases{
		"same resource":      {"resource r TYPE = { name: 'db' }", "BCP121 'db'; BCP121 'db'"},
		"conditional twin":   {"resource r TYPE = if (flag) { name: 'db' }", ""},
		"other scope":        {"resource r TYPE = { name: 'db', scope: vault }", ""},
		"same module":        {"module m 'mod.bicep' = { name: 'mod', scope: resourceGroup() }", "BCP122 'mod'; BCP122 'mod'"},
		"other group":        {"module m 'mod.bicep' = { name: 'mod', scope: resourceGroup('other') }", ""},
		"invariant loop":     {"resource r TYPE = [for x in [1]: { name: 'r' }]", "BCP179 r"},
		"missing segment":    {"resource r 'A.B/dbs/c@2020-01-01' = { name: 'r' }", "BCP169 'r'"},
		"segment in a child": {"resource r 'A.B/dbs/c@2020-01-01' = { parent: db, name: 'db/r' }", "BCP170 'db/r'"},
		"case":               {"param Flag bool", "BCP353 flag; BCP353 Flag"},
		"case in a type":     {"type t = { a: int, A: int }", "BCP353 a; BCP353 A"},
		"reserved variable":  {"var copy = 1", "BCP239 copy"},
	}.run(t)
}

func TestVariablesThatDoubleAreFollowedOnce(t *testing.T) {
	source := "var v0 = state.a\n"
	for i := range 80 {
		source += fmt.Sprintf("var v%d = '${v%d}${v%[2]d}'\n", i+1, i)
	}
	cases{"chain": {source + "resource r TYPE = { name: v80 }", "BCP120 v80"}}.run(t)
}

func TestWriteOnlyTypeCannotBeExisting(t *testing.T) {
	extension, err := typeindex.Open(fstest.MapFS{
		"index.json": {Data: []byte(`{"resources": {"job@v1": {"$ref": "types.json#/1"}}, "settings": {"name": "jobs", "version": "1"}}`)},
		"types.json": {Data: []byte(`[{"$type": "ObjectType", "name": "job", "properties": {}},
			{"$type": "ResourceType", "name": "job@v1", "body": {"$ref": "#/0"}, "readableScopes": 0, "writableScopes": 8}]`)},
	}, "index.json")
	if err != nil {
		t.Fatal(err)
	}
	host := &bicep.MemoryHost{Extensions: map[string]*typeindex.Extension{"jobs": extension}, Files: map[string]string{
		"main.bicep": "extension jobs\nresource a 'job@v1' existing = {}\nresource b 'job@v1' = { dependsOn: [a] }",
	}}
	if got := bicep.Compile(host, "main.bicep").Diagnostics; len(got) != 1 || got[0].Code != "BCP441" {
		t.Errorf("got %v, want BCP441", got)
	}
}
