package manifest

import (
	"bytes"
	"encoding/json"
	"math/big"
	"slices"
	"strings"
)

// OpenAPI returns the schema of a type version, including the common properties, in OpenAPI 3.0 form. Its
// references are rewritten for a schema located at path, a JSON pointer such as "#/components/schemas/Name".
func (a *APIVersion) OpenAPI(path string) map[string]any {
	var own map[string]any
	d := json.NewDecoder(bytes.NewReader(a.Schema))
	d.UseNumber()
	if d.Decode(&own) != nil {
		own = nil // The version has no schema.
	}
	root, _ := withCommon(own, mustDecode(commonProperties), true) // They are rewritten in place.
	root["type"] = "object"
	toOpenAPI(root, path)
	return root
}

// extensions are the keywords that get the prefix "x-". OpenAPI 3.0 lacks the first
// four. Registration does not check the others, and strict readers refuse a whole
// document for one example that does not fit its schema.
var extensions = map[string]string{
	"$defs": "x-defs", "definitions": "x-definitions", "components": "x-components", "examples": "x-examples",
	"example": "x-example", "externalDocs": "x-externalDocs",
}

// toOpenAPI rewrites a schema and its subschemas in place.
func toOpenAPI(v any, path string) {
	s, ok := v.(map[string]any)
	if !ok {
		return
	}
	for _, sub := range subschemas(s) {
		toOpenAPI(sub, path)
	}
	for keyword, extension := range extensions {
		if value, ok := s[keyword]; ok {
			s[extension] = value
			delete(s, keyword)
		}
	}
	rewriteConstraints(s)
	ref, ok := s["$ref"].(string)
	if !ok {
		return
	}
	parts := strings.Split(ref, "/")
	if len(parts) > 1 && extensions[parts[1]] != "" { // Only the root has definitions.
		parts[1] = extensions[parts[1]]
	}
	parts[0] = path
	s["$ref"] = strings.Join(parts, "/")
	if len(s) > 1 { // OpenAPI 3.0 does not allow siblings of $ref.
		all, _ := s["allOf"].([]any)
		s["allOf"] = append(all, map[string]any{"$ref": s["$ref"]})
		delete(s, "$ref")
	}
}

func subschemas(s map[string]any) []any {
	subs := []any{s["items"], s["additionalProperties"]}
	components, _ := s["components"].(map[string]any)
	for _, group := range []any{s["properties"], s["$defs"], s["definitions"], components["schemas"], s["allOf"], s["anyOf"], s["oneOf"]} {
		switch group := group.(type) {
		case []any:
			subs = append(subs, group...)
		case map[string]any:
			for _, sub := range group {
				subs = append(subs, sub)
			}
		}
	}
	return subs
}

// rewriteConstraints converts the constraints of one schema to OpenAPI 3.0 form.
func rewriteConstraints(s map[string]any) {
	if s["type"] == "any" || s["type"] == "" {
		delete(s, "type")
	}
	if s["type"] == "array" && s["items"] == nil {
		s["items"] = map[string]any{}
	}
	if required, _ := s["required"].([]any); len(required) == 0 {
		delete(s, "required")
	}
	if enum, ok := s["enum"].([]any); ok && s["nullable"] == true && !slices.Contains(enum, nil) {
		s["enum"] = append(enum, nil)
	}
	for _, keyword := range []string{"minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"} {
		if count := exactNumber(s[keyword]); count != nil {
			s[keyword], _ = count.Int64() // It may be written as 1.0 or 1e3.
		}
	}
	rewriteBound(s, "minimum", "exclusiveMinimum", +1)
	rewriteBound(s, "maximum", "exclusiveMaximum", -1)
}

// rewriteBound converts a numeric exclusive bound to a bound with a boolean flag. If the schema has both an
// inclusive and an exclusive bound, only the stricter one remains.
func rewriteBound(s map[string]any, inclusive, exclusive string, stricter int) {
	in, ex := exactNumber(s[inclusive]), exactNumber(s[exclusive])
	switch {
	case ex != nil && (in == nil || in.Cmp(ex) != stricter):
		s[inclusive], s[exclusive] = s[exclusive], true
	case ex != nil || in == nil:
		delete(s, exclusive)
	}
}

// exactNumber returns v with 64 bits of precision, or nil if it is not a number.
func exactNumber(v any) *big.Float {
	text, _ := v.(json.Number)
	number, _ := new(big.Float).SetString(string(text))
	return number
}
