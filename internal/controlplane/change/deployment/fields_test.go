//go:build integration

package deployment_test

import (
	"strings"
	"testing"
)

func TestUnknownFieldsAreRejectedAndClientFieldsAccepted(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	deployment, stack := deployments+"/x", strings.TrimSuffix(deployments, "s")+"Stacks/x"
	with := func(members string) string {
		return `{"properties":{"template":{` + head + `,"resources":{}},` + members + `}}`
	}
	for _, c := range []struct{ path, body, want string }{
		{deployment, `{"tgs":{}}`, "did you mean tags?"},
		{deployment, with(`"paramters":{}`), "did you mean parameters?"},
		{deployment, with(`"parametersLink":{"url":""}`), "properties.parametersLink.url"},
		{deployment, with(`"denySettings":{}`), "properties.denySettings"},
		{stack, with(`"actionOnUnmanaged":{}`), "did you mean actionOnUnmanage?"},
		{stack, with(`"ActionOnUnmanage":{"resource":"detach"}`), "did you mean resources?"},
		{stack, with(`"denySettings":{"mode":"none","excludeActions":[]}`), "did you mean excludedActions?"},
	} {
		for action, method := range map[string]string{"": "PUT", "/validate": "POST", "/whatIf": "POST"} {
			if got := p.must(400, method, c.path+action+version, c.body); !strings.Contains(asString(at(got.body, "error", "message")), c.want) {
				t.Errorf("%s%s: got %s, want %s", c.path, action, got.raw, c.want)
			}
		}
	}
	p.must(400, "DELETE", stack+version, `{"credential":{}}`)

	sent := with(`"providerconfig":{},"debugSetting":{"detailLevel":"none"},"validationLevel":"Provider",
		"externalInputDefinitions":{},"templateLink":null,"expressionEvaluationOptions":{"scope":"inner"}`)
	p.deploy("x", sent, "Succeeded")
	p.apply("x", sent, "succeeded")
	for _, path := range []string{deployment, stack} {
		shown := p.must(200, "GET", path+version, "").raw
		p.must(200, "POST", path+"/validate"+version,
			strings.Replace(shown, `"properties":{`, `"properties":{"template":{`+head+`,"resources":{}},`, 1))
	}
}
