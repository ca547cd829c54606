package typeindex

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

const (
	sampleIndex = `{"resources": {"Shop/cart@v1": {"$ref": "a/types.json#/0"}},
		"settings": {"name": "Shop", "version": "2.0", "configurationType": {"$ref": "a/types.json#/4"}}}`
	sampleTypes = `[
		{"$type": "ResourceType", "body": {"$ref": "#/1"}, "readableScopes": 8, "functions": {"listKeys": {"type": {"$ref": "#/7"}}}},
		{"$type": "ObjectType", "name": "cart", "properties": {
			"name": {"type": {"$ref": "#/2"}, "flags": 17, "description": "a } and a \" and a \\"},
			"cyclic": {"type": {"$ref": "#/3"}, "flags": 2}, "pay": {"type": {"$ref": "#/5"}}, "lost": {"type": {"$ref": "#/99"}}}},
		{"$type": "StringType", "maxLength": 5},
		{"$type": "UnionType", "elements": [{"$ref": "#/3"}, {"$ref": "#/6"}]},
		{"$type": "ObjectType", "properties": {"by": {"type": {"$ref": "#/6"}, "flags": 1}}},
		{"$type": "DiscriminatedObjectType", "discriminator": "by", "elements": {"card": {"$ref": "#/4"}},
			"baseProperties": {"note": {"type": {"$ref": "#/2"}}}},
		{"$type": "StringLiteralType", "value": "card"},
		{"$type": "FunctionType", "parameters": [], "output": {"$ref": "#/2"}}]`
)

func folder(index, nodes string) fstest.MapFS {
	return fstest.MapFS{"in/index.json": {Data: []byte(index)}, "in/a/types.json": {Data: []byte(nodes)}}
}

// outline shows a type to a depth of three. It marks required properties with ! and read-only ones with =.
func outline(ref types.Ref, depth int) string {
	if depth == 3 {
		return "…"
	}
	var parts []string
	switch t := ref.Resolve().(type) {
	case *types.ObjectType:
		for _, p := range t.Properties {
			parts = append(parts, p.Name+[]string{":", "!", "=", "="}[p.Flags&(types.Required|types.ReadOnly)]+outline(p.Type, depth+1))
		}
		if t.Additional != nil {
			parts = append(parts, "*:"+outline(t.Additional, depth+1))
		}
		return "{" + strings.Join(parts, " ") + "}"
	case *types.DiscriminatedType:
		for _, v := range t.Variants {
			parts = append(parts, outline(v.Type, depth))
		}
		return t.Key + "?" + strings.Join(parts, "|")
	default:
		if r := types.Bounds(t); r.HasMax && !types.IsLiteral(t) {
			return fmt.Sprintf("%s≤%d", t, r.Max)
		}
		return t.String()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestIndexReadsTheSameFromFolderAndArchives(t *testing.T) {
	files := folder(sampleIndex, sampleTypes)
	archive := must(Archive(files, "in/index.json"))
	for _, e := range []*Extension{must(Open(files, "in/index.json")), must(OpenArchive(archive)), must(OpenArchive(must(Package(archive))))} {
		const want = "{cyclic='card' lost:any name!string≤5 pay:by?{by!'card' note:string≤5}}"
		r := e.Resource("shop/CART@v1")
		if got := outline(r.Body, 0); got != want || len(r.Body.(*types.ObjectType).Methods) != 1 {
			t.Errorf("body = %s, want %s and one method", got, want)
		}
		if r.String() != "Shop/cart@v1" || !r.ReadOnly || r.Scopes != types.ScopeResourceGroup || !e.ConfigRequired() || e.Name != "Shop" {
			t.Errorf("got %+v of %s, want a read-only type for resource groups and a required configuration", *r, e.Name)
		}
	}
}

func TestDamagedTypeFailsOnlyWhenItIsUsedOrPacked(t *testing.T) {
	for ref, want := range map[string]string{
		"b/types.json#/0": "does not exist", "../in/a/types.json#/0": "leaves the folder", "a/types.json#/-1": "has no type",
		"a/types.json#/2": "not a resource type", "index.json#/0": "not a JSON array",
	} {
		files := folder(strings.Replace(sampleIndex, "a/types.json#/0", ref, 1), sampleTypes)
		_, packErr := Archive(files, "in/index.json")
		for _, err := range []error{packErr, must(Open(files, "in/index.json")).Err("Shop/cart@v1")} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", ref, err, want)
			}
		}
	}
}

