package input

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core/schema/outline"
)

func TestArgumentsMustBeUTF8(t *testing.T) {
	if CheckArguments([]string{"--set", "a=caf\xe9"}) == nil {
		t.Error("checkArguments accepted a Latin-1 value, want an error")
	}
	if err := CheckArguments([]string{"caf\xe9.json", "a=café"}); err != nil {
		t.Error(err)
	}
}

func TestAssignmentErrorNamesItsFlag(t *testing.T) {
	err := Assign("parameter", map[string]any{}, []string{"a=1", "a.b=2"})
	if want := `--parameter "a.b=2": "a" is not an object`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestSchemaDecidesHowAnUnquotedValueIsRead(t *testing.T) {
	schema, _ := outline.Read([]byte(`{"$defs":{"flag":{"type":"boolean"}},"properties":{
		"flag":{"$ref":"#/$defs/flag"},"count":{"type":"integer"},"text":{"type":"string"},
		"either":{"anyOf":[{"type":"boolean"},{"type":"string"}]},
		"modes":{"additionalProperties":{"items":{"type":["number","null"]}}}}}`))
	for _, c := range []struct{ file, want, warning string }{
		{file: "flag: yes", want: `{"flag":true}`},
		{file: "properties: {flag: OFF}\ntags: {a: yes}", want: `{"flag":false}`},
		{file: `flag: "yes"`, want: `{"flag":"yes"}`},
		{file: "undeclared: !!bool yes", want: `{"undeclared":true}`},
		{file: "count: 1_000", want: `{"count":1000}`},
		{file: "count: 007", want: `{"count":7}`},
		{file: "count: no", want: `{"count":"no"}`},
		{file: "modes: {a: [0644]}", want: `{"modes":{"a":[420]}}`, warning: "octal"},
		{file: "{text: NO, either: on, undeclared: [0042]}", want: `{"either":"on","text":"NO","undeclared":["0042"]}`},
	} {
		var stderr strings.Builder
		body, err := Body("-", &ui.Terminal{IOStreams: ui.IOStreams{In: strings.NewReader(c.file), Err: &stderr}}, schema)
		if err != nil {
			t.Fatalf("%q: %v", c.file, err)
		}
		got, _ := json.Marshal(body.Properties)
		if string(got) != c.want || !strings.Contains(stderr.String(), c.warning) || c.warning == "" && stderr.Len() > 0 {
			t.Errorf("%q: got %s and the warning %q, want %s and %q", c.file, got, stderr.String(), c.want, c.warning)
		}
	}
}
