package bicep_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
)

const derivedTypesTemplate = `{
	"$schema": "deploymentTemplate.json",
	"parameters": {"sizes": {"type": "array", "nullable": true, "items": {"$ref": "#/definitions/badName"}}},
	"definitions": {
		"tree": {"type": "array", "items": {"$ref": "#/definitions/tree"}, "metadata": {"__bicep_export!": true}},
		"good": {"metadata": {"__bicep_export!": true, "__bicep_resource_derived_type!": "A.B/c@2024-01-01#properties/tags/items"}},
		"badName": {"metadata": {"__bicep_resource_derived_type!": "two words"}},
		"badStep": {"metadata": {"__bicep_export!": true, "__bicep_resource_derived_type!": {"source": "A.B/c@2024-01-01#tags"}}}}}`

func TestWarningsLeaveATemplateAndErrorsDoNot(t *testing.T) {
	const shop = "resource shop 'A.B/shops@2024-01-01' = {name: 's'}\n"
	for source, want := range map[string]string{
		"param ids array?\noutput id string = filter(ids ?? [], x => true)[0]": "template",
		"param on bool\nvar v = (on ? [1] : [])[0]":                            "BCP076",
		"@pinned(nothing)\nimport {good} from 'lib.json'":                      "BCP057 BCP057 template",
		"@sys.description('a')\n@sys.description('b')\nparam p int":            "BCP166 BCP166 template",

		"import {good, tree} from 'lib.json'": "template",
		"module m 'lib.json' = {}":            "BCP392 template",
		"import {badStep} from 'lib.json'":    "BCP393 template",
		"import * as lib from 'lib.json'":     "BCP393 template",

		shop + "@validate(x => x == shop.name)\nparam p string":                      "BCP081 template",
		shop + "var city = shop.location\n@validate(x => x == city)\nparam p string": "BCP081 BCP432",

		"import {f as g} from 'gone.bicep'\nvar v = g()": "BCP091 BCP057",
		"var v = [for x in sys: x]":                      "BCP137",
		"var v = concat([], sys)":                        "BCP070",
		"var v = length(sys)":                            "BCP048",
		"resource r 'nowhere:?' = {}":                    "BCP208",
		"resource r 'az:?' = {}":                         "BCP029",
		"type t = 'on' | 'off":                           "BCP003 BCP293",
	} {
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": source, "lib.json": derivedTypesTemplate}}
		host.Settings.Analyzers.Core.Enabled = new(false)
		host.Settings.Features = map[string]bool{"userDefinedConstraints": true}
		result := bicep.Compile(host, "main.bicep")
		var found []string
		for _, d := range result.Diagnostics {
			found = append(found, d.Code)
		}
		if result.Template != nil {
			found = append(found, "template")
		}
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%q: got %s, want %s", source, got, want)
		}
	}
}
