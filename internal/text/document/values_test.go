package document

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

func FuzzUnmarshalMatchesTheDecodersOfGoAndKubernetes(f *testing.F) {
	for _, seed := range []string{
		` { "a" : [ -1.50e3 , "\ud83d\ude00\n" , null , true , false , { } , [ ] ] , "ü" : 1e999 } `, `{"a":1,"a":{"b":2}}`,
		`null`, ``, `[]`, `{"a":"\ud83d"}`, "{\"\xff\":\"\xff\"}", `{"a":1,}`, `{"a":[1,]}`, `{,"a":1}`, `{"a":[1 2]}`, `{"a" 1}`,
		`{"a":[1,1.0,1e2,-0,9007199254740993,9223372036854775808]}`, `{"k:{\"a\":1}":"\\\/\b\f\r\t\u003c\u00e9\u0000]}\\"}`, `{"a":"\nü"}`,
		`{"a":01}`, `{"a":tru}`, `{"a":1}}`, `{"a":1} // c`, `{/**/}`, "{}\x00", `{"a":"`,
		`{"a":` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + `}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var got, want map[string]any
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		valid := d.Decode(&want) == nil && len(bytes.TrimSpace(raw[d.InputOffset():])) == 0
		if err := Unmarshal(raw, &got); (err == nil) != valid || (valid && !reflect.DeepEqual(got, want)) {
			t.Fatalf("%q: got %#v, %v; want %#v, %t", raw, got, err, want, valid)
		}

		var object, theirs map[string]any
		if !json.Valid(raw) {
			return
		}
		valid = utiljson.Unmarshal(raw, &theirs) == nil
		if err := UnmarshalKubernetes(raw, &object); (err == nil) != valid || (valid && !reflect.DeepEqual(object, theirs)) {
			t.Fatalf("%q: got %#v, %v; and Kubernetes %#v, %t", raw, object, err, theirs, valid)
		}
	})
}

func TestUnmarshalFillsWhatAnInterfacePointsTo(t *testing.T) {
	var inner struct{ N any }
	outer := struct{ Value any }{&inner}
	err := Unmarshal([]byte(`{"value":{"n":9007199254740993}}`), &outer)
	if inner.N != json.Number("9007199254740993") {
		t.Errorf("got %#v, %v", outer, err)
	}
}
