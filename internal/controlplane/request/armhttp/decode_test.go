package armhttp

import (
	"net/http/httptest"
	"strings"
	"testing"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

func TestPutAndPatchRefuseTheSameBodies(t *testing.T) {
	for body, want := range map[string]string{
		`{"properties":{"a":1,"a":2}}`:      "properties.a: line 1, column 22: the key is repeated",
		`{"properties":{},"Properties":{}}`: "repeated",
		`{"TAGS":{},"Tags":{}}`:             "repeated",
		`{"properties":{"a":1e400}}`:        "too large",
		"{\"location\":\"caf\xe9\"}":        "UTF-8",
		`{"location":"\ud800"}`:             "surrogate",
		`null`:                              "JSON object",
		strings.Repeat(`{"a":`, 9998) + "1" + strings.Repeat("}", 9998): "nested",
	} {
		_, patchErr := decodePatch([]byte(body))
		for _, err := range []error{Decode([]byte(body), new(wire.Put)), patchErr} {
			if !core.IsCode(err, core.CodeInvalidContent) || !strings.Contains(err.Error(), want) {
				t.Errorf("%.50q: got %v, want %q", body, err, want)
			}
		}
	}
}

func TestOnlyFieldsOfTheResourceMatchInAnyCase(t *testing.T) {
	body := []byte(`{"Properties":{"HTTP_PROXY":"a","http_proxy":"b"}}`)
	var put wire.Put
	if err := Decode(body, &put); err != nil || len(put.Properties) != 2 {
		t.Errorf("PUT: got %v, %v; want both properties", put.Properties, err)
	}
	patch, err := decodePatch(body)
	if properties, _ := patch["properties"].(map[string]any); err != nil || len(properties) != 2 {
		t.Errorf("PATCH: got %v, %v; want both properties", patch, err)
	}
}

// BenchmarkDecode shows what the strict rules add to decoding a PUT.
func BenchmarkDecode(b *testing.B) {
	body := []byte(`{"location":"global","tags":{"team":"shop"},"properties":{"size":"S","port":6379,"hosts":["a","b"],
		"application":"/planes/radius/local/resourceGroups/default/providers/Applications.Core/applications/shop"}}`)
	for name, decode := range map[string]func([]byte, any) error{"strict": Decode, "unchecked": document.Unmarshal} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := decode(body, new(wire.Put)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestEveryReaderOfAPutGetsTheSameResult(t *testing.T) {
	for body, want := range map[string]core.Code{
		`{"location":"here"}`:                              "",
		`{"location":"here","sku":{},"owner":{"later":1}}`: "",
		`{"location":"here","propertis":{}}`:               core.CodeInvalidContent,
	} {
		r := &Request{Request: httptest.NewRequest("PUT", "/x", strings.NewReader(body))}
		for range 2 {
			if put, err := ReadPut(httptest.NewRecorder(), r); put.Location != "here" || core.CodeOf(err) != want {
				t.Errorf("%s: got location %q and error %v, want code %q", body, put.Location, err, want)
			}
		}
	}
}
