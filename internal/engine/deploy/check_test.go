package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

// errorsByVerb returns the errors of validating, previewing and deploying a template.
func errorsByVerb(t *testing.T, text string) map[string]error {
	s := newRadiusFixture(t)
	_, validated := s.e.Validate(t.Context(), s.request(text))
	_, previewed := s.e.Preview(t.Context(), s.request(text))
	_, deployed := s.deploy(text)
	return map[string]error{"validate": validated, "preview": previewed, "deploy": deployed}
}

func TestValidateAndPreviewRejectInvalidTemplates(t *testing.T) {
	const late, early = `"[reference('a').data.v]"`, "must be known before the deployment starts"
	empty := templateJSON(`"resources":{}`)
	template := func(resource, output string) string { return withOutput(cm("a", `{"v":"g"}`, "")+","+resource, output) }
	own := func(members string) string {
		return template(`"r":{"type":"Test.X/sync","apiVersion":"1",`+members+`}`, "1")
	}
	nested := func(members, output string) string { return template(module("m", `{}`, empty, members), output) }
	for name, c := range map[string]struct{ text, want string }{
		"skipped module":      {nested(`"condition":false`, "reference('m')"), "its condition is false"},
		"error after unknown": {nested("", "concat(reference('a').data.v, div(1,0))"), "division by zero"},
		"index beyond a loop": {nested(`"copy":{"name":"m","count":1}`, "reference('m[5]')"), `no resource "m[5]"`},
		"undeclared output":   {nested("", "reference('m').outputs.x.value"), `no property "x"`},
		"name of the root":    {template(module("main", `{}`, empty, ""), "1"), "are both the deployment"},
		"late condition":      {nested(`"condition":`+late, "1"), early},
		"late count":          {nested(`"copy":{"name":"m","count":`+late+`}`, "1"), early},
		"late group":          {nested(`"resourceGroup":`+late, "1"), early},
		"late subscription":   {nested(`"subscriptionId":`+late, "1"), early},
		"late scope":          {nested(`"scope":`+late, "1"), early},
		"late dependsOn":      {nested(`"dependsOn":[`+late+`]`, "1"), early},
		"late existing name":  {own(`"existing":true,"name":` + late), early},
		"false assert":        {templateJSON(`"resources":{},"asserts":{"never":false}`), "assertions failed: never"},
		"Azure's roles":       {nested("", "roleDefinitions('Reader')"), "available only in Azure"},
		"action of an object": {nested("", "listKeys('a','v1')"), "do not support listKeys()"},
		"other method":        {nested("", "invokeResourceMethod('a','reference')"), "is not supported"},
		"target in an output": {nested("", "target()"), "only in the body"},
		"misplaced option":    {own(`"name":"r","@options":{"nullIfNotFound":[]}`), `no option "nullIfNotFound"`},
		"patched object":      {template(cm("b", `{}`, `"method":"PATCH"`), "1"), "PATCH is only supported"},
		"misspelt properties": {own(`"name":"r","proprties":{}`), `did you mean "properties"?`},
		"misplaced property":  {own(`"name":"r","size":` + late), `no field "size"`},
		"imported property": {template(`"r":{"import":"radius","type":"Test.X/sync@1","properties":{"name":"r","size":`+late+`}}`, "1"),
			`no field "size"`},
		"module only if it does not exist": {nested(`"@options":{"onlyIfNotExists":[]}`, "1"), `no option "onlyIfNotExists"`},
		"field of a loop":                  {nested(`"copy":{"name":"m","count":1,"mod":"serial"}`, "1"), `did you mean "mode"?`},
		"field of a module":                {template(module("m", `{},"paramters":{}`, empty, ""), "1"), `did you mean "parameters"?`},
		"field of a parameter": {templateJSON(`"resources":{},
			"parameters":{"p":{"defaultValue":1,"maxValu":0}}`), `did you mean "maxValue"?`},
		"field of an output": {templateJSON(`"resources":{},
			"outputs":{"o":{"type":"int","value":1,"conditon":false}}`), `did you mean "condition"?`},
	} {
		for level, text := range []string{c.text, templateJSON(`"resources":{` + module("around", `{}`, c.text, "") + `}`)} {
			for verb, err := range errorsByVerb(t, text) {
				if err == nil || !strings.Contains(err.Error(), c.want) || core.CodeOf(err) == core.CodeInternal {
					t.Errorf("%s, level %d, %s: got %v, want %q", name, level, verb, err, c.want)
				}
			}
		}
	}
}

