package semantic_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
)

// declarationCase is a file, in which "; " separates lines, and its findings. A finding is a code, a question mark if
// it is a warning, and the text that it marks.
type declarationCase struct{ source, want string }

func checkDeclarations(text string) diag.List {
	host := &bicep.MemoryHost{Files: map[string]string{
		"main.bicep":   text,
		"web.bicep":    "param image string\nparam port int = 80\noutput url string = image",
		"link.bicep":   "param shop resource 'Acme.Sales/shops@2024-01-01'",
		"tenant.bicep": "targetScope = 'tenant'",
		"shapes.bicep": "@export()\ntype point = {x: int}",
	}}
	var all diag.List
	for _, model := range semantic.Load(host, "main.bicep", func(*semantic.Model) diag.List { return nil }) {
		all = append(all, model.Diagnostics...)
	}
	all.Sort()
	return all
}

func runDeclarationCases(t *testing.T, cases []declarationCase) {
	t.Helper()
	for _, tc := range cases {
		text := strings.ReplaceAll(tc.source, "; ", "\n")
		var found []string
		for _, d := range checkDeclarations(text) {
			if d.Severity == diag.Warning {
				d.Code += "?"
			}
			if d.Code != "BCP081?" || strings.Contains(tc.want, d.Code) {
				found = append(found, d.Code+" "+text[d.Span.Start:d.Span.End])
			}
		}
		if got := strings.Join(found, ", "); got != tc.want {
			t.Errorf("%s\n got: %s\nwant: %s", tc.source, got, tc.want)
		}
	}
}

func TestValuesAreCheckedAgainstDeclaredTypes(t *testing.T) {
	const pet = "@discriminator('kind'); type pet = {kind: 'cat', lives: int} | {kind: 'dog'}; "
	runDeclarationCases(t, []declarationCase{
		{"param p int = 'x'", "BCP033 'x'"},
		{"var v string[] = ['a', 2]", "BCP034 2"},
		{"var v string[] = [...[1]]", "BCP034 1"},
		{"param p int[]; var v string[] = [...p]", "BCP403 p"},
		{"output o int[] = [for x in ['a']: x]", "BCP033 x"},
		{"var v [int, string] = [1]", "BCP333 [1]"},
		{"output o {a: int, b: int?} = {}", "BCP035 o"},
		{"var v = {a: 'x'}; output o {a: int} = v; output p {a: int} = v", "BCP036 v, BCP036 v"},
		{"param p {tier: 'basic' | 'gold'} = {tier: 'basik'}", "BCP088 'basik'"},
		{"param p {size: int?} = {sise: 1, other: 2}", "BCP089? sise, BCP037? other"},
		{"@sealed(); param p {} = {other: 2}", "BCP037 other"},
		{"param p {*: int} = {a: true}", "BCP036 true"},
		{"param p string?; output o string = p", "BCP321? p"},
		{"param p string; output o 'a' | 'b' = p", ""},
		{"@maxValue(9); param p int; @maxValue(5); output o int = p", "BCP330? p"},
		{"@maxLength(1); param p string = 'ab'", "BCP332 'ab'"},
		{"@allowed([1, 2]); param p int = 3", "BCP327 3"},
		{"@allowed(['a']); param p array = ['a', 'b']", "BCP034 'b'"},
		{"func f(n int) string => n", "BCP033 n"},
		{"type a = {next: a?}; type b = {next: b?}; param p a; output o b = p", ""},
		{"output o {a: int, b: int} = {a: nowhere, b: 'x'}", "BCP057 nowhere, BCP036 'x'"},
		{pet + "output o pet = {kind: 'cat'}", "BCP035 o"},
		{pet + "output o pet = {kind: 'horse'}", "BCP036 'horse'"},
		{pet + "output o pet = {kint: 'dog'}", "BCP078 {kint: 'dog'}, BCP089 kint"},
		{pet + "param k string; output o pet = {kind: k}", "BCP225? k"},
		{"var v = 1; param p int = v", "BCP072 v"},
		{"param p int? = 1", "BCP326 = 1"},
		{"metadata m = [1 + 1]", "BCP032 1 + 1"},
		{"metadata _m = 1", "BCP268 _m"},
		{"output o object = sys", "BCP033 sys"},
		{"var v [int, int] = ([1])", "BCP332 ([1])"},
		{"param p string?; output o 'a' | 'b' = p!", "BCP033 p!"},
		{"var v = sys", "BCP041 sys"},
	})
}

func TestTypeSyntaxIsChecked(t *testing.T) {
	runDeclarationCases(t, []declarationCase{
		{"param p strng", "BCP302 strng"},
		{"var v = 1; param p v", "BCP287 v"},
		{"type t = sys", "BCP306 sys"},
		{"type t = null", "BCP289 null"},
		{"type t = {self: t}", "BCP298 t"},
		{"type t = {self: t, n: itn}", "BCP298 t, BCP302 itn"},
		{"type t = {self: t?, *: t}", ""},
		{"type t = 'a' | 1", "BCP294 'a' | 1"},
		{"type t = ('a' | -1 | !true)[]", ""},
		{"type t = 'a' | string", "BCP293 string"},
		{"type t = {a: int, a: int}", "BCP025 a"},
		{"type t = {a: [{*: int[]}]}; param p t.a[0].*[*] = 'x'", "BCP033 'x'"},
		{"type t = {name: int}; type u = t.nane", "BCP083 nane"},
		{"type t = [int]; type u = t[1]", "BCP311 1"},
		{"import * as s from 'shapes.bicep'; param p s.point = {x: ''}", "BCP036 ''"},
		{"param p resourceInput<'Acme.Sales/shops@2024-01-01'>.name = 1", "BCP033 1"},
		{"param p resourceInput<'Acme.Sales/shops@2024-01-01'>.properties.a[*] = 1", ""},
		{"@discriminator('k'); type t = {k: 'a'} | {k: 'A'} | {}", "BCP365 {k: 'A'}, BCP364 {}"},
	})
}

