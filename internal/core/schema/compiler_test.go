package schema

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func withProperty(schema string) string { return `{"properties":{"a":` + schema + `}}` }

func TestEnumTellsValuesOfDifferentTypesApart(t *testing.T) {
	values := []string{`1`, `"1"`, `2`, `"2"`, `true`, `null`, `[1]`, `{"b":1}`}
	for _, allowed := range values {
		s := mustCompile(t, withProperty(`{"enum":[`+allowed+`]}`))
		for _, given := range values {
			if err := s.Validate(object(t, `{"a":`+given+`}`)); (err == nil) != (given == allowed) {
				t.Errorf("%s in the enum [%s]: got %v", given, allowed, err)
			}
		}
	}
}

func TestNumbersThatTheValidatorCannotUseAreRefused(t *testing.T) {
	for property, want := range map[string]string{
		`{"type":"string","minLength":1.00000000000000000001}`: "must be a non-negative integer",
		`{"type":"string","maxLength":1e-999999999}`:           "must be a non-negative integer",
		`{"type":"number","minimum":1,"default":1e999999999}`:  "too large an exponent",
		`{"additionalProperties":{"items":{"type":"number","minimum":1}},"type":"object",` +
			`"default":{"b":[1e-999999999]}}`: "too large an exponent",
	} {
		if _, err := Compile(json.RawMessage(withProperty(property))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", property, err, want)
		}
	}
}

// The compiler finds a subschema by a URL that contains the names of the properties above it.
func TestPropertyNamesNeedNotBeValidInAURL(t *testing.T) {
	for _, name := range []string{"", "100%", "%41", "a b", "a/b", "~0", "#", "?", "+", "ü", "\n", "$ref", "$id", "$schema"} {
		quoted := strconv.Quote(name)
		s := mustCompile(t, `{"properties":{`+quoted+`:{"properties":{`+quoted+`:{"type":"integer","default":1}}}}}`)
		got := object(t, `{}`)
		if s.ApplyDefaults(got); len(got) != 1 || s.Validate(got) != nil {
			t.Errorf("%q: got the defaults %v, want a valid object", name, got)
		}
		if s.Validate(object(t, `{`+quoted+`:{`+quoted+`:"text"}}`)) == nil {
			t.Errorf("%q: a string passed as an integer", name)
		}
	}
}

func TestNoSchemaLoadsAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte(`{"type":"boolean"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	address := "file://" + filepath.ToSlash(file)
	if _, err := newCompiler().Compile(address); err == nil {
		t.Error("the compiler loaded a file")
	}
	for _, keyword := range []string{"$ref", "$schema", "$id", "$dynamicRef"} {
		outside := `{"` + keyword + `":"` + address + `"}`
		if _, err := Compile(json.RawMessage(withProperty(`{"allOf":[` + outside + `]}`))); err == nil {
			t.Errorf("%s may name a file", keyword)
		}
		// In these places the keyword is data.
		s := mustCompile(t, withProperty(`{"type":"object","enum":[`+outside+`],"default":`+outside+`,"x-other":`+outside+`}`))
		if err := s.Validate(object(t, `{"a":`+outside+`}`)); err != nil {
			t.Errorf("%s in an enum: %v", keyword, err)
		}
	}
}
