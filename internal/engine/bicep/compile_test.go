package bicep_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
)

type files = map[string]string

// compile compiles source as main.bicep, beside the other files.
func compile(source string, others files) *bicep.Result {
	all := files{"main.bicep": source}
	maps.Copy(all, others)
	return bicep.Compile(&bicep.MemoryHost{Files: all}, "main.bicep")
}

// findings lists the errors in main.bicep, each as its code and the text that it marks.
func findings(result *bicep.Result) string {
	var found []string
	for _, d := range result.Diagnostics {
		if d.Severity == diag.Error && d.File == "main.bicep" {
			found = append(found, d.Code+" "+result.Files[d.File].Text[d.Span.Start:d.Span.End])
		}
	}
	return strings.Join(found, "; ")
}

func armTemplate(sections string) string {
	return `{"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#", // a comment
		"languageVersion": "2.0", "contentVersion": "1.0.0.0", "resources": {}, ` + sections + `}`
}

// library holds the files that the tests' programs refer to.
var library = files{
	"lib/shapes.bicep": `type side = int
@export()
type box = {width: side}
var unit = 'cm'
@export()
var label = 'in ${unit}'
@export()
var note = {text: loadTextContent('note.txt')}
@export()
func area(b box) int => b.width * b.width`,
	"lib/note.txt":    "fragile",
	"broken.bicep":    "var a = missing",
	"back.bicep":      "module m 'main.bicep' = {}",
	"importer.bicep":  "import * as m from 'main.bicep'",
	"some.bicepparam": "using none",
	"plain.json":      `{"a": 1}`,
	"ring.json":       armTemplate(`"definitions": {"a": {"$ref": "#/definitions/a"}}, "parameters": {"p": {"$ref": "#/definitions/a"}}`),
	"arm.json": armTemplate(`
		"metadata": {"__bicep_exported_variables!": [{"name": "ports"}, {"name": "twice"}, {"name": "dangling"}]},
		"definitions": {
			"tier": {"type": "string", "allowedValues": ["free", "paid"]},
			"twice": {"type": "int", "metadata": {"__bicep_export!": true}},
			"plan": {"type": "object", "properties": {"tier": {"$ref": "#/definitions/tier"}}, "metadata": {"__bicep_export!": true}}},
		"variables": {"first": 80, "twice": 2, "dangling": "[variables('absent')]",
			"copy": [{"name": "ports", "count": 2, "input": "[copyIndex('ports', variables('FIRST'))]"}]},
		"functions": [{"namespace": "text", "members": {"shout": {"parameters": [{"name": "s", "type": "string"}],
			"output": {"type": "string", "value": "[toUpper(parameters('s'))]"}, "metadata": {"__bicep_export!": true}}}}],
		"parameters": {"plan": {"$ref": "#/definitions/plan"}, "size": {"type": "int", "defaultValue": 1, "maxValue": 3}},
		"outputs": {"count": {"type": "int", "value": 1}}`),
}

const parentResource = "resource p 'Test.Rp/parents@2024-01-01' = {\nname: 'p'\nresource c 'children' = {name: 'c'}\n}\n"

