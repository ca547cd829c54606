package document

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

var fragments = []string{
	"a", "A", "NO", "y", "true", "null", "~", "0042", "1.10", "1e3", "0x1F", "1:30", "2024-01-01", "<<", "---", "...",
	"- ", ": ", " #", "//", "/*", "*", "&", "!", "|", "{", "'", `"`, `\`, " ", "\t", "\n", "\r", "\x00", "\x1b", "\x7f",
	"é", "😀", "\u0085", "\u2028", "\ufeff", "\ufffd",
}

func randomText(r *rand.Rand) (text string) {
	for range r.IntN(4) {
		text += fragments[r.IntN(len(fragments))]
	}
	return text
}

func randomValue(r *rand.Rand, depth int) any {
	switch kind := r.IntN(7); {
	case kind == 0:
		return []any{nil, true, false}[r.IntN(3)]
	case kind == 1:
		return json.Number(fmt.Sprint(int64(r.Uint64()|1), []string{"", "0123456789", ".10", "e-3"}[r.IntN(4)]))
	case kind == 2 && depth > 0:
		return []any{randomValue(r, depth-1), randomValue(r, depth-1)}[:r.IntN(3)]
	case kind < 5 && depth > 0:
		object := map[string]any{}
		for range r.IntN(16) {
			object[randomText(r)] = randomValue(r, depth-1)
		}
		return object
	}
	return randomText(r)
}

// savedForms returns text in the ways that editors and shells save it.
func savedForms(text string) [][]byte {
	var little, big []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		little, big = binary.LittleEndian.AppendUint16(little, unit), binary.BigEndian.AppendUint16(big, unit)
	}
	return [][]byte{
		[]byte(text), []byte("\ufeff" + text), []byte(text + "---\n"), []byte(strings.ReplaceAll(text, "\n", "\r\n")), little, big,
	}
}

func TestWrittenValuesReadBackTheSame(t *testing.T) {
	for seed := range uint64(1000) {
		want := map[string]any{"value": randomValue(rand.New(rand.NewPCG(seed, 1)), 2)}
		check := func(raw []byte, got any, err error) {
			t.Helper()
			if err != nil || !reflect.DeepEqual(got, any(want)) {
				t.Fatalf("seed %d: %q\ngot  %s, %v\nwant %s", seed, raw, compact(t, got), err, compact(t, want))
			}
		}
		asYAML, err := MarshalYAML(want)
		if err != nil {
			t.Fatal(err)
		}
		asJSON := savedForms("// comment\n" + compact(t, want) + "\n")
		for _, raw := range append(savedForms("# comment\n"+string(asYAML)), asJSON...) {
			got, err := Read(raw, Options{})
			check(raw, got, err)
		}
		for _, raw := range asJSON {
			var got any
			err := DecodeJSON(raw, &got)
			check(raw, got, err)
		}
	}
}

// FuzzRead checks that the checker and encoding/json agree on what JSON is, and
// that whatever is read can be written and read again.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{`{"a":[-1.5e3,"\ud83d\ude00\n",null]} // c`, "a: &a {b: .5}\nc: {<<: *a}\n---", "\xff\xfe1\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		c := checker{text: raw}
		err := c.document(nil)
		if accepted := err == nil; (accepted && !json.Valid(c.text)) || (c.malformed && json.Valid(raw) && utf8.Valid(raw)) {
			t.Fatalf("the checker disagrees with encoding/json: %v", err)
		}
		v, err := Read(raw, Options{})
		if err != nil {
			return
		}
		if again, err := Read([]byte(compact(t, v)), Options{}); err != nil || !reflect.DeepEqual(v, again) {
			t.Fatalf("%#v was read again as %#v, %v", v, again, err)
		}
	})
}
