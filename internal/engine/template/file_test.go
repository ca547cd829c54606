package template

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestParametersReadBackTheSameInEveryEncoding(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		want := map[string]any{
			"text": string([]rune{r.Int32N(0x50), r.Int32N(0xd800), 0x10000 + r.Int32N(0x10000)}),
			"n":    int64(r.Uint64()), "N": json.Number(fmt.Sprintf("1%020d", r.Uint64())),
		}
		text, _ := json.Marshal(map[string]any{"p": map[string]any{"value": want}})
		var wide []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + string(text) + "\r\n---\r\n")) {
			wide = binary.LittleEndian.AppendUint16(wide, unit)
		}
		for _, raw := range [][]byte{text, wide} {
			f, err := ParseParameters(raw)
			if err != nil {
				t.Fatal(err)
			}
			if got, _, err := f.Values(ParameterSources{}); err != nil || !reflect.DeepEqual(got["p"], any(want)) {
				t.Fatalf("%s: got %v, %v; want the original value", text, got, err)
			}
		}
	}
}

func TestFilesThatWouldBeMisreadAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{"{\"a\":\"caf\xe9\"}", "UTF-8"}, {`{"a":"\ud800"}`, "surrogate"}, {"\n", "empty"},
		{`{"parameters":{},"Parameters":{}}`, "differ only in case"},
		{`{"resources":[{"name":"a","Name":"b"}]}`, "differ only in case"},
	} {
		_, asTemplate := Parse([]byte(c[0]))
		_, asParameters := ParseParameters([]byte(c[0]))
		for _, err := range []error{asTemplate, asParameters} {
			if err == nil || !strings.Contains(err.Error(), c[1]) {
				t.Errorf("%q: got %v, want %q", c[0], err, c[1])
			}
		}
	}
	if _, err := ParseParameters([]byte(`{"parameters":{"a":{"value":1},"A":{"value":2}}}`)); err == nil {
		t.Error("got no error for parameter names that differ only in case, want one")
	}
}

func TestWhiteSpaceCountsOnlyForTheFileLimit(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]error{5 << 20: nil, MaxFileBytes: ErrTooLarge} {
		if _, err := ParseParameters([]byte("{" + strings.Repeat(" ", size) + "}")); !errors.Is(err, want) {
			t.Errorf("%d spaces: got %v, want %v", size, err, want)
		}
	}
}
