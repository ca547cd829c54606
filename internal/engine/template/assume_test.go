package template

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestAssumedStateIsReadOnlyAsFarAsItIsKnown(t *testing.T) {
	state := Incomplete{"metadata": Incomplete{"name": "a"}, "data": map[string]any{"k": "v"}}
	for expression, want := range map[string]string{
		"reference('a').metadata.name":                       `"a"`,
		"reference('a')['metadata']['name']":                 `"a"`,
		"length(reference('a').data)":                        "1",
		"reference('a').metadata.uid":                        "unknown",
		"reference('a').data.addedByAController":             "unknown",
		"reference('a').metadata":                            "unknown",
		"contains(reference('a'), 'status')":                 "unknown",
		"tryGet(reference('a').metadata, 'labels')":          "unknown",
		"createArray(reference('a'))[0].metadata.name":       "unknown",
		"reference('/planes/radius/local/other', '1').value": "unknown",
	} {
		parsed, err := Parse(fmt.Appendf(nil, `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
			"imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},"resources":{
			"a":{"import":"k","type":"core/ConfigMap@v1","properties":{}},
			"b":{"import":"k","type":"core/ConfigMap@v1","properties":{"v":"[%s]"}}}}`, expression))
		if err != nil {
			t.Fatal(err)
		}
		p, err := parsed.Expand(Options{})
		if err != nil {
			t.Fatal(err)
		}
		p.Assume(func(q Query) (any, bool) { return state, q.Resource != nil })
		props, unknown, err := p.Known(p.Resources[1])
		got, _ := json.Marshal(props["v"])
		if len(unknown) > 0 {
			got = []byte("unknown")
		}
		if err != nil || string(got) != want {
			t.Errorf("%s is %s (error %v), want %s", expression, got, err, want)
		}
	}
}
