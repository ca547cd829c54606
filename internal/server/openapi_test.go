package server_test

import (
	"strings"
	"testing"
)

// resolveRef returns the value that a $ref points to within doc.
func resolveRef(doc any, ref string) any {
	for part := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		doc = dig(doc, strings.NewReplacer("~1", "/", "~0", "~").Replace(part))
	}
	return doc
}

func TestOpenAPIDocumentDescribesEveryRegisteredType(t *testing.T) {
	t.Parallel()
	a := startLanguage(t)
	got := a.want(a.send("GET", "/openapi/v3", nil), 200)
	if got.body["openapi"] != "3.0.3" {
		t.Fatalf("OpenAPI version = %v, want 3.0.3", got.body["openapi"])
	}
	found := map[string]bool{}
	for name, s := range dig(got.body, "components", "schemas").(map[string]any) {
		if typ, ok := dig(s, "x-radial-type").(string); ok {
			found[typ] = true
			if dig(resolveRef(got.body, dig(s, "properties", "properties", "$ref").(string)), "type") != "object" {
				t.Errorf("%s has no properties schema", name)
			}
			path := "/planes/radius/{plane}/resourceGroups/{group}/providers/" + typ + "/{name}"
			if dig(got.body, "paths", path, "put", "requestBody") == nil {
				t.Errorf("%s has no path", typ)
			}
		}
	}
	for _, typ := range a.Server.Types().Types() {
		if !found[typ] {
			t.Errorf("type %s is not listed", typ)
		}
	}
	properties := dig(got.body, "components", "schemas", "Test.Things.inert.2025-01-01-preview.properties", "properties")
	if dig(properties, "password", "x-radius-sensitive") != true || dig(properties, "size", "default") != "M" ||
		dig(properties, "connections", "type") != "object" {
		t.Errorf("schema of Test.Things/inert = %v, want its annotations, defaults and common properties", properties)
	}
	// Every reference must resolve, and the non-standard type "any" must not appear.
	refs := 0
	var walk func(v any, at string)
	walk = func(v any, at string) {
		switch v := v.(type) {
		case map[string]any:
			if ref, ok := v["$ref"].(string); ok {
				refs++
				if resolveRef(got.body, ref) == nil {
					t.Errorf("%s refers to %s, which does not exist", at, ref)
				}
			}
			if v["type"] == "any" {
				t.Errorf("%s is of type any", at)
			}
			for k, e := range v {
				walk(e, at+"/"+k)
			}
		case []any:
			for _, e := range v {
				walk(e, at+"[]")
			}
		}
	}
	walk(got.body, "#")
	if refs < 50 {
		t.Errorf("found %d references, want at least 50", refs)
	}

	// A registration changes the document and its ETag.
	tag := got.header.Get("ETag")
	if same := a.send("GET", "/openapi/v3", nil, "If-None-Match", tag); same.status != 304 {
		t.Errorf("unchanged document: got status %d, want 304", same.status)
	}
	a.want(a.send("PUT", version(evolvingProvider+"/manifest", ucp), manifestIn("Evolve.Things")), 200)
	if now := a.want(a.send("GET", "/openapi/v3", nil, "If-None-Match", tag), 200); !strings.Contains(now.raw, "Evolve.Things/one") {
		t.Error("a type that was just registered is not listed")
	}

	// The Kubernetes API server reads an index.
	index := a.want(a.send("GET", "/openapi/v3", nil, "X-Remote-User", "system:aggregator"), 200)
	link, _ := dig(index.body, "paths", "apis/api.ucp.dev/v1alpha3", "serverRelativeURL").(string)
	if doc := a.want(a.send("GET", link, nil), 200); doc.body["openapi"] != "3.0.3" {
		t.Errorf("the index links to %s, want the OpenAPI document", doc.raw[:100])
	}
}

func TestGetMetadataDescribesRegisteredRecipe(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	getMetadata := func(body any) response { return a.send("POST", version(envID+"/getMetadata", ucp), body) }
	got := a.want(getMetadata(map[string]any{"resourceType": provisionedType, "name": "default"}), 200)
	if got.body["templatePath"] != "test/made:1" || got.body["templateKind"] != "bicep" || dig(got.body, "parameters") == nil {
		t.Errorf("got %s, want the recipe's template and parameters", got.raw)
	}
	if got := a.want(getMetadata(map[string]any{"resourceType": provisionedType, "name": "none"}),
		400); got.code() != "RecipeNotFoundFailure" || !strings.Contains(got.message(), "default") {
		t.Errorf("unknown recipe: got %s, want RecipeNotFoundFailure listing the registered ones", got.raw)
	}
	a.want(getMetadata(map[string]any{}), 400)
	a.want(a.send("POST", version(group+"/providers/Applications.Core/environments/none/getMetadata", ucp),
		map[string]any{"resourceType": provisionedType}), 404)
}
