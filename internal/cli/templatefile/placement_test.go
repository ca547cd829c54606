package templatefile

import (
	"testing"
)

func TestEnvironmentParameterIsToldFromALabel(t *testing.T) {
	const uses = `{"environment": "[parameters('environment')]"}`
	module := func(value string) string {
		return `{"type": "Microsoft.Resources/deployments", "properties": {"parameters": {"environment": {"value": "` + value + `"}},
			"template": {"resources": [{"properties": ` + uses + `}]}}}`
	}
	for resource, want := range map[string]bool{
		`{"import": "radius", "properties": {"properties": ` + uses + `}}`: true,
		`{"import": "radius", "properties": {"tags": ` + uses + `}}`:       false,
		`{"type": "Microsoft.Web/sites", "properties": ` + uses + `}`:      false,
		module("[parameters('environment')]"):                              true,
		module("[reference('own').id]"):                                    false,
	} {
		if got := placesResources([]byte(`{"resources": {"r": ` + resource + `}}`)); got != want {
			t.Errorf("placesResources = %t for %s", got, resource)
		}
	}
}
