package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/runtime/redact"
)

const secretParameters = `"parameters":{"pw":{"type":"securestring","defaultValue":"canary-password"},
	"derived":{"type":"string","defaultValue":"[toUpper(parameters('pw'))]"},"id":{"type":"string","defaultValue":"[newGuid()]"}},`

func TestOutputsComputedFromSecretsAreSecure(t *testing.T) {
	outputs := func(parameter string) string {
		return `"resources":{},"outputs":{"n":{"type":"int","value":"[length(parameters('` + parameter +
			`'))]"},"plain":{"type":"int","value":1}}`
	}
	members := secretParameters + `"variables":{"v":"[split(parameters('pw'),'-')]"},"resources":{` +
		cm("c", `{"v":"[toUpper(parameters('pw'))]","host":"h"}`, "") + `,` +
		module("inner", `{"p":{"value":"[take(parameters('pw'),2)]"}}`, templateJSON(`"parameters":{
			"p":{"type":"string"}},`+outputs("p")), "") + `,
		"own":{"type":"Test.X/sync","apiVersion":"1","name":"own"},
		"outer":{"type":"Microsoft.Resources/deployments","apiVersion":"1","name":"outer",
		"properties":{"template":` + templateJSON(outputs("pw")) + `}}}`
	for expression, secure := range map[string]bool{
		"toUpper(parameters('pw'))":                                               true,
		"equals(parameters('pw'),'x')":                                            true,
		"variables('v')[0]":                                                       true,
		"parameters('DERIVED')":                                                   true,
		"deployment()":                                                            true,
		"length(listSecrets('own','1'))":                                          true,
		"take(reference('c').data.V,3)":                                           true,
		"base64(string(reference('c')))":                                          true,
		"reference('inner').outputs.n.value":                                      true,
		"tryGet(reference('outer'),'outputs','n','value')":                        true,
		"items(reference('outer').outputs.n)":                                     true,
		"listOutputsWithSecureValues('inner','1').n":                              true,
		"mapValues(reference('c').data,lambda('v',take(lambdaVariables('v'),2)))": true,

		"if(false(),parameters('pw'),'x')":               false,
		"parameters('id')":                               false,
		"deployment().name":                              false,
		"reference('c').data.host":                       false,
		"reference('inner').outputs.plain.value":         false,
		"reference('outer').outputs.plain.value":         false,
		"listOutputsWithSecureValues('inner','1').plain": false,
	} {
		res := newFixture(t).mustDeploy(templateJSON(members + `,"outputs":{"o":{"type":"array","value":["[` + expression + `]"]}}`))
		if got := res.Outputs[0].Secure; got != secure {
			t.Errorf("%s: secure is %v, want %v", expression, got, secure)
		}
	}
}

func TestPreviewRedactsValuesComputedFromSecrets(t *testing.T) {
	s := newFixture(t)
	text := templateJSON(secretParameters + `"resources":{` + cm("c", `{"a":"[toUpper(parameters('pw'))]","b":"[take(parameters('pw'),3)]",
		"[take(parameters('pw'),6)]":"x","plain":"visible","late":"[reference('/a','1').x]"}`, "") + `}`)
	for _, kind := range []string{"Create", "Modify"} {
		predicted, err := s.e.Preview(t.Context(), s.request(text))
		if err != nil {
			t.Fatal(err)
		}
		got := strings.ToLower(string(mustJSON(predicted.Changes)))
		if predicted.Changes[0].ChangeType() != kind || strings.Contains(got, "can") || !strings.Contains(got, "visible") {
			t.Errorf("want a %s that shows only the plain value, got %s", kind, got)
		}
		s.mustDeploy(templateJSON(`"resources":{` + cm("c", `{"a":{"was":"an object"}}`, "") + `}`))
	}
}

func TestSecretsInARecipeContextAreTracked(t *testing.T) {
	s := newFixture(t)
	ctx, secrets := redact.With(t.Context())
	secrets.Add("canary-password")
	q := s.request(templateJSON(`"parameters":{"context":{"type":"object"}},"resources":{},"outputs":{
		"a":{"type":"string","value":"[toUpper(parameters('context').password)]"},
		"b":{"type":"string","value":"[parameters('context').host]"}}`))
	q.Kind, q.Parameters = "template", map[string]any{"context": map[string]any{"password": "canary-password", "host": "h"}}
	res, err := s.e.Deploy(ctx, q)
	if err != nil || !res.Outputs[0].Secure || res.Outputs[1].Secure || secrets.Text("CANARY-PASSWORD") != redact.Mark {
		t.Errorf("got %+v, %v; want only output a secure and redacted", res, err)
	}
}

func TestReadingASealedValueSaysSo(t *testing.T) {
	const db = `"db":{"type":"Test.X/sync","apiVersion":"1","name":"db","properties":{"url":null,"status":{"sealedValues":["dsn","url"]}}}`
	newRadiusFixture(t).wantError(withOutput(db, "reference('db').dsn"), `the property "dsn" is stored as a secret`)
	newRadiusFixture(t).mustDeploy(withOutput(db, "coalesce(reference('db').url,'')")) // A declared property is null, as in the releases.
	newRadiusFixture(t).wantError(withOutput(db, "reference('db').other"), `has no property "other"`)
	newRadiusFixture(t).mustDeploy(withOutput(db, "coalesce(tryGet(reference('db'),'dsn'),'')"))
}

func TestOutputThatEqualsASecretByChanceIsNotSecure(t *testing.T) {
	res := newFixture(t).mustDeploy(templateJSON(secretParameters + `"resources":{` +
		cm("c", `{"copy":"[parameters('pw')]","name":"canary-password"}`, "") + `},"outputs":{
		"a":{"type":"string","value":"[reference('c').data.copy]"},"b":{"type":"string","value":"[reference('c').data.name]"}}`))
	if !res.Outputs[0].Secure || res.Outputs[1].Secure {
		t.Errorf("got %+v, want only the copy secure", res.Outputs)
	}
}
