package recipeschema

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core/schema/outline"
)

// Schema is a JSON Schema of draft 7, which all editors read.
type Schema = map[string]any

// A conversion inlines references, so these limits end a recursive schema. What lies beyond them accepts any value.
const (
	maxDepth = 10
	maxNodes = 2000
)

// copied are the keywords that mean the same in OpenAPI and in JSON Schema.
var copied = []string{
	"type", "description", "default", "enum", "pattern", "minLength", "maxLength", "minItems", "maxItems", "uniqueItems",
	"minProperties", "maxProperties", "multipleOf", "minimum", "maximum",
}

// FromOpenAPI converts a property of an outline. Like the server, the result refuses the fields that an object does not declare.
func FromOpenAPI(o outline.Outline, p outline.Property) Schema {
	c := converter{outline: o}
	return c.convert(p, 0)
}

// Required returns the properties that a request must set, because nothing else gives them a value.
func Required(o outline.Outline) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(o.Required))), func(name string) bool {
		return o.Properties[name].ReadOnly || o.Properties[name].Keywords["default"] != nil
	})
}

type converter struct {
	outline outline.Outline
	nodes   int
}

func (c *converter) convert(p outline.Property, depth int) Schema {
	c.nodes++
	if depth > maxDepth || c.nodes > maxNodes {
		return Schema{}
	}

	out, object := valueKeywords(p), c.outline.Of(p.Keywords)
	if len(object.Properties) > 0 {
		properties := Schema{}
		for _, name := range slices.Sorted(maps.Keys(object.Properties)) {
			properties[name] = c.convert(object.Properties[name], depth+1)
		}
		out["properties"] = properties
		out["additionalProperties"] = p.Keywords["additionalProperties"] == true || p.Keywords["x-kubernetes-preserve-unknown-fields"] == true
	}
	if required := Required(object); len(required) > 0 {
		out["required"] = required
	}

	// An outline resolves the references of properties, so these two keywords are read as such.
	nested := c.outline.Of(Schema{"properties": p.Keywords}).Properties
	for _, keyword := range []string{"items", "additionalProperties"} {
		if _, ok := p.Keywords[keyword].(Schema); ok {
			out[keyword] = c.convert(nested[keyword], depth+1)
		}
	}
	return out
}

func valueKeywords(p outline.Property) Schema {
	out := Schema{}
	for _, keyword := range copied {
		if v, ok := p.Keywords[keyword]; ok {
			out[keyword] = v
		}
	}
	if out["type"] == "any" { // Only the schemas of resource types have this word.
		delete(out, "type")
	}
	if p.Sensitive {
		delete(out, "default")
	}

	for exclusive, inclusive := range map[string]string{"exclusiveMinimum": "minimum", "exclusiveMaximum": "maximum"} {
		if bound, ok := p.Keywords[exclusive].(json.Number); ok {
			out[exclusive] = bound
		} else if p.Keywords[exclusive] == true && out[inclusive] != nil {
			out[exclusive] = out[inclusive]
		}
	}
	if p.Keywords["nullable"] == true {
		AllowNull(out)
	}
	return out
}

// AllowNull makes a schema with at most one type accept null too.
func AllowNull(s Schema) {
	if kind, ok := s["type"].(string); ok {
		s["type"] = []string{kind, "null"}
	}
	if values, ok := s["enum"].([]any); ok && !slices.Contains(values, nil) {
		s["enum"] = append(slices.Clone(values), nil)
	}
}