// oneSchema is a source with one type whose property p has this schema.
type oneSchema string

func (oneSchema) Names() []string { return []string{"A.B/c@v1"} }

func (s oneSchema) Resource(name string) (*types.ResourceType, error) {
	return FromSchema(name, []byte(`{"properties": {"p": {"$ref": "#/x-defs/p"}}, "x-defs": {"p": `+s+`}}`))
}

func TestSchemaBecomesATypeThatSurvivesPublishing(t *testing.T) {
	const a, b = `{"properties": {"k": {"enum": ["a"]}}, "required": ["k"]}`, `{"properties": {"k": {"enum": ["b"]}}, "required": ["k"]}`
	for schema, want := range map[oneSchema]string{
		`{"type": "integer", "maximum": 9}`:                                           "int≤9",
		`{"enum": ["S", "L", null], "nullable": true}`:                                "'S' | 'L' | null",
		`{"type": "array", "items": {"type": "boolean"}}`:                             "bool[]",
		`{"type": "object"}`:                                                          "{*:any}",
		`{"type": "object", "additionalProperties": false}`:                           "{}",
		`{"type": "object", "additionalProperties": {"type": "string"}}`:              "{*:string}",
		`{"properties": {"a": {}, "b": {"default": 1}}, "required": ["a", "b"]}`:      "{a!any b:any}",
		`{"properties": {"a": {"readOnly": true}}, "required": ["a"]}`:                "{a=any}",
		`{"properties": {"next": {"$ref": "#/x-defs/p"}}}`:                            "{next:{next:{next:…}}}",
		`{"$ref": "#/x-defs/p"}`:                                                      "any",
		`{"allOf": [` + a + `, {"properties": {"x": {}}}]}`:                           "{k!'a' x:any}",
		`{"properties": {"x": {}}, "oneOf": [` + a + `,` + b + `]}`:                   "k?{k!'a' x:any}|{k!'b' x:any}",
		`{"anyOf": [` + a + `, {"properties": {"x": {}}}]}`:                           "{k:'a' x:any}",
		`{"anyOf": [{"type": "string"}, {"type": "object"}, {"$ref": "#/x-defs/p"}]}`: "any",
	} {
		direct := New("ab", "1", schema)
		for _, e := range []*Extension{direct, must(OpenArchive(must(Write(direct))))} {
			if got := outline(e.Resource("A.B/c@v1").Body.(*types.ObjectType).Property("p").Type, 0); got != want {
				t.Errorf("%s: got %s, want %s", schema, got, want)
			}
		}
	}
}

func TestSplitNodesFindsTheObjectsThatWereEncoded(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var want [][]byte
		for range random.IntN(5) {
			text := make([]byte, random.IntN(8))
			for i := range text {
				text[i] = `{}[]"\,a`[random.IntN(8)]
			}
			want = append(want, must(json.Marshal(map[string]any{string(text): []any{struct{}{}, string(text)}})))
		}
		got := must(splitNodes(fmt.Appendf(nil, "[%s]", bytes.Join(want, []byte(",")))))
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func FuzzTypes(f *testing.F) {
	f.Add(sampleIndex, sampleTypes, `{"oneOf": [{"properties": {"a": null}}, null], "items": {"$ref": "#"}}`)
	f.Fuzz(func(t *testing.T, index, nodes, schema string) {
		opened, _ := Open(folder(index, nodes), "in/index.json")
		for _, e := range []*Extension{opened, New("ab", "1", oneSchema(schema))} {
			for _, name := range e.ResourceNames() {
				if r := e.Resource(name); r != nil {
					outline(r.Body, 0)
				} else if e.Err(name) == nil {
					t.Errorf("%s is listed, but has neither a type nor an error", name)
				}
			}
		}
	})
}
