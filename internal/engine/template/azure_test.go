package template

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

// Names that are derived from the group must not change because of an Azure resource that is never deployed.
func TestGroupIsAzuresOnlyIfAModuleDeploysThere(t *testing.T) {
	const text = `{"languageVersion": "2.0", "contentVersion": "1.0.0.0", "parameters": {"cloud": {"type": "bool"}},
	"resources": {"data": {"type": "Microsoft.Resources/deployments", "apiVersion": "2022-09-01", "name": "data", "properties": {
		"mode": "Incremental", "expressionEvaluationOptions": {"scope": "inner"}, "parameters": {"cloud": {"value": "[parameters('cloud')]"}},
		"template": {"languageVersion": "2.0", "contentVersion": "1.0.0.0", "parameters": {"cloud": {"type": "bool"}}, "resources": {
			"files": {"condition": "[parameters('cloud')]", "type": "Microsoft.Storage/storageAccounts", "apiVersion": "2023-05-01",
				"name": "files", "location": "westeurope"}}}}}},
	"outputs": {"group": {"type": "string", "value": "[resourceGroup().id]"}}}`
	parsed, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for cloud, want := range map[bool]string{false: "/planes/radius/", true: "/subscriptions/1111/"} {
		p, err := parsed.Expand(Options{
			Scope: core.GroupID("shop"), Parameters: map[string]any{"cloud": cloud}, Azure: Azure{Scope: "/subscriptions/1111/resourceGroups/shop"},
		})
		if err != nil {
			t.Fatal(err)
		}
		outputs, _, err := p.KnownOutputs()
		if err != nil || len(outputs) != 1 || !strings.HasPrefix(outputs[0].Value.(string), want) {
			t.Errorf("cloud = %t: the outputs are %v, %v; want a group in %s", cloud, outputs, err, want)
		}
	}
}
