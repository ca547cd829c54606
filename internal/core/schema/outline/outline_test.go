package outline

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/core/schema"
)

const composed = `{
  "type": "object",
  "properties": {"size": {"$ref": "#/$defs/a%20size", "description": "Own."}},
  "required": ["size"],
  "$ref": "#/$defs/login",
  "allOf": [{"type": "object", "properties": {"host": {"type": "string", "readOnly": true}}}],
  "oneOf": [
    {"type": "object", "required": ["kind"], "properties": {"kind": {"type": "string", "enum": ["a"]}, "key": {"type": "string"}}},
    {"type": "object", "properties": {
      "kind": {"type": "string", "enum": ["b"]}, "key": {"$ref": "#/$defs/login/allOf/0/properties/password"}
    }}
  ],
  "$defs": {
    "a size": {"type": "string", "description": "Shared."},
    "login": {"allOf": [
      {"type": "object", "required": ["password"], "properties": {"password": {"type": "string", "x-radius-sensitive": true}}}
    ]}
  }
}`

func TestReadFollowsReferencesAndCompositionsAsTheServerDoes(t *testing.T) {
	type summary struct {
		kind, description, enum       any
		required, sensitive, readOnly bool
	}
	compiled, err := schema.Compile(json.RawMessage(composed))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]summary{}
	o, _ := Read(json.RawMessage(composed))
	for name, p := range o.Properties {
		required := slices.Contains(o.Required, name)
		got[name] = summary{p.Keywords["type"], p.Keywords["description"], p.Keywords["enum"], required, p.Sensitive, p.ReadOnly}
		if !compiled.Declares(name) || compiled.Sensitive(name) != p.Sensitive || compiled.ReadOnly(name) != p.ReadOnly {
			t.Errorf("the compiled schema disagrees about %s: %+v", name, p)
		}
	}
	want := map[string]summary{
		"size":     {kind: "string", description: "Own.", required: true},
		"password": {kind: "string", required: true, sensitive: true},
		"host":     {kind: "string", readOnly: true},
		"kind":     {kind: "string"},
		"key":      {kind: "string", sensitive: true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestReadToleratesUnusualSchemas(t *testing.T) {
	for text, want := range map[string]int{
		`{}`: 0,
		`{"$ref":"#","allOf":[{"$ref":"#"}],"properties":{"a":{"$ref":"#/properties/a"}}}`:      1,
		`{"$ref":"#/missing/0","allOf":[1,null],"required":[{}],"properties":{"a":1,"b":null}}`: 2,
	} {
		if got, ok := Read(json.RawMessage(text)); !ok || len(got.Properties) != want {
			t.Errorf("Read(%s) = %v, want %d properties", text, got, want)
		}
	}
	for _, text := range []string{``, `null`, `[]`, `{`} {
		if got, ok := Read(json.RawMessage(text)); ok {
			t.Errorf("Read(%q) = %v, want no outline", text, got)
		}
	}
}
