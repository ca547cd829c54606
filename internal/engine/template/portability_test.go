package template

import (
	"strings"
	"testing"
)

func TestShortFormsAreAcceptedAndReported(t *testing.T) {
	const full = `"$schema": "deploymentTemplate.json#", "contentVersion": "1", "languageVersion": "2.0", `
	for text, want := range map[string][]string{
		`{` + full + `"imports": {"k": {"provider": "Kubernetes"}}, "resources": {}}`: nil,
		`{"contentVersion": "1", "resources": []}`:                                    nil,

		`{"resources": []}`: {`"contentVersion"`, `"$schema"`},
		`{"$schema": "deploymentTemplate.json", "imports": {}, "resources": {}}`:  {`"contentVersion"`, `"languageVersion"`},
		`{"contentVersion": "1", "resources": {}, "deletedResources": []}`:        {`"languageVersion"`, `"deletedResources"`, `"$schema"`},
		`{` + full + `"imports": {"k": {"type": "Kubernetes"}}, "resources": {}}`: {`imports.k (line 1`},
		`{` + full + `"imports": {"k": {"provider": "Kubernetes"}}, "resources": {
		  "r": {"import": "k", "id": "/planes/Kubernetes/type/core%2Fnamespace/properties.metadata.name/n"}}}`: {`resources.r (line 2`},
		`{` + full + `"resources": {"m": {"type": "Microsoft.Resources/deployments", "name": "m", "properties": {
		  "expressionEvaluationOptions": {"scope": "inner"}, "template": {"resources": []}}}}}`: {`resources.m.properties.template`, `"$schema"`},
	} {
		parsed, err := Parse([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}

		got := parsed.AzureRefusals()
		if len(got) != len(want) {
			t.Errorf("%s: got %q, want messages with %q", text, got, want)
			continue
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%s: got %q, want a message with %q", text, got[i], want[i])
			}
		}
	}
}
