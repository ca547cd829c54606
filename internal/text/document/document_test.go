package document

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func compact(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReadKeepsValues(t *testing.T) {
	for in, want := range map[string]string{
		"[NO, yes, 0042, 0089, 1_000, 2024-01-01, 123e4567]": `["NO","yes","0042","0089","1_000","2024-01-01","123e4567"]`,
		"[1.10, .5, -1., +2, 1e3, 0x1F, 0o644, True, ~]":     `[1.10,0.5,-1,2,1e3,31,420,true,null]`,
		"n: 123456789012345678901234567890":                  `{"n":123456789012345678901234567890}`,
		"y: 1\n010: 2":                                       `{"010":2,"y":1}`,
		"---\n---\n# comment\na: 1\n---\n":                   `{"a":1}`,
		"a: &a {x: 1, z: 1}\nb: {x: 2, <<: *a}":              `{"a":{"x":1,"z":1},"b":{"x":2,"z":1}}`,
		`{"HTTP_PROXY":1,"http_proxy":2}`:                    `{"HTTP_PROXY":1,"http_proxy":2}`,
		"// c\n{\"a\": /* c */ \"//\\ud83d\\ude00\"}\n---":   `{"a":"//😀"}`,
	} {
		if v, err := Read([]byte(in), Options{}); err != nil || compact(t, v) != want {
			t.Errorf("%q: got %s, %v; want %s", in, compact(t, v), err, want)
		}
	}
}

func TestReadErrorsHavePositionAndReason(t *testing.T) {
	var many strings.Builder
	for i := range 30 {
		fmt.Fprintf(&many, "k%d: 1\n", i)
	}
	for _, c := range [][2]string{
		{"", "empty"}, {"\ufeff\n", "empty"}, {"# c\n---\n", "empty"}, {"// c", "empty"}, {"null", "empty"},
		{"a: 1\n---\nb: needle", "line 2, column 1: it holds more than one document"},
		{`{"a":1}{"b":2}`, "not YAML or JSON"},
		{"a:\n- b: needle\n  b: 2", "a[0].b: line 3, column 3: the key is repeated"},
		{`{"a":[{"b":1,"\u0062":2}]}`, "a[0].b: line 1, column 14: the key is repeated"},
		{many.String() + "k20: 2", "k20: line 31"},
		{"a: 1\nb: needle\xe9", "line 2, column 10: the text is not valid UTF-8"},
		{"a\x00:\x00", "NUL"}, {"\xff\xfea", "UTF-16"}, {"\xff\xfe\x00\xd8a\x00", "UTF-16"},
		{`["\ud800needle"]`, "surrogate"}, {`["\udc00\ud800"]`, "surrogate"},
		{"a: *needle", "in quotes"}, {"a: !needle", "in quotes"}, {"a: .inf", "no counterpart"},
		{"a:\n  b:\n\t- needle", "line 3 is indented with a tab"}, {"\ta: needle", "line 1 is indented with a tab"},
		{"a:\n  b: needle\n\tc: 1", "tab"}, {"a: @needle", "start with @"}, {"a: b: needle", `contain ": " in quotes`},
		{"a:\n    b: 1\n  c: needle", "indentation"}, {"a: 'needle", "a quote is not closed"}, {`a: "C:\dir needle"`, "backslash"},
		{"[1, // c\n2,]", "line 2, column 3: it is not valid JSON"},
		{strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1), "nested"},
		{"&a [*a]", "nested"}, {"&a {<<: *a}", "nested"},
		{"[&a " + strings.Repeat("x", 1<<16) + strings.Repeat(", *a", 300) + "]", "expands"},
	} {
		_, err := Read([]byte(c[0]), Options{})
		if err == nil || !strings.Contains(err.Error(), c[1]) || strings.Contains(err.Error(), "needle") {
			t.Errorf("%.60q: got %v, want %q and no value", c[0], err, c[1])
		}
	}
}

func TestDecodeReadsScalarsAsTheirFields(t *testing.T) {
	var v struct {
		Args []string
		On   bool
		Mode *int32
	}
	err := Decode([]byte("args: [1.10, True, 0x1F]\non: yes\nmode: 0644"), &v)
	if got := compact(t, v); err != nil || got != `{"Args":["1.10","True","0x1F"],"On":true,"Mode":420}` {
		t.Errorf("got %s, %v", got, err)
	}
	if err := Decode([]byte(`{"args": [1.10]}`), &v); !strings.Contains(fmt.Sprint(err), "must be a JSON string") {
		t.Errorf("got %v for a JSON number in a text field", err)
	}
	for in, want := range map[string]string{"on: no\nON: yes": "repeated", "of: 1": `unknown field "of"`, "on: 2": "true or false"} {
		if err := Decode([]byte(in), &v); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", in, err, want)
		}
	}
}

func TestUnmarshalReadsWhatEarlierReleasesStored(t *testing.T) {
	stored := strings.Repeat("[", 500) + "1e400,9007199254740993" + strings.Repeat("]", 500)
	var v any
	if err := Unmarshal([]byte(stored), &v); err != nil || compact(t, v) != stored {
		t.Errorf("the value changed: %v", err)
	}
}

func TestLineReadsAValueAsEditorsSaveIt(t *testing.T) {
	for _, saved := range []string{" pä ", " pä \n", "\ufeff pä \r\n", "\xff\xfe \x00p\x00\xe4\x00 \x00\r\x00\n\x00"} {
		if got, err := Line([]byte(saved)); got != " pä " {
			t.Errorf("%q: got %q, %v", saved, got, err)
		}
	}
}