func TestDecoratorsAreChecked(t *testing.T) {
	runDeclarationCases(t, []declarationCase{
		{"@secure(); param p int", "BCP124 @secure()"},
		{"@secure(); var v = ''", "BCP126 secure"},
		{"@secur(); param p string", "BCP082 secur"},
		{"@concat(); param p string", "BCP152 concat"},
		{"@description('d'); param p int; var description = 1", "BCP265 description"},
		{"@minValue('1'); param p int", "BCP070 '1'"},
		{"@minValue(2); @maxValue(1); param p int", "BCP331 @minValue(2)"},
		{"@secure(); @sys.secure(); param p string", "BCP166? @secure(), BCP166? @sys.secure()"},
		{"@secure(); @secure(); param p string", "BCP166 @secure(), BCP166 @secure()"},
		{"@pinned(); import {point} from 'shapes.bicep'", "BCP057? pinned"},
		{"@description(7); import * as shapes from 'shapes.bicep'", "BCP070? 7"},
		{"type t = string; @minLength(1); param p t", "BCP308 @minLength(1)"},
		{"type t = {; @sys.allowed([1]); n: int; }", "BCP297? allowed"},
		{"@allowed([]); param p int", "BCP099 []"},
		{"@allowed(['a']); param p int", "BCP034 'a'"},
		{"@sealed(); type t = {*: int}", "BCP316 @sealed()"},
		{"@secure(); ", "BCP292 @secure()"},
	})
}

func TestBodiesOfResourcesAndModulesAreChecked(t *testing.T) {
	const shop = "resource s 'Acme.Sales/shops@2024-01-01' "
	const till = "resource t 'Acme.Sales/shops/tills@2024-01-01' "
	runDeclarationCases(t, []declarationCase{
		{shop + "= {}", "BCP035 s, BCP081? 'Acme.Sales/shops@2024-01-01'"},
		{shop + "= {name: 1, id: 'x', kind: 2, colour: 3}", "BCP036 1, BCP073 id, BCP036? 2, BCP037 colour"},
		{"resource s 'Microsoft.Web/sites@2024-01-01' = {name: 's', colour: 3, tags: null}", "BCP037? colour"},
		{shop + "existing = {name: 's', kind: 'k'}", "BCP173 kind"},
		{shop + "= {name: 's', dependsOn: ['x', any(1)]}", "BCP034 'x', BCP176 any(1)"},
		{shop + "= [for n in ['a']: {name: n}]; " + till + "= {name: 't', parent: s[0], dependsOn: [s]}", ""},
		{till + "= {name: 't', parent: 's'}", "BCP036 's'"},
		{shop + "= {; name: 's'; resource t 'a/b' = {name: 't'}; }", "BCP156 'a/b'"},
		{"resource s 'shops' = {}", "BCP029 'shops'"},
		{"resource s 'x:a/b@v1' = {}", "BCP208 'x:a/b@v1'"},
		{"@batchSize(0); " + shop + "= {name: 's'}", "BCP155 @batchSize(0), BCP154 0"},
		{"module m 'web.bicep' = {params: {imoge: 'i', port: null}}", "BCP035 params, BCP089 imoge"},
		{"module m 'web.bicep' = {params: {image: 'i'}}; output o int = m.outputs.url", "BCP033 m.outputs.url"},
		{"module m 'tenant.bicep' = {name: 'a b'}", "BCP035 m, BCP416 'a b'"},
		{shop + "= {name: 's'}; module m 'link.bicep' = {params: {shop: s}}", "BCP230? 'link.bicep'"},
		{till + "= {name: 's/t'}; module m 'link.bicep' = {params: {shop: t}}", "BCP230? 'link.bicep', BCP036 t"},
		{"extension kubernetes with {scope: {type: 'Radial'}}", "BCP035 scope"},
	})
}

func TestExponentialValuesAreCheckedOnce(t *testing.T) {
	for leaf, wantErrors := range map[string]bool{"1": false, "'x'": true} {
		text := "type t0 = int\nvar v0 = " + leaf + "\noutput o t60 = v60\n"
		for i := range 60 {
			text += fmt.Sprintf("type t%[1]d = {a: t%[2]d, b: t%[2]d}\nvar v%[1]d = {a: v%[2]d, b: v%[2]d}\n", i+1, i)
		}
		if found := checkDeclarations(text); found.HasErrors() != wantErrors || len(found) > 4 {
			t.Errorf("leaf %s: got %v", leaf, found)
		}
	}
}
