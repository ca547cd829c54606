package bicep_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// expressionPreamble declares what the expressions in these tests refer to.
const expressionPreamble = `
param s string
param n int
param b bool
param maybe {name: string, inner: {size: int}, note: string?}?
param names string[]
@minValue(1)
@maxValue(5)
param small int
@minLength(2)
@maxLength(4)
param short string
func twice(x int) int => x * 2
module optional 'module.bicep' = if (b) {name: 'm'}
`

// checkExpression returns the type of an expression, and its diagnostics as codes with the text that they mark.
func checkExpression(expression string) (types.Type, string) {
	text := expressionPreamble + "var result = " + expression
	host := &bicep.MemoryHost{Files: map[string]string{
		"main.bicep": text, "module.bicep": "output size int = 1",
		"d/a.json": `{"port": 80, /* comment */ "hosts": [{"name": "x"}]}`, "d/b.yaml": "base: &b {port: 1}\nweb: {<<: *b, on: yes}",
		"d/wide.txt": "\xff\xfeh\x00i\x00", "latin.txt": "\xe9", "large.txt": strings.Repeat("x", 128<<10+1), "loop.yaml": "&a [*a]",
	}}
	models := semantic.Load(host, "main.bicep", func(*semantic.Model) diag.List { return nil })
	model := models[slices.IndexFunc(models, func(m *semantic.Model) bool { return m.Path == "main.bicep" })]
	var found []string
	for _, d := range model.Diagnostics {
		found = append(found, d.Code+" "+text[d.Span.Start:d.Span.End])
	}
	return model.Lookup("result").Type, strings.Join(found, "; ")
}

func TestExpressionsHaveTheNarrowestType(t *testing.T) {
	for _, tt := range [][2]string{
		{`1 + 2 * 3 - 7 / 2 % 2`, "6"},
		{`-9223372036854775808`, "int"},
		{`'{${1}}-${true}-${toUpper('a')}'`, "'{1}-True-A'"},
		{`'A' =~ 'a' && [1] != [2]`, "true"},
		{`b || true`, "true"},
		{`small < 6`, "true"},
		{`small >= 5`, "bool"},
		{`b ? 'x' : 'y'`, "'x' | 'y'"},
		{`1 > 2 ? s : n`, "int"},
		{`maybe.?inner.size`, "int | null"},
		{`maybe.?note ?? 1`, "string | 1"},
		{`maybe!.name`, "string"},
		{`optional.?outputs.size`, "int | null"},
		{`[1, ...[s, b]][^1]`, "bool"},
		{`[...names, 1]`, "(string | 1)[]"},
		{`{a: 1, ...{a: 2}}.a`, "2"},
		{`{'${s}': n}.other`, "int"},
		{`[for (name, i) in names: i]`, "int[]"},
		{`map(names, name => {name: name})[0].name`, "string"},
		{`reduce(names, 0, (sum, name) => sum + length(name))`, "int"},
		{`groupBy(names, name => name).x`, "string[]"},
		{`first(names)`, "string | null"},
		{`first(split(s, '/'))`, "string"},
		{`flatten([[1], skip([s, n], 1)])`, "[1, int]"},
		{`union({a: 1}, {b: 2}).b`, "2"},
		{`items({a: s})[0].key`, "'a'"},
		{`length(any(s))`, "any"},
		{`twice(n)`, "int"},
		{`az.resourceGroup().location`, "string"},
		{`nameof(maybe!.inner)`, "'inner'"},
		{`json('{"a": 1}').a`, "1"},
		{`loadJsonContent('d/${'a'}.json', 'hosts[0].name')`, "'x'"},
		{`loadYamlContent('d/b.yaml').web.port`, "1"},
		{`loadYamlContent('d/b.yaml').web.on`, "'yes'"},
		{`loadTextContent('d/wide.txt')`, "'hi'"},
		{`loadTextContent('latin.txt', 'iso-8859-1')`, "'é'"},
		{`loadFileAsBase64('latin.txt')`, "'6Q=='"},
		{`loadDirectoryFileInfo('./d', '*.yaml')[0].relativePath`, "'d/b.yaml'"},
	} {
		if got, diagnostics := checkExpression(tt[0]); got.String() != tt[1] || diagnostics != "" {
			t.Errorf("%s has type %s and diagnostics %q, want %s", tt[0], got, diagnostics, tt[1])
		}
	}
}

func TestBoundsCarryThroughExpressions(t *testing.T) {
	for expression, want := range map[string]types.Range{
		`10 - small`:                  types.Between(5, 9),
		`n % 3`:                       types.Between(-2, 2),
		`max(small, 3)`:               types.Between(3, 5),
		`small + 9223372036854775806`: {Min: math.MaxInt64, HasMin: true},
		`range(small, 2)[0]`:          types.Between(1, 6),
		`'${short}-${small}'`:         types.Between(4, 6),
		`join([short, short], '--')`:  types.Between(6, 10),
		`take(uniqueString(s), 8)`:    types.Between(8, 8),
		`skip(short, 1)`:              types.Between(1, 3),
		`padLeft(short, 3)`:           types.Between(3, 4),
	} {
		if got, _ := checkExpression(expression); types.Bounds(got) != want {
			t.Errorf("%s has bounds %+v, want %+v", expression, types.Bounds(got), want)
		}
	}
}

