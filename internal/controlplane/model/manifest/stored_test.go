package manifest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

const (
	testVersion = "2025-01-01"
	testSchema  = `{"properties":{"key":{"type":"string","x-radius-sensitive":true}}}`
)

// manyTypes returns a manifest of the types t0000, t0001 and so on, which all have the given schema.
func manyTypes(count int, schema string) []byte {
	var types []string
	for i := range count {
		types = append(types, fmt.Sprintf(`"t%04d":{"apiVersions":{%q:{"schema":%s}}}`, i, testVersion, schema))
	}
	return []byte(`{"namespace":"My.Types","types":{` + strings.Join(types, ",") + `}}`)
}

func mustLoad(t *testing.T, stored []byte) *Manifest {
	t.Helper()
	m, err := Load(stored)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestBuiltinSchemasPassTheChecksOfRegistration(t *testing.T) {
	entries, _ := builtinFiles.ReadDir("builtin")
	namespaces := map[string]bool{}
	for _, e := range entries {
		data, _ := builtinFiles.ReadFile("builtin/" + e.Name())
		m, err := (&parser{builtin: true}).parse(data)
		if err != nil {
			t.Fatalf("%s: %v", e.Name(), err)
		}
		namespaces[strings.ToLower(m.Namespace)] = true
	}
	if len(namespaces) != len(entries) {
		t.Errorf("%d files declare %d namespaces, want one each", len(entries), len(namespaces))
	}
}

func TestTypesAreCompiledAtTheirFirstLookup(t *testing.T) {
	r := NewRegistry(Builtin()...)
	r.Set(mustLoad(t, manyTypes(2*maxCompiledTypes, testSchema)))
	for _, name := range r.Types() {
		r.Canonical(name)
		r.Provisioned(name)
	}
	SchemasOf(r.Manifests()...)
	if r.compiled.count != 0 {
		t.Errorf("%d types were compiled without a lookup, want 0", r.compiled.count)
	}
	for range 2 { // The second round needs the types that the first has evicted.
		for i := range 2 * maxCompiledTypes {
			first, err := r.Default(fmt.Sprintf("My.Types/t%04d", i))
			if err != nil || !first.Schema.Sensitive("key") || !slices.Contains(first.AllSchemas, first.Schema) {
				t.Fatalf("Default() = %+v, %v; want a schema with a sensitive key", first, err)
			}
			if second, _ := r.Default(first.Type); second != first {
				t.Fatalf("the second lookup of %s compiled it again", first.Type)
			}
		}
	}
	retained := 0
	for _, registered := range r.snapshot.Load().namespaces["my.types"].types {
		if registered.compiled.Load() != nil {
			retained++
		}
	}
	if retained != maxCompiledTypes {
		t.Errorf("%d types are compiled, want %d", retained, maxCompiledTypes)
	}
}

func TestProvisionedAgreesWithTheDefaultVersion(t *testing.T) {
	r := NewRegistry(Builtin()...)
	r.Set(mustLoad(t, []byte(`{"namespace":"My.Types","types":{"empty":{"apiVersions":{}}}}`)))
	for _, name := range append(r.Types(), "Applications.Link/redisCaches", "My.Types/unknown") {
		v, err := r.Default(name)
		if got, want := r.Provisioned(name), err == nil && !v.Inert(); got != want {
			t.Errorf("Provisioned(%s) = %v, want %v", name, got, want)
		}
	}
}

func TestStoredSchemaThatDoesNotCompileDisablesItsType(t *testing.T) {
	r := NewRegistry()
	r.Set(mustLoad(t, manyTypes(1, `{"x-radius-future":true}`)))
	v, err := r.Default("My.Types/t0000")
	if v != nil || !core.IsCode(err, core.CodeInvalidResourceType) || !strings.Contains(err.Error(), "x-radius-future") {
		t.Errorf("Default() = %v, %v; want an error that names the keyword", v, err)
	}
}

func TestLoadRefusesWhatEncodeCannotHaveWritten(t *testing.T) {
	for _, stored := range []string{
		``, `{}`, `{"namespace":"My.Types"}`, `{"namespace":"My.Types","types":{"a1":null}}`, `{"namespace":"My.Types","types":{},"new":1}`,
		`{"namespace":"My.Types","types":{"a1":{"capabilities":["New"],"apiVersions":{}}}}`,
	} {
		if _, err := Load([]byte(stored)); err == nil {
			t.Errorf("Load(%s) succeeded, want an error", stored)
		}
	}
}

func TestReviseValidatesOnlyChangedTypes(t *testing.T) {
	old := mustLoad(t, manyTypes(3, `{"type":"invalid, so that a check would fail"}`))
	revise := func(name, schema string) (*Manifest, error) {
		draft := old.Draft()
		draft.Types[name] = &Type{APIVersions: map[string]*APIVersion{testVersion: {Schema: json.RawMessage(schema)}}}
		return Revise(old, draft)
	}
	next, err := revise("added", testSchema)
	if err != nil || len(next.Types) != 4 || len(old.Types) != 3 || next.Types["t0001"] != old.Types["t0001"] {
		t.Fatalf("Revise() = %+v, %v; want one new type beside the same three", next, err)
	}
	if _, err := revise("t0001", `{"typ":1}`); !strings.HasPrefix(details(t, err)[0], "types.t0001.apiVersions.2025-01-01.schema.typ: ") {
		t.Errorf("a wrong schema: got %v, want its path", err)
	}
	old = next
	if _, err := revise("aDded", testSchema); err == nil || !strings.Contains(err.Error(), "in case only") {
		t.Errorf("a second spelling: got %v, want it refused", err)
	}
}

func TestUnchangedTypesStayCompiled(t *testing.T) {
	r, old := NewRegistry(), mustLoad(t, manyTypes(2, testSchema))
	r.Set(old)
	same, _ := r.Default("My.Types/t0000")
	_, _ = r.Default("My.Types/t0001")
	draft := old.Draft()
	draft.Types["t0001"].APIVersions[testVersion] = &APIVersion{}
	next, err := Revise(old, draft)
	if err != nil {
		t.Fatal(err)
	}
	r.Set(next)
	if got, _ := r.Default("My.Types/t0000"); got != same {
		t.Error("the unchanged type was compiled again")
	}
	if got, _ := r.Default("My.Types/t0001"); got.Schema.Sensitive("key") {
		t.Error("the changed type has its earlier schema")
	}
}

func TestErrorsOfManyTypesAreInOrder(t *testing.T) {
	_, err := Parse(manyTypes(5*maxErrors, `{"typ":1}`))
	got := details(t, err)
	for i := range max(len(got), maxErrors) {
		if want := fmt.Sprintf("types.t%04d.", i); len(got) != maxErrors || !strings.HasPrefix(got[i], want) {
			t.Fatalf("got %q, want %d errors with one about %s at %d", got, maxErrors, want, i)
		}
	}
}

func TestManifestCannotGrowBeyondItsLimit(t *testing.T) {
	if _, err := Encode(&Manifest{Namespace: "My.Types", Description: strings.Repeat("x", MaxSize)}); !core.IsCode(err, core.CodeTooLarge) {
		t.Errorf("got %v, want %s", err, core.CodeTooLarge)
	}
}