func TestValidateAndPreviewAcceptRuntimeModuleParameters(t *testing.T) {
	const thing = `"type":"Test.X/sync","apiVersion":"1"`
	for name, members := range map[string]string{
		"condition":     `"resources":{` + cm("c", `{}`, `"condition":"[empty(parameters('p'))]"`) + `}`,
		"key":           `"resources":{` + cm("c", `{"[parameters('p')]":"v"}`, "") + `}`,
		"group":         `"resources":{` + module("n", `{}`, templateJSON(`"resources":{}`), `"resourceGroup":"[parameters('p')]"`) + `}`,
		"parent's name": `"resources":{"r":{` + thing + `,"name":"[parameters('p')]","resources":{"c":{"type":"kids","name":"c"}}}}`,
		"count": `"resources":{"r":{` + thing + `,"name":"r","copy":{"name":"r","count":"[length(parameters('p'))]"}},` +
			cm("c", `{}`, `"dependsOn":["r[0]"]`) + `},"outputs":{"o":{"type":"object","value":"[reference('r[0]')]"}}`,
		"condition of an output": `"resources":{},"outputs":{"o":{"type":"int","condition":"[empty(parameters('p'))]",
			"value":"[div(1,0)]"}}`,
		"assert": `"resources":{},"asserts":{"set":"[not(empty(parameters('p')))]"}`,
	} {
		inner := templateJSON(`"parameters":{"p":{"type":"string"}},` + members)
		text := withOutput(cm("a", `{"v":"g"}`, "")+","+module("m", `{"p":{"value":"[reference('a').data.v]"}}`, inner, ""), "1")
		for verb, err := range errorsByVerb(t, text) {
			if err != nil {
				t.Errorf("%s, %s: unexpected error: %v", name, verb, err)
			}
		}
	}
}

func TestFieldsWithoutEffectAreIgnoredWithAWarning(t *testing.T) {
	own := func(members string) string {
		return `"resources":{"r":{"type":"Test.X/sync","apiVersion":"1","name":"r",` + members + `}}`
	}
	imported := withOutput(`"r":{"import":"radius","type":"Test.X/sync@1","properties":{"name":"r","sku":{}}}`, "1")
	if got := newRadiusFixture(t).mustDeploy(imported).Warnings; len(got) != 1 || !strings.Contains(got[0], `"sku"`) {
		t.Errorf("got the warnings %q, want one about sku", got)
	}
	for field, members := range map[string]string{
		"kind":             own(`"kind":"basic"`),
		"ticket":           own(`"ticket":7,"properties":{}`),
		"tags":             `"resources":{` + cm("b", `{}`, `"tags":{}`) + `}`,
		"@options.retryOn": `"resources":{` + module("m", `{}`, templateJSON(`"resources":{}`), `"@options":{"retryOn":[["X"],1]}`) + `}`,
		"displayName":      `"resources":{},"parameters":{"p":{"type":"int","defaultValue":1,"displayName":"P"}}`,
	} {
		for verb, err := range errorsByVerb(t, templateJSON(members)) {
			if err != nil {
				t.Errorf("%s, %s: %v", field, verb, err)
			}
		}
		if got := newRadiusFixture(t).mustDeploy(templateJSON(members)).Warnings; len(got) != 1 || !strings.Contains(got[0], `"`+field+`"`) {
			t.Errorf("got the warnings %q, want one about %s", got, field)
		}
	}
}
