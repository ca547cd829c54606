package deploy

import (
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/bicep"
)

// compileBicep compiles a program in which "; " separates declarations.
func compileBicep(t *testing.T, source string) string {
	t.Helper()
	host := &bicep.MemoryHost{Files: map[string]string{
		"main.bicep":  strings.ReplaceAll(source, "; ", "\n"),
		"echo.bicep":  "param v any = 1\nparam copy int?\noutput v any = v\noutput c int? = copy",
		"key.bicep":   "@secure()\nparam v string = 'k'\n@secure()\noutput v string = v\noutput n int = 1",
		"lib.bicep":   "@export()\nvar u = [for i in [1]: i]\n@export()\ntype n = int\n@export()\nfunc f(x n) n => x + u[0]",
		"group.bicep": "output name string = resourceGroup().name",
		"data.json":   `{"copy": ["[x]", 1.5]}`,
	}}
	host.Settings.Features = map[string]bool{"userDefinedConstraints": strings.Contains(source, "@validate")}
	result := bicep.Compile(host, "main.bicep")
	if result.Template == nil {
		t.Fatal(result.Diagnostics)
	}
	return string(result.Template)
}

const (
	bicepData    = "param t object = {l: [1, 2, 3], m: [{k: [4, 5]}], n: null}"
	bicepThing   = "resource r 'Test.X/sync@2025-01-01' "
	bicepMissing = "@nullIfNotFound(); " + bicepThing + "existing = {name: 'none'}"
	bicepSkipped = "extension kubernetes with {namespace: 'ns'}; param on bool = false; " +
		"resource c 'core/ConfigMap@v1' = if (on) {metadata: {name: 'c'}}"
)

// bicepValues lists declarations, the items of an array that uses them, and the values of the items as JSON.
var bicepValues = []struct{ declarations, items, want string }{
	{bicepData, "t.?l[^1], t.?x[^1], t.l[^3], t.l[?^4], t.n[?^1], t.l[?7]", "3,null,1,null,null,null"},
	{bicepData, "t.m[?^1].k[^2], t.m[?^2].k, t.?m[^1].k[1], t.?x[?^1]", "4,null,5,null"},
	{bicepData, "...t.l, {...t.m[0], '${t.l[0]}': t.n ?? 0}, nameof(t)", `1,2,3,{"1":0,"k":[4,5]},"t"`},
	{"", "7 / 2, -7 % 2, 9007199254740993 + 2, -(2 * 3), 'a' =~ 'A', 1 != 1 || !(2 <= 1)", "3,-1,9007199254740995,-6,true,true"},
	{"", `'[a]', '[[a]', '[', '{${1}}\'${true}', {'[k]': 1, copy: 2}`, `"[a]","[[a]","[","{1}'True",{"[k]":1,"copy":2}`},
	{"param p string = loadJsonContent('data.json').copy[0]", "p", `"[x]"`},
	{"import * as l from 'lib.bicep'; param p array = l.u", "p", "[1]"},
	{"var outputs = {a: {metadata: {name: 'x'}}}", "outputs.a.metadata.name", `"x"`},
	{"var v = [for (x, i) in ['a']: '[${x}${i}]']; var w = [for x in v: [null]]", "v, w", `["[a0]"],[[null]]`},
	{"", "loadJsonContent('data.json')", `{"copy":["[x]",1.5]}`},
	{"import * as l from 'lib.bicep'; param p l.n = 2", "l.f(p)", "3"},
	{"param p any = null; func f(x any) any => x; param q {a: any} = {a: null}", "f(p), q.a", "null,null"},
	{"type a = int; type b = a?; param p b; param q {x: b} = {}", "p, q.?x", "null,null"},
	{"param p '[a]' | 'b' = '[a]'; param q ({copy: '[a]'} | 1)[] = [{copy: '[a]'}]", "p, q", `"[a]",[{"copy":"[a]"}]`},
	{"type a = {'x/y': [int, string], '5%': int}; param p a['x/y'][1] = 's'; param q a['5%'] = 1", "p, q", `"s",1`},
	{"@discriminator('k'); type u = {k: 'a'} | {k: 'b', *: int}; param p u = {k: 'b', n: 1}", "p.k", `"b"`},
	{"extension az; " + bicepThing + "= {name: 'a', properties: {v: 1}}", "r.properties.v", "1"},
	{"extension sys", "sys.length('a')", "1"},
	{"metadata m = 'x'", "deployment().properties.template.metadata.m, resourceGroup().name", `"x","g"`},
	{"module m 'echo.bicep' = {params: {v: null, copy: 2}}", "m.outputs.v, m.outputs.?c", "1,2"},
	{"module m 'echo.bicep' = {params: {v: [for i in [1]: {n: i}], copy: null}}", "m.outputs.v, m.outputs.?c", `[{"n":1}],null`},
	{"module m 'echo.bicep' = [for i in [1, 2]: {params: {v: i}}]", "m[^1].outputs.v, map(m, x => x.outputs.v)", "2,[1,2]"},
	{"module m 'echo.bicep' = [for i in [1]: {name: 'n${i}'}]", "m[0].name, m[0].outputs.v", `"n1",1`},
	{"module m 'echo.bicep' = [for i in [1]: {name: 'n${i}'}]", "map(m, x => x.name)", `["n1"]`},
	{"module m 'key.bicep' = if (false) {}; module n 'key.bicep' = {}", "m.?outputs.v, m.?outputs.n, n.outputs.v", `null,null,"k"`},
	{bicepThing + "= [for i in [1]: {name: 'a', properties: {l: [for j in [2]: i + j]}}]", "map(r, x => x.properties.l)", "[[3]]"},
	{bicepThing + "= {name: 'a'; resource k 'kids' = {name: 'b', properties: {v: 1}}; }", "r::k.properties.v", "1"},
	{bicepThing + "= {name: 'a', properties: {v: this.exists()}}", "r.properties.v", "false"},
	{bicepMissing, "r.?properties.v", "null"},
	{bicepSkipped, "c.?data.a ?? 'none', c.?metadata.?name, c == null, (c ?? {}).?data, (1 > 0 ? c : null).?data",
		`"none",null,true,null,null`},
	{"module m 'group.bicep' = {name: 'm', scope: resourceGroup('x')}; module n 'group.bicep' = {name: 'n', dependsOn: [m]}", "1", "1"},
	{"module m 'group.bicep' = {name: 'm', scope: resourceGroup('other')}", "m.outputs.name", `"other"`},
	{"", "base64('a'), base64ToString('YQ=='), base64ToJson('MQ=='), dataUriToString(dataUri('a'))", `"YQ==","a",1,"a"`},
	{"", "padLeft(1, 2, '0'), join([1, 'a'], '-'), split('a,b', [',']), concat('a', 1), trim(' a')", `"01","1-a",["a","b"],"a1","a"`},
	{"", "buildUri(parseUri('https://a.example:8/b?c')), uri('https://a.example/', 'b')", `"https://a.example:8/b?c","https://a.example/b"`},
	{"", "dateTimeToEpoch(dateTimeAdd(dateTimeFromEpoch(0), 'PT1M')), cidrSubnet('10.0.0.0/8', 16, 1)", `60,"10.1.0.0/16"`},
	{"", "reduce([1, 2], 0, (a, b, i) => a + b + i), filter([5, 6], (x, i) => i > 0), sort([2, 1], (a, b) => a < b)", "4,[6],[1,2]"},
	{"", "toObject(['a'], x => x, x => 1), groupBy(['a'], x => x), mapValues({a: 1}, x => -x)", `{"a":1},{"a":["a"]},{"a":-1}`},
}