func TestFaultyExpressionsAreMarked(t *testing.T) {
	for _, tt := range [][2]string{
		{`[!n, s + s]`, "BCP044 !n; BCP045 s + s"},
		{`9223372036854775808`, "BCP010 9223372036854775808"},
		{`n % 0`, "BCP410 n % 0"},
		{`1 / 0`, "BCP234 1 / 0"},
		{`n ? 1 : 2`, "BCP046 n"},
		{`{a: 1, 'a': 2}`, "BCP025 a; BCP025 'a'"},
		{`[...s]`, "BCP402 ...s"},
		{`[for x in n: x]`, "BCP137 n"},
		{`[int, concat]`, "BCP288 int; BCP063 concat"},
		{`maybe.name`, "BCP318 .name"},
		{`optional.outputs.size`, "BCP318 .outputs"},
		{`[{}.a, {b: 1}.a, {name: 1}.nme, s.a]`, "BCP052 a; BCP053 a; BCP083 nme; BCP055 a"},
		{`[names[s], {a: 1}[0], n[0], any(s)[b]]`, "BCP074 s; BCP075 0; BCP076 n; BCP049 b"},
		{`[[1][1], [1][^0], names[-1], {a: 1}[^1]]`, "BCP311 1; BCP311 0; BCP339 -1; BCP414 ^"},
		{`[trim(), trim(n), length(n)]`, "BCP071 (); BCP070 n; BCP048 n"},
		{`replace(unknown, n, s)`, "BCP057 unknown; BCP070 n"},
		{`trim(maybe.?note)`, "BCP321 maybe.?note"},
		{`[toLowr(s), sys.toLowr(s), az.trim(s), s.trim(), n()]`, "BCP082 toLowr; BCP108 toLowr; BCP107 trim; BCP067 trim; BCP059 n"},
		{`[for trim in names: trim(s)]`, "BCP265 trim"},
		{`map(names, x => -x)`, "BCP070 x => -x"},
		{`[string(az), {a: sys}, '${az}', az == 1]`, "BCP070 az; BCP036 sys; BCP041 az; BCP045 az"},
		{`shallowMerge([{}, s])`, "BCP033 [{}, s]"},
		{"1\nparam p bool = !string", "BCP072 string; BCP288 string"},
		{`sys.other`, "BCP053 other"},
		{`filter(names, x => x)`, "BCP070 x => x"},
		{`[add(1, 2), utcNow(), nameof(1), json('{')]`, "BCP069 add; BCP065 utcNow; BCP408 1; BCP186 '{'"},
		{`readEnvironmentVariable('A')`, "BCP057 readEnvironmentVariable"},
		{`[loadTextContent(s), loadTextContent('no'), loadTextContent('large.txt')]`, "BCP032 s; BCP091 'no'; BCP184 'large.txt'"},
		{`loadTextContent('d/wide.txt', 'utf-8')`, "BCP185 'utf-8'"},
		{`[loadJsonContent('d/a.json', '.x'), loadYamlContent('loop.yaml')]`, "BCP235 '.x'; BCP340 'loop.yaml'"},
		{`[loadDirectoryFileInfo('no'), loadDirectoryFileInfo('latin.txt')]`, "BCP428 'no'; BCP430 'latin.txt'"},
	} {
		if _, got := checkExpression(tt[0]); got != tt[1] {
			t.Errorf("%s gives %q, want %q", tt[0], got, tt[1])
		}
	}
}

func TestValuesThatDoubleAtEachStepAreNotExpanded(t *testing.T) {
	for step, first := range map[string]string{
		`'${@}${@}'`: "'ab'", `replace(@, 'a', @)`: "'aa'", `concat(@, @)`: "[1]", `[...@, ...@]`: "[1]", `[@, @]`: "1",
		`union({x: @}, {y: @})`: "{}", `b ? {x: @, y: @} : {x: {z: @}, y: @}`: "{}", `padLeft(@, 2000000000)`: "'a'",
	} {
		text := "v70 == v69\nvar v0 = " + first
		for i := range 70 {
			text += fmt.Sprintf("\nvar v%d = %s", i+1, strings.ReplaceAll(step, "@", fmt.Sprint("v", i)))
		}
		if got, _ := checkExpression(text); got != types.Bool {
			t.Errorf("comparing two steps of %s has type %s, want bool", step, got)
		}
	}
}

func TestDiagnosticsDoNotShowEnvironmentVariables(t *testing.T) {
	for _, use := range []string{"!e", "!'x${e}'", "!split(e, '-')", "{}[e]", "!base64ToString(e)", "json(e)", `!json('["${e}"]')`} {
		host := &bicep.MemoryHost{Env: map[string]string{"KEY": "hunter-2"}, Files: map[string]string{
			"main.bicepparam": "using none\nvar e = readEnvironmentVariable('KEY')\nparam p = " + use,
		}}
		if got := bicep.Compile(host, "main.bicepparam").Diagnostics; !got.HasErrors() || strings.Contains(fmt.Sprint(got), "hunter") {
			t.Errorf("%s gives %v, want an error without the value", use, got)
		}
	}
}

func TestExpressionsCompileToTheirARMForm(t *testing.T) {
	for expression, want := range map[string]string{
		`[loadJsonContent('large.json')]`:     `[json('18446744073709551616')]`,
		`[for n in [1]: any(box.apiVersion)]`: `[string('2024-01-01')]`,
	} {
		result := bicep.Compile(&bicep.MemoryHost{Files: map[string]string{
			"large.json": "18446744073709551616",
			"main.bicep": "resource box 'Demo.Store/boxes@2024-01-01' = {name: 'b'}\noutput o array = " + expression,
		}}, "main.bicep")
		if !strings.Contains(string(result.Template), want) {
			t.Errorf("%s compiles to %s with %v, want %s in it", expression, result.Template, result.Diagnostics, want)
		}
	}
}