var bindingCases = map[string]struct{ source, want string }{
	"use before declaration":        {"var a = b\nvar b = 1", ""},
	"repeated name":                 {"param a int\nvar a = 1", "BCP028 a; BCP028 a"},
	"output named like a variable":  {"var a = 1\noutput a int = a", ""},
	"repeated output":               {"output a int = 1\noutput a int = 2", "BCP145 a; BCP145 a"},
	"repeated loop variable":        {"var a = [for (x, x) in []: 1]", "BCP028 x; BCP028 x"},
	"local hides global":            {"var x = [1]\nvar a = [for x in x: x + 1]", ""},
	"local ends with its lambda":    {"var a = [map([], x => x), x]", "BCP057 x"},
	"function sees no parameter":    {"param p int\nfunc f() int => p", "BCP057 p"},
	"reserved namespace":            {"var sys = 1", "BCP084 sys"},
	"two target scopes":             {"targetScope = 'tenant'\ntargetScope = 'tenant'", "BCP112 targetScope; BCP112 targetScope"},
	"self reference":                {"var a = a", "BCP079 a"},
	"cycle hides no other error":    {"var a = [b, zz]\nvar b = a\nvar c = a", "BCP080 b; BCP057 zz; BCP080 a; BCP062 a"},
	"recursive function":            {"func f() int => f()", "BCP079 f()"},
	"type is its own alias":         {"type t = t", "BCP298 t"},
	"optional recursive type":       {"type t = {next: t?}", ""},
	"nested resource":               {parentResource + "output o string = p::c.name", ""},
	"nested resource is not global": {parentResource + "var a = c", "BCP057 c"},
	"unknown nested resource":       {parentResource + "var a = p::d", "BCP159 d"},
	"unknown enclosing resource":    {"var a = p::d", "BCP057 p"},
	"nested access on a variable":   {"var a = 1\nvar b = a::c", "BCP158 c"},
	"unknown extension":             {"extension nothing", "BCP204 nothing"},
	"repeated extension":            {"extension az as a\nextension az as b", "BCP207 az; BCP207 az"},
	"missing file":                  {"module m 'no.bicep' = {}", "BCP091 'no.bicep'"},
	"absolute path":                 {"module m '/a.bicep' = {}", "BCP051 '/a.bicep'"},
	"drive letter":                  {"module m 'C:/a.bicep' = {}", "BCP051 'C:/a.bicep'"},
	"backslash":                     {`module m 'a\\b' = {}`, `BCP098 'a\\b'`},
	"interpolated path":             {"module m '${1}' = {}", "BCP092 '${1}'"},
	"module outside the root":       {"module m '../a.bicep' = {}", "BCP091 '../a.bicep'"},
	"text outside the root":         {"var a = loadTextContent('lib/../../a')", "BCP091 'lib/../../a'"},
	"module of itself":              {"module m './main.bicep' = {}", "BCP094 './main.bicep'"},
	"cycle of modules":              {"module m 'back.bicep' = {}", "BCP095 'back.bicep'"},
	"cycle of imports":              {"import * as i from 'importer.bicep'", "BCP095 'importer.bicep'"},
	"module with errors":            {"module m 'broken.bicep' = {}", "BCP104 'broken.bicep'"},
	"parameters file as module":     {"module m 'some.bicepparam' = {}", "BCP277 'some.bicepparam'"},
	"JSON that is no template":      {"module m 'plain.json' = {}", "BCP188 'plain.json'"},
	"cycle of JSON references":      {"module m 'ring.json' = {params: {p: 1}}", "BCP188 'ring.json'"},
	"types of an ARM module":        {"module m 'arm.json' = {params: {plan: {tier: 1}, size: 4}}", "BCP036 1; BCP327 4"},
	"import of a private name":      {"import {unit} from 'lib/shapes.bicep'", "BCP360 unit"},
	"repeated import":               {"import {box, box as b} from 'lib/shapes.bicep'", "BCP362 box; BCP362 box as b"},
	"ambiguous import":              {"import {twice} from 'arm.json'", "BCP373 twice"},
	"ambiguous wildcard":            {"import * as a from 'arm.json'", "BCP374 * as a"},
	"import with a dangling name":   {"import {dangling} from 'arm.json'", "BCP373 dangling"},
	"export needs a parameter":      {"param p int\nvar a = p\n@export()\nvar b = a", "BCP372 @export()"},
	"errors cannot be suppressed":   {"#disable-next-line BCP057\nvar a = zz", "BCP057 zz"},
}

func TestNamesAndFilesAreResolvedOrReported(t *testing.T) {
	for name, tc := range bindingCases {
		t.Run(name, func(t *testing.T) {
			result := compile(tc.source, library)
			if got := findings(result); got != tc.want || (result.Template == nil) != (tc.want != "") {
				t.Errorf("got %q and %d bytes of JSON, want %q\n%v", got, len(result.Template), tc.want, result.Diagnostics)
			}
		})
	}
}

func TestMisspelledNamesGetSuggestions(t *testing.T) {
	for source, want := range map[string]string{
		"param location string\nvar a = locaton":       "location",
		"var a = [for region in ['a']: regon]":         "region",
		"func f(amount int) int => amont":              "amount",
		"type settings = {}\nparam p setings":          "settings",
		"import {labels} from 'lib/shapes.bicep'":      "label",
		"extension kubernets with {namespace: 'demo'}": "kubernetes",
	} {
		if got := fmt.Sprint(compile(source, library).Diagnostics); !strings.Contains(got, fmt.Sprintf("did you mean %q?", want)) {
			t.Errorf("%s: got %s, want the suggestion %q", source, got, want)
		}
	}
}

func TestDirectiveSuppressesWarningOnTheNextLineOnly(t *testing.T) {
	const output = "output %s int = p.a\n"
	result := compile("param p {a: int}?\n#disable-next-line BCP318\n"+fmt.Sprintf(output+output, "a", "b"), nil)
	if got := result.Diagnostics; len(got) != 1 || result.Files["main.bicep"].Lines().Position(got[0].Span.Start).Line != 4 {
		t.Errorf("got %v, want one warning on line 4", got)
	}
}

func TestFileThatIsUsedTwiceIsReportedOnce(t *testing.T) {
	result := compile("module a 'broken.bicep' = {}\nmodule b 'lib/../broken.bicep' = {}", library)
	if got := fmt.Sprint(result.Diagnostics); strings.Count(got, "BCP057") != 1 {
		t.Errorf("got %s, want BCP057 once", got)
	}
}
