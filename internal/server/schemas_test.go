package server_test

import (
	"fmt"
	"strings"
	"testing"
)

func manifestWithSchema(schema string) string {
	return `{"namespace":"Test.Case","types":{"things":{"apiVersions":{"2025-01-01":{"schema":` + schema + `}}}}}`
}

func (a *api) registerSchema(schema string) response {
	return a.send("PUT", version(registrations+"Test.Case/manifest", ucp), manifestWithSchema(schema))
}

func TestEnumValuesMustHaveTheirType(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	for property, status := range map[string]int{
		`{"type":"string","enum":[1.10]}`:                    400,
		`{"type":"string","enum":["a",true]}`:                400,
		`{"type":"integer","enum":[1.5]}`:                    400,
		`{"items":{"type":"boolean","enum":["true"]}}`:       400,
		`{"$ref":"#/$defs/text","enum":[1]}`:                 400,
		`{"type":"string","oneOf":[{"enum":[1]}]}`:           400,
		`{"type":"integer","nullable":true,"enum":[1,null]}`: 200,
		`{"enum":[1,"a"]}`:                                   200,
	} {
		// The root needs no type.
		if got := a.registerSchema(`{"$defs":{"text":{"type":"string"}},"properties":{"v":` + property + `}}`); got.status != status {
			t.Errorf("%s: got %d %s, want %d", property, got.status, got.raw, status)
		}
	}
}

func TestStoredManifestWithAWrongEnumStaysUsable(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	stored := manifestWithSchema(`{"type":"object","properties":{"v":{"type":"string","enum":[1]}}}`)
	if err := a.Store.PutManifest(t.Context(), "Test.Case", []byte(stored), nil); err != nil {
		t.Fatal(err)
	}
	a.want(a.send("PUT", version(registrations+"Test.Case/resourceTypes/others", ucp), `{}`), 200)
	a.want(a.send("GET", version(group+"/providers/Test.Case/things", "2025-01-01"), nil), 200)
}

func TestErrorForManyUnknownPropertiesIsTruncated(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	unknown := map[string]any{}
	for i := range 2000 {
		unknown[fmt.Sprint("p", i)] = 1
	}
	got := a.want(a.send("PUT", inert("x"), props(unknown)), 400)
	if len(got.raw) > 16<<10 || !strings.HasSuffix(got.message(), "and 1950 more") {
		t.Errorf("got %d bytes, want a truncated error of at most 16 KiB: %.200s", len(got.raw), got.raw)
	}
}

func TestOpenAPIDocumentUsesOnlyVersion30(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	const ref = `{"$ref":"#/components/schemas/Test.Case.things.2025-01-01.properties/x-components/schemas/default"}`
	for property, want := range map[string]string{
		`{"type":"string","examples":["q"]}`:                      `{"type":"string","x-examples":["q"]}`,
		`{"$ref":"#/components/schemas/default","nullable":true}`: `{"allOf":[` + ref + `],"nullable":true}`,
		`{"type":"integer","exclusiveMaximum":9007199254740993}`:  `{"exclusiveMaximum":true,"maximum":9007199254740993,"type":"integer"}`,
		`{"type":"integer","minimum":5,"exclusiveMinimum":1}`:     `{"minimum":5,"type":"integer"}`,
		`{"type":"object","required":[]}`:                         `{"type":"object"}`,
		`{"anyOf":[{"type":"array"}]}`:                            `{"anyOf":[{"items":{},"type":"array"}]}`,
	} {
		a.want(a.registerSchema(`{"components":{"schemas":{"default":{"type":"string"}}},"properties":{"examples":`+property+`}}`), 200)
		if _, got, _ := strings.Cut(a.send("GET", "/openapi/v3", nil).raw, `"examples":`); !strings.HasPrefix(got, want) {
			t.Errorf("%s became %.200s, want %s", property, got, want)
		}
	}
}

func TestPatchAddsTypesToAManifest(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	path := version(registrations+"Test.Case/manifest", ucp)
	a.want(a.send("PATCH", path, manifestWithSchema(`{"properties":{"first":{"type":"string"}}}`), "Content-Type", "application/json"), 200)
	before := a.send("GET", path, nil).raw
	patch := func(schema string) response {
		return a.send("PATCH", path, `{"namespace":"Test.Case","types":{"tHings":{"apiVersions":{"2026-01-01":{}}},
			"others":{"apiVersions":{"2026-01-01":{"schema":`+schema+`}}}}}`, "Content-Type", "application/json")
	}
	for _, wrong := range []string{`{"typ":1}`, `{"properties":{"v":{"type":"string","enum":[1]}}}`} {
		if a.want(patch(wrong), 400); a.send("GET", path, nil).raw != before {
			t.Errorf("the schema %s changed the manifest", wrong)
		}
	}
	a.want(patch(`{}`), 200)
	for _, kept := range []string{"things/apiVersions/2025-01-01", "things/apiVersions/2026-01-01", "others/apiVersions/2026-01-01"} {
		a.want(a.send("GET", version(registrations+"Test.Case/resourceTypes/"+kept, ucp), nil), 200)
	}
}

func TestManifestMayExceedTheLimitsOfOtherDocuments(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	a.want(a.registerSchema(`{"example":[`+strings.Repeat(`"abc",`, 250_000)+`0]}`), 200)
}

func TestOpenAPIIndexFollowsTheTypes(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	index := func() string {
		return a.want(a.send("GET", "/openapi/v3", nil, "X-Remote-User", "system:aggregator"), 200).raw
	}
	a.want(a.registerSchema(`{}`), 200)
	first, second := index(), index()
	a.want(a.registerSchema(`{"properties":{"added":{"type":"string"}}}`), 200)
	if third := index(); second != first || third == first {
		t.Errorf("got %s, %s and %s; want a new hash only after the change", first, second, third)
	}
}
