package main

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
)

// echoingRecipe computes the output "echo" from its plain parameter "input" and its secure parameter "key".
type echoingRecipe struct {
	// resourceType and output default to an extender and to echo.
	resourceType, output string
	source               string
}

func echoingTemplate(members string) string {
	return `{"contentVersion": "1.0.0.0", "languageVersion": "2.0",
		"parameters": {"input": {"type": "string", "defaultValue": ""}, "key": {"type": "securestring", "defaultValue": ""}},` + members + `}`
}

const (
	bothInputs = `concat(parameters('input'), parameters('key'))`
	// Only a driver that follows a secret notices that this is computed from it.
	changedInputs = `replace(` + bothInputs + `, 'canary', '')`

	moduleInputs = `
variable "input" { default = "" }
variable "key" {
  default   = ""
  sensitive = true
}
locals { changed = replace("${var.input}${var.key}", "canary", "") }
`
)

// echoingRecipes holds, for each driver, a recipe for each way in which a secret can reach its outputs.
var echoingRecipes = map[string]map[string]echoingRecipe{
	"bicep": {
		"output": {source: echoingTemplate(`"resources": {}, "outputs": {"echo": {"type": "string", "value": "[` + changedInputs + `]"}}`)},
		"image": {resourceType: "Radius.Compute/containerImages", output: "imageReference", source: echoingTemplate(`"resources": {},
			"variables": {"radiusContainerImagesBuildScript": "printf '{\"imageReference\":\"a/b:%s\"}' \"$2\" >\"$RADIUS_EXEC_OUTPUT\""},
			"outputs": {"imageBuild": {"type": "object", "value": {"a": "[` + bothInputs + `]"}}}`)},
	},
	"template": {
		"result": {source: echoingTemplate(`"resources": {},
			"outputs": {"result": {"type": "secureObject", "value": {"values": {"host": "h", "echo": "[` + changedInputs + `]"}}}}`)},
		"extension": {source: echoingTemplate(`
			"imports": {"files": {"provider": "Files", "version": "1.0.0", "config": {"directory": "site", "passphrase": "the passphrase"}}},
			"resources": {"a": {"import": "files", "type": "File",
				"properties": {"path": "[deployment().name]", "content": "[` + bothInputs + `]"}}},
			"outputs": {"result": {"type": "object", "value": {"values": "[createObject('host', 'h', 'echo', reference('a').content)]"}}}`)},
	},
	"helm": {
		"secret": {source: `{kind: Secret, apiVersion: v1, metadata: {name: "{{ .Release.Name }}"},
  stringData: {echo: {{ print (default "" .Values.input) (default "" .Values.key) | replace "canary" "" | quote }}}}`},
		"unmarked": {source: `{kind: ConfigMap, apiVersion: v1, metadata: {name: "{{ .Release.Name }}"},
  data: {echo: {{ print "user:" (default "" .Values.input) (default "" .Values.key) | b64enc | quote }}}}`},
	},
	"terraform": {
		"output": {source: moduleInputs + `output "echo" { value = local.changed }`},
		"result": {source: moduleInputs + `output "result" { value = { values = { host = "h", echo = local.changed } } }`},
		"unmarked": {source: moduleInputs + `
resource "terraform_data" "a" { for_each = var.input == "" ? {} : { a = 1 } }
output "echo" { value = base64encode("user:${var.input}${nonsensitive(var.key)}") }`},
	},
}

func TestEveryDriverHasRecipesThatEchoSecrets(t *testing.T) {
	// A container has no values.
	for _, driver := range newRecipeEngine(options{}, nil, nil, nil, nil, nil, nil, nil, nil).Drivers() {
		if _, listed := echoingRecipes[driver]; !listed && !strings.EqualFold(driver, container.Type) {
			t.Errorf("add the driver %s to echoingRecipes, so that TestValueComputedFromASecretIsSealedInEveryDriver tries it", driver)
		}
	}
}