func TestCompiledBicepHasTheRightValues(t *testing.T) {
	for _, c := range bicepValues {
		t.Run(c.items, func(t *testing.T) {
			res := newFixture(t).mustDeploy(compileBicep(t, c.declarations+"; output o array = ["+c.items+"]"))
			if got := string(mustJSON(res.Outputs[0].Value)); got != "["+c.want+"]" {
				t.Errorf("got %s, want [%s]", got, c.want)
			}
		})
	}
}

func TestCompiledBicepIsRefusedWithTheReason(t *testing.T) {
	const vault = "resource v 'Microsoft.KeyVault/vaults@2023-07-01' existing = {name: 'v'}; "
	for source, want := range map[string]string{
		"type a = int?; param p a! = any(null)":                          "is null",
		bicepSkipped + "; output o object = c!.data":                     "its condition is false",
		"param p [int, int] = any([1])":                                  "at least 2 items",
		"@validate(x => x == 'a'); param p string = 'a'":                 "(@validate in Bicep) is not supported",
		"output o {@validate(x => x == 'a'); p: string} = {p: 'b'}":      "(@validate in Bicep) is not supported",
		"output o object = deployer()":                                   "has no deployer",
		"output o object = subscription()":                               "has no subscription",
		"output o object = roleDefinitions('Reader')":                    "only in Azure",
		vault + "module m 'key.bicep' = {params: {v: v.getSecret('s')}}": "pass the value itself",
	} {
		t.Run(want, func(t *testing.T) { _ = newFixture(t).wantError(compileBicep(t, source), want) })
	}
}

func TestOutputHasItsBuiltInTypeAndIsMarkedNullUnlessSecure(t *testing.T) {
	outs := newFixture(t).mustDeploy(compileBicep(t, "type n = int?; output a n = null; @secure(); output b string? = null")).Outputs
	if outs[0].Type != "int" || !outs[0].IsNull || outs[1].IsNull {
		t.Errorf("got %+v, want a null int and a secret that reveals nothing", outs)
	}
}

func TestMissingOptionalResourceIsNotAFailedStep(t *testing.T) {
	s := newFixture(t)
	s.mustDeploy(compileBicep(t, bicepMissing+"; output o object? = r.?properties"))
	if !slices.ContainsFunc(s.events, func(e applier.Event) bool { return e.Operation == "Read" && e.State == "Succeeded" }) {
		t.Errorf("got %+v, want a successful read", s.events)
	}
}
