package bicep_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/template"
)

const importedFromShapes = `"metadata":{"__bicep_imported_from!":{"sourceTemplate":"lib/shapes.bicep"}}`

// declarationCases gives the JSON that a program yields at a slash-separated path of its template.
var declarationCases = map[string]struct{ source, path, want string }{
	"decorators": {"@description('d')\n@metadata({a: 1})\n@minLength(2)\n@secure()\nparam p string", "parameters/p",
		`{"type":"securestring","metadata":{"a":1,"description":"d"},"minLength":2}`},
	"indented description": {"@description('''a\r\n    b\n\n  c''')\nparam p int", "parameters/p/metadata/description", `"a\n  b\n\nc"`},
	"ignored decorator":    {"type t = {\n@sys.allowed([1])\na: int\n}", "definitions/t/properties/a", `{"type":"int"}`},
	"sorted union":         {"param p 'b' | 'a' | null", "parameters/p", `{"type":"string","allowedValues":["a","b"],"nullable":true}`},
	"array of literals":    {"param p (2 | -1 | 10)[]", "parameters/p", `{"type":"array","allowedValues":[-1,10,2]}`},
	"tuple":                {"param p [sys.int]", "parameters/p", `{"type":"array","prefixItems":[{"type":"int"}],"items":false}`},
	"sealed":               {"@sealed()\nparam p {}", "parameters/p", `{"type":"object","properties":{},"additionalProperties":false}`},
	"any":                  {"param p any", "parameters/p", `{}`},
	"access through an alias": {"type a = {'x/y': {*: [int][]}}\ntype b = a\nparam p b['x/y'].*[*][0]", "parameters/p/$ref",
		`"#/definitions/a/properties/x~1y/additionalProperties/items/prefixItems/0"`},
	"nested discriminated union": {
		"type a = {k: 'a'}\ntype b = {k: 'b'}\ntype c = {k: 'c'}\n@discriminator('k')\ntype u = a | b\n@discriminator('k')\nparam p u | c",
		"parameters/p/discriminator/mapping", `{"a":{"$ref":"#/definitions/a"},"b":{"$ref":"#/definitions/b"},"c":{"$ref":"#/definitions/c"}}`},
	"part of a resource type": {"param p resourceOutput<'Test.Rp/things@2024-01-01'>.properties.size", "parameters/p/metadata",
		`{"__bicep_resource_derived_type!":{"source":"Test.Rp/things@2024-01-01#properties/properties/properties/size","output":true}}`},
	"secure part of an unknown resource type": {"@secure()\nparam p resourceInput<'Test.Rp/things@2024-01-01'>.properties.login?",
		"parameters/p/type", `"secureObject"`},
	"exported function": {"@export()\nfunc f(n int) int => n", "functions",
		`[{"namespace":"__bicep","members":{"f":{"parameters":[{"type":"int","name":"n"}],` +
			`"output":{"type":"int","value":"[parameters('n')]"},"metadata":{"__bicep_export!":true}}}}]`},
	"exported variable": {"@export()\nvar v int = 1", "metadata/__bicep_exported_variables!", `[{"name":"v","type":{"type":"int"}}]`},
	"imported type with its dependency": {"import {box} from 'lib/shapes.bicep'", "definitions",
		`{"_1.side":{"type":"int",` + importedFromShapes + `},` +
			`"box":{"type":"object","properties":{"width":{"$ref":"#/definitions/_1.side"}},` + importedFromShapes + `}}`},
	"imported variables": {"import {label as l, note} from 'lib/shapes.bicep'", "variables",
		`{"_1._2":"fragile","_1.unit":"cm","l":"[format('in {0}', variables('_1.unit'))]","note":{"text":"[variables('_1._2')]"}}`},
	"wildcard import": {"import * as s from 'lib/shapes.bicep'\nparam b s.box\noutput o array = [s.area(b), s.label]", "outputs/o/value",
		`["[_1.area(parameters('b'))]","[variables('_1.label')]"]`},
	"loop imported from JSON": {"import {ports as p} from 'arm.json'", "variables",
		`{"copy":[{"name":"p","count":"[length(range(0, 2))]","input":"[add(copyIndex('p'), variables('_1.first'))]"}],"_1.first":80}`},
	"type imported from JSON": {"import {plan} from 'arm.json'", "definitions/plan/properties/tier/$ref", `"#/definitions/_1.tier"`},
	"function imported from JSON": {"import {'text.shout' as up} from 'arm.json'\noutput o string = up('a')", "outputs/o/value",
		`"[__bicep.up('a')]"`},
}

func TestDeclarationsCompileToTemplatesThatTheEngineAccepts(t *testing.T) {
	for name, tc := range declarationCases {
		t.Run(name, func(t *testing.T) {
			result := compile(tc.source, library)
			if _, err := template.Parse(result.Template); err != nil {
				t.Fatal(err, result.Diagnostics)
			}
			root, err := template.ReadFile(result.Template)
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := json.Marshal(template.Field[any](root, strings.Split(tc.path, "/")...)); string(got) != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}
