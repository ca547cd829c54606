package jsonvalue

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func parseJSON(t *testing.T, text string) any {
	t.Helper()
	var v any
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// The cases are the examples in appendix A of RFC 7396 whose patch is an object.
func TestMergePatchMatchesRFCExamples(t *testing.T) {
	for _, c := range [][3]string{
		{`{"a":"b"}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"b"}`, `{"b":"c"}`, `{"a":"b","b":"c"}`},
		{`{"a":"b"}`, `{"a":null}`, `{}`},
		{`{"a":"b","b":"c"}`, `{"a":null}`, `{"b":"c"}`},
		{`{"a":["b"]}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"c"}`, `{"a":["b"]}`, `{"a":["b"]}`},
		{`{"a":{"b":"c"}}`, `{"a":{"b":"d","c":null}}`, `{"a":{"b":"d"}}`},
		{`{"a":[{"b":"c"}]}`, `{"a":[1]}`, `{"a":[1]}`},
		{`{"e":null}`, `{"a":1}`, `{"e":null,"a":1}`},
		{`[1,2]`, `{"a":"b","c":null}`, `{"a":"b"}`},
		{`{}`, `{"a":{"bb":{"ccc":null}}}`, `{"a":{"bb":{}}}`},
	} {
		got := MergePatch(parseJSON(t, c[0]), parseJSON(t, c[1]))
		if diff := cmp.Diff(parseJSON(t, c[2]), got); diff != "" {
			t.Errorf("MergePatch(%s, %s) mismatch (-want +got):\n%s", c[0], c[1], diff)
		}
	}
}

func TestNormalizeNumbersPreservesIntegerPrecision(t *testing.T) {
	got := Normalize(map[string]any{
		"i": json.Number("9007199254740993"), "f": json.Number("1.5"), "l": []any{json.Number("1")}, "s": "7",
	})
	want := map[string]any{"i": int64(9007199254740993), "f": 1.5, "l": []any{int64(1)}, "s": "7"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
