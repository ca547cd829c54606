package outline

import (
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/text/document"
)

// AsksFor reports whether the schema declares the value at a path as a boolean or a number, whichever typed is, and nowhere
// as a string. The path is that of a [document.Place].
func (o Outline) AsksFor(path []any, typed any) bool {
	schemas := branches(o.root, o.root, possibly)
	for _, step := range path {
		var next []map[string]any
		for _, s := range schemas {
			next = append(next, branches(o.root, child(s, step), possibly)...)
		}
		schemas = next[:min(len(next), maxDeclarations)]
	}
	return slices.ContainsFunc(schemas, func(s map[string]any) bool { return Declares(s, typed) }) &&
		!slices.ContainsFunc(schemas, func(s map[string]any) bool { return Declares(s, "") })
}

// maxDeclarations limits the branches that are followed to one value.
const maxDeclarations = 256

func child(schema map[string]any, step any) any {
	name, isKey := step.(string)
	if !isKey {
		return schema["items"]
	}
	if declared, _ := schema["properties"].(map[string]any); declared[name] != nil {
		return declared[name]
	}
	return schema["additionalProperties"]
}

// Declares reports whether the keyword type of a schema allows a value's type, which is that of a [document.Ambiguous].
func Declares(schema map[string]any, value any) bool {
	types, ok := schema["type"].([]any)
	if !ok {
		types = []any{schema["type"]}
	}
	switch value.(type) {
	case bool:
		return slices.Contains(types, "boolean")
	case json.Number:
		return slices.Contains(types, "integer") || slices.Contains(types, "number")
	}
	return slices.Contains(types, "string")
}

// WantsTyped reports whether a value within a schema itself, such as a minimum or a default, is a boolean or a number.
func WantsTyped(at document.Place, a document.Ambiguous) bool {
	keyword := ""
	for _, step := range at.Path {
		if key, ok := step.(string); ok {
			keyword = key
		}
	}
	switch keyword {
	case "default", "const", "enum", "example", "examples":
		return Declares(at.Object, a.Typed) && !Declares(at.Object, a.Text)
	case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength", "maxLength", "minItems", "maxItems",
		"minProperties", "maxProperties":
		_, isNumber := a.Typed.(json.Number)
		return isNumber
	}
	return false
}
