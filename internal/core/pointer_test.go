package core

import (
	"reflect"
	"testing"
)

func TestPointerSegmentsRoundTrip(t *testing.T) {
	for name, segment := range map[string]string{"": "", "radapp.io/held": "radapp.io~1held", "~1": "~01", "~/": "~0~1"} {
		if got := EscapePointer(name); got != segment {
			t.Errorf("EscapePointer(%q) = %q, want %q", name, got, segment)
		}
		if got := UnescapePointer(segment); got != name {
			t.Errorf("UnescapePointer(%q) = %q, want %q", segment, got, name)
		}
	}
}

func TestReferenceNamesAValueInItsDocument(t *testing.T) {
	document := map[string]any{"a/b c": []any{"first", map[string]any{"0": nil}}, "100%": true}
	for reference, want := range map[string]struct {
		value any
		path  []any
		ok    bool
	}{
		"#":            {document, nil, true},
		"#/a~1b%20c/0": {"first", []any{"a/b c", 0}, true},
		"#/a~1b c/1/0": {nil, []any{"a/b c", 1, "0"}, true},
		"#/100%":       {true, []any{"100%"}, true},
		"#/a~1b c/01":  {},
		"#/a~1b c/2":   {},
		"#/a~1b c/-1":  {},
		"#/a~1b c/0/x": {},
		"#/missing":    {},
		"#anchor":      {},
	} {
		pointer, inside := FragmentPointer(reference)
		value, path, ok := LookupPointer(document, pointer)
		if !inside || ok != want.ok || !reflect.DeepEqual(value, want.value) || !reflect.DeepEqual(path, want.path) {
			t.Errorf("%s: got %v at %v (%t, %t), want %v", reference, value, path, inside, ok, want)
		}
	}
	if _, inside := FragmentPointer("other.json#/a"); inside {
		t.Error("a reference to another document counts as a fragment")
	}
}

func TestStringAtIsEmptyForAnythingButAString(t *testing.T) {
	document := map[string]any{"a": map[string]any{"text": "x", "number": 1}}
	if got := StringAt(document, "a", "text"); got != "x" {
		t.Errorf("got %q, want x", got)
	}
	for _, path := range [][]string{nil, {"a"}, {"a", "number"}, {"a", "text", "below"}, {"b", "text"}} {
		if got := StringAt(document, path...); got != "" {
			t.Errorf("%v: got %q, want nothing", path, got)
		}
	}
}
