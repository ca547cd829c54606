package document

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestMarshalMatchesTheStandardLibrary(t *testing.T) {
	var characters []string
	for c := range 256 {
		characters = append(characters, fmt.Sprintf(`"\u%04x":"a\u%04x"`, 255-c, c))
	}
	for _, text := range []string{
		"{" + strings.Join(characters, ",") + "}", `{"b":[],"a":{},"c":[1.10,-2e3,true,false,null,["\u2028"]]}`, "b: +.5\na: [0x10]",
	} {
		v, err := Read([]byte(text), Options{})
		if err != nil {
			t.Fatal(err)
		}
		want, _ := json.Marshal(v)
		if got, err := Marshal(v); err != nil || string(got) != string(want) {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}
