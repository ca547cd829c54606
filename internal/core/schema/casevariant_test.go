package schema

import (
	"strings"
	"testing"
)

const (
	sensitiveKey = `"apiKey":{"type":"string","x-radius-sensitive":true}`
	openWithKey  = `{"type":"object","properties":{` + sensitiveKey + `},"additionalProperties":{"type":"string"}}`
)

func withData(data string) string {
	return `{"type":"object","properties":{"data":` + data + `},"additionalProperties":{"type":"object"}}`
}

func TestCaseVariantsOfSensitiveNamesAreRejectedAndRedacted(t *testing.T) {
	for name, c := range map[string]struct {
		schema, props string
		variant       bool
	}{
		"at the top":             {openWithKey, `{"ApiKey":"needle"}`, true},
		"by Unicode folding":     {openWithKey, `{"api\u212Aey":"needle"}`, true},
		"with the declared name": {withData(openWithKey), `{"data":{"apiKey":"a","APIKEY":"needle"}}`, true},
		"in an array":            {withData(`{"type":"array","items":` + openWithKey + `}`), `{"data":[{},{"apikey":"needle"}]}`, true},
		"in a map": {withData(`{"type":"object","additionalProperties":` + openWithKey + `}`),
			`{"data":{"a":{"apikey":"needle"}}}`, true},
		"in allOf":           {withData(`{"allOf":[` + openWithKey + `]}`), `{"data":{"apikey":"needle"}}`, true},
		"of a parent":        {withData(openWithKey), `{"Data":{"apiKey":"needle"}}`, true},
		"of parent and name": {withData(openWithKey), `{"Data":{"ApiKey":"needle"}}`, true},
		"without a secret":   {withData(openWithKey), `{"Data":{"label":"a"}}`, false},
		"spelt right":        {openWithKey, `{"apiKey":"needle"}`, false},
		"declared itself":    {`{"type":"object","properties":{` + sensitiveKey + `,"ApiKey":{"type":"string"}}}`, `{"ApiKey":"a"}`, false},
		"sealed anyway": {`{"type":"object","properties":{` + sensitiveKey + `},
			"additionalProperties":{"type":"string","x-radius-sensitive":true}}`, `{"ApiKey":"needle"}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, props := mustCompile(t, c.schema), object(t, c.props)
			if err := s.CheckCaseVariants(props); (err != nil) != c.variant || err != nil && strings.Contains(err.Error(), "needle") {
				t.Errorf("CheckCaseVariants() = %v, want an error only for a variant, and never its value", err)
			}
			if listed := marshal(t, s.Secrets(props)); c.variant && !strings.Contains(listed, "needle") {
				t.Errorf("Secrets() = %s, want the stored variant included", listed)
			}
			if s.Redact(props); strings.Contains(marshal(t, props), "needle") {
				t.Errorf("the secret was not redacted: %v", props)
			}
		})
	}
}

func TestCaseVariantFromAnotherAPIVersionIsRejected(t *testing.T) {
	open := mustCompile(t, withData(`{"type":"object"}`))
	if open.CheckCaseVariants(object(t, `{"data":{"ApiKey":"a"}}`), mustCompile(t, withData(openWithKey))) == nil {
		t.Error("CheckCaseVariants() = nil, want an error")
	}
}

func TestOutputsNamedLikeSecretsAreSensitive(t *testing.T) {
	s := mustCompile(t, `{"type":"object","properties":{`+sensitiveKey+`,"user":{"type":"string"},
		"secrets":{"type":"object","x-radius-sensitive":true,"properties":{"url":{"type":"string"},"user":{"type":"string"}}}}}`)
	for name, want := range map[string]bool{"apiKey": true, "APIKey": true, "Secrets": true, "URL": true, "user": false, "host": false} {
		if got := s.SensitiveOutput(name); got != want {
			t.Errorf("SensitiveOutput(%s) = %t, want %t", name, got, want)
		}
	}
}
