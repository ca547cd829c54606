package validation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/recipeschema"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// CRDSchema returns the schema of a Recipe of any type.
func CRDSchema() (*Schema, error) {
	schema, err := recipeschema.Document()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(schema)
	if err != nil {
		return nil, err
	}
	return ParseSchema(text)
}

// Schema is a JSON Schema of Recipes.
type Schema struct {
	source   map[string]any
	compiled *jsonschema.Schema
}

// ParseSchema reads the output of radial catalog -o schema. It refuses any other JSON, which as a schema would accept everything.
func ParseSchema(text []byte) (*Schema, error) {
	source, err := jsonvalue.Decode(text)
	if err != nil || source["title"] != recipeschema.Title {
		return nil, errors.New("it is not the output of radial catalog -o schema")
	}

	const location = "urn:radial:recipes"
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(jsonschema.SchemeURLLoader{}) // An export refers to no other file.
	if err := compiler.AddResource(location, source); err != nil {
		return nil, err
	}
	compiled, err := compiler.Compile(location)
	return &Schema{source: source, compiled: compiled}, err
}

// keywordsAt returns the part of the schema that an error comes from.
func (s *Schema) keywordsAt(e *jsonschema.ValidationError) map[string]any {
	_, fragment, _ := strings.Cut(e.SchemaURL, "#")
	pointer, _ := core.FragmentPointer("#" + fragment)
	part, _, _ := core.LookupPointer(s.source, pointer)
	keywords, _ := part.(map[string]any)
	return keywords
}

func (c *checker) checkSchema(o Object) {
	before := len(c.report.Errors)
	if e, ok := errors.AsType[*jsonschema.ValidationError](c.Schema.compiled.Validate(o.Object)); ok {
		c.addViolations(o, e)
	}
	slices.SortStableFunc(c.report.Errors[before:], func(a, b Finding) int { return cmp.Compare(a.Field, b.Field) })
}

// addViolations reports the innermost causes of an error. It quotes no text of the object, which may be a secret.
func (c *checker) addViolations(o Object, e *jsonschema.ValidationError) {
	for _, cause := range e.Causes {
		c.addViolations(o, cause)
	}
	if len(e.Causes) > 0 {
		return
	}

	field := func(name ...string) string { return strings.Join(slices.Concat(e.InstanceLocation, name), ".") }
	switch k := e.ErrorKind.(type) {
	case *kind.AdditionalProperties:
		known, _ := c.Schema.keywordsAt(e)["properties"].(map[string]any)
		for _, name := range k.Properties {
			c.fail(o, field(name), "is unknown"+suggestion(name, slices.Collect(maps.Keys(known))))
		}
	case *kind.Required:
		for _, name := range k.Missing {
			c.fail(o, field(name), "is required")
		}
	case *kind.Pattern:
		if field() == "spec.type" {
			c.fail(o, field(), "must be a full name, such as Radius.Data/redisCaches: radial catalog lists them")
		} else {
			c.fail(o, field(), strings.TrimSpace("must match "+k.Want+". "+core.StringAt(c.Schema.keywordsAt(e), "description")))
		}
	case *kind.Type:
		wanted := slices.DeleteFunc(slices.Clone(k.Want), func(name string) bool { return name == "null" })
		c.fail(o, field(), fmt.Sprintf("must be of type %s, not %s", cmp.Or(strings.Join(wanted, " or "), "null"), k.Got))
	case *kind.Not:
		c.fail(o, field(), core.StringAt(c.Schema.keywordsAt(e), "description"))
	default:
		c.fail(o, field(), e.DetailedOutput().Error.String())
	}
}

// suggestion returns the end of a message about an unknown name, or "" if no name is similar.
func suggestion(name string, known []string) string {
	if near := core.Nearest(name, known); len(near) > 0 {
		return fmt.Sprintf(": did you mean %q?", near[0])
	}
	return ""
}
