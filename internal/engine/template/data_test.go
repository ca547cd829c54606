package template

import (
	"encoding/json"
	"testing"
)

// wrapInOuterScopes wraps the fields of a template in levels of outer deployments.
func wrapInOuterScopes(levels int, fields string) string {
	for range levels {
		fields = `"resources":{"d":{"type":"Microsoft.Resources/deployments","apiVersion":"1","name":"d","properties":{"template":` +
			symbolic(fields) + `}}}`
	}
	return fields
}

// innermostExpansion plans a template and follows its first nested deployments.
func innermostExpansion(t *testing.T, fields string, parameters map[string]any, rt Runtime) *Expansion {
	t.Helper()
	p, err := planOf(t, symbolic(fields), Options{Parameters: parameters})
	for err == nil && len(p.Resources) > 0 && p.Resources[0].Deployment {
		p, err = p.Nested(p.Resources[0], rt)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestValuesAreNeverEvaluated(t *testing.T) {
	const loop = `[{"count":2,"input":"x","name":"n"}]`
	for _, value := range []string{
		`"[fail('x')]"`, `"[[fail('x')]"`, `"[[[x]"`, `"[x"`, `"[]"`, `"copy"`, `["[fail('x')]"]`, `{"[[x]":1,"[fail('x')]":1}`,
		loop, `{"copy":` + loop + `}`, `{"count":2,"name":"n"}`, `[{"copy":{"count":2,"name":"n"},"type":"t"}]`,
	} {
		positions := map[string]string{
			`{"a":"[parameters('v')]"}`:                                     `{"a":` + value + `}`,
			`{"copy":"[parameters('v')]","type":"t"}`:                       `{"copy":` + value + `,"type":"t"}`,
			`{"copy":[{"name":"a","count":1,"input":"[parameters('v')]"}]}`: `{"a":[` + value + `]}`,
		}
		if value[0] == '"' {
			positions[`{"[parameters('v')]":`+loop+`}`] = `{` + value + `:` + loop + `}`
		}
		for position, want := range positions {
			for levels := range 5 {
				p := innermostExpansion(t,
					`"parameters":{"v":{}},`+wrapInOuterScopes(levels, `"resources":{},"outputs":{"o":{"type":"object","value":`+position+`}}`),
					map[string]any{"v": json.RawMessage(value)}, fakeRuntime{})
				outs, err := p.Outputs(fakeRuntime{})
				if err != nil {
					t.Fatalf("%s in %s at level %d: %v", value, position, levels, err)
				}
				if got, _ := json.Marshal(outs[0].Value); string(got) != want {
					t.Errorf("level %d: got %s, want %s", levels, got, want)
				}
			}
		}
	}
}

func TestUnknownValuesAreNotCompiledByNestedTemplates(t *testing.T) {
	for levels := range 4 {
		p := innermostExpansion(t, `"variables":{"id":"/a"},`+
			wrapInOuterScopes(levels, `"resources":{},"outputs":{"o":{"type":"string","value":"[reference(variables('id'),'1').x]"}}`), nil, nil)
		if _, unknown, err := p.KnownOutputs(); err != nil || len(unknown) != 1 {
			t.Errorf("level %d: got unknown outputs %v, error %v; want one unknown output", levels, unknown, err)
		}
	}
}

func TestSecureTypesAreFoundAtAnyDepth(t *testing.T) {
	def := `{"type":"object","discriminator":{"propertyName":"k","mapping":{"a":{"type":"secureObject"}}}}`
	for range 30 {
		def = `{"type":"array","items":` + def + `}`
	}
	parsed, err := Parse([]byte(symbolic(`"resources":{},"parameters":{"p":` + def + `}`)))
	if err != nil || !parsed.Parameters()[0].Secure {
		t.Errorf("the parameter is not secure: %v", err)
	}
}
