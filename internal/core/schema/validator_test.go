package schema

import (
	"encoding/json"
	"strings"
	"testing"
)

func withProperty(schema string) string { return `{"properties":{"a":` + schema + `}}` }

// Enums with the same types share a template, and the library compares a number with the text of any value.
func TestEnumsDoNotShareValuesOrTypes(t *testing.T) {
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

func TestCompilingAllocatesLittle(t *testing.T) {
	raw := json.RawMessage(withProperty(`{"type":"string","enum":["ab"],"pattern":"^[a-z]{2,60}$","format":"hostname"}`))
	if got := testing.AllocsPerRun(10, func() { _, _ = Compile(raw) }); got > 150 {
		t.Errorf("got %.0f allocations, want at most 150", got)
	}
}
