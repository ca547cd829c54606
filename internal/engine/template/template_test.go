package template

import "testing"

func TestUnknownKeywordInsideAnOutputTypeIsIgnored(t *testing.T) {
	_, err := Parse([]byte(`{
		"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"languageVersion": "2.0", "contentVersion": "1.0.0.0", "resources": {},
		"outputs": {"o": {"type": "object", "properties": {"validate": {"type": "string", "format": "uri"}}, "value": {"validate": "a"}}}}`))
	if err != nil {
		t.Errorf("Parse refused a template that the first release accepted: %v", err)
	}
}
