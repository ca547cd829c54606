package schema

import (
	"encoding/json"
	"math/big"
	"regexp"
	"slices"

	"github.com/radial-project/radial/internal/core/lazyregexp"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// A schema has two forms. The closed form rejects undeclared properties and is used when a schema describes a
// whole value. The open form leaves that check to the enclosing schema and is used for the branches of a
// composition, which each declare only some of the properties.
const (
	open   = 0
	closed = 1
)

// nothing is the validator that rejects every value.
var nothing = &jsonschema.Schema{Bool: new(false)}

// scalars holds the validators that check only a type. About half of all subschemas share them.
var scalars = map[string]*jsonschema.Schema{
	"string": typeValidator("string"), "number": typeValidator("number"), "integer": typeValidator("integer"),
	"boolean": typeValidator("boolean"), "null": typeValidator("null"),
}

func typeValidator(name string) *jsonschema.Schema {
	out := newValidator()
	out.Types = typeSet(name, false)
	return out
}

// hasOnlyType reports whether n has no constraint besides its type.
func (n *node) hasOnlyType() bool {
	for keyword := range n.raw {
		switch keyword {
		case "type", "title", "description", "default", "readOnly", sensitiveKeyword:
		default:
			return false
		}
	}
	return true
}

// newValidator returns a JSON Schema 2020-12 validator without constraints.
func newValidator() *jsonschema.Schema { return &jsonschema.Schema{DraftVersion: 2020} }

// build returns the validator of n in the given form. It sets the validator's fields directly, because the library's
// compiler spends several times as long on checks that the parser has already made.
func (n *node) build(form int) *jsonschema.Schema {
	if n.validators[form] != nil {
		return n.validators[form]
	}
	if shared := scalars[n.typ]; shared != nil && n.hasOnlyType() {
		n.validators[form] = shared
		return shared
	}
	out := newValidator()
	n.validators[form] = out // A recursive schema refers to it before it is complete.
	nullable := n.nullable
	if nullable && len(n.composed()) > 0 {
		// The type of a branch must not rule out null.
		out.AnyOf = []*jsonschema.Schema{scalars["null"], newValidator()}
		out, nullable = out.AnyOf[1], false
	}
	n.buildValue(out, nullable)
	n.buildComposition(out, form)
	n.buildObject(out, form)
	if n.items != nil {
		out.Items2020 = n.items.build(closed)
	}
	return n.validators[form]
}

// validator returns the validator of n on its own. It returns nil for a definition that nothing refers to.
func (n *node) validator() *jsonschema.Schema {
	if n.validators[closed] != nil {
		return n.validators[closed]
	}
	return n.validators[open]
}

func (n *node) buildComposition(out *jsonschema.Schema, form int) {
	if n.ref != nil {
		if n.props != nil || n.additional != nil || len(n.composed()) > 1 {
			form = open
		}
		out.Ref = n.ref.build(form)
	}
	out.AllOf = buildBranches(n.all)
	for _, c := range n.choices {
		if c.keyword == "anyOf" {
			out.AnyOf = buildBranches(c.branches)
		} else {
			out.OneOf = buildBranches(c.branches)
		}
	}
}

func buildBranches(nodes []*node) (out []*jsonschema.Schema) {
	for _, b := range nodes {
		out = append(out, b.build(open))
	}
	return out
}

func (n *node) buildObject(out *jsonschema.Schema, form int) {
	if n.props != nil {
		out.Properties = make(map[string]*jsonschema.Schema, len(n.props))
		for name, c := range n.props {
			out.Properties[name] = c.build(closed)
		}
	}
	out.Required = slices.DeleteFunc(slices.Clone(n.required), func(name string) bool {
		c := n.props[name]
		return c != nil && c.isReadOnly() // Clients cannot set a read-only property.
	})
	switch {
	case n.additional != nil:
		out.AdditionalProperties = n.additional.build(closed)
	case n.closed:
		out.AdditionalProperties = false
	case n.freeForm(form == closed) && n.pointer != "":
		out.AdditionalProperties = true
	case form == closed && (n.ref == nil || n.props != nil || len(n.composed()) > 1):
		if n.typ == "object" || n.typ == "" && len(n.composed()) > 0 {
			out.UnevaluatedProperties = nothing
		}
	}
}

// buildValue sets the constraints that concern the value itself.
func (n *node) buildValue(out *jsonschema.Schema, nullable bool) {
	if n.typ != "" {
		out.Types = typeSet(n.typ, nullable)
	}
	for keyword, v := range n.raw {
		switch keyword {
		case "enum":
			values := v.([]any)
			if nullable && !slices.Contains(values, any(nil)) {
				values = append(slices.Clone(values), nil)
			}
			out.Enum = newEnum(values)
		case "pattern":
			out.Pattern = newPattern(v.(string))
		case "format":
			out.Format = findFormat(v.(string))
		case "minLength":
			out.MinLength = count(v)
		case "maxLength":
			out.MaxLength = count(v)
		case "minItems":
			out.MinItems = count(v)
		case "maxItems":
			out.MaxItems = count(v)
		case "minProperties":
			out.MinProperties = count(v)
		case "maxProperties":
			out.MaxProperties = count(v)
		case "uniqueItems":
			out.UniqueItems = v == true
		case "multipleOf":
			out.MultipleOf = exact(v)
		}
	}
	out.Minimum, out.ExclusiveMinimum = bounds(n.raw["minimum"], n.raw["exclusiveMinimum"])
	out.Maximum, out.ExclusiveMaximum = bounds(n.raw["maximum"], n.raw["exclusiveMaximum"])
}

func typeSet(name string, nullable bool) *jsonschema.Types {
	set := new(jsonschema.Types)
	set.Add(name)
	if nullable {
		set.Add("null")
	}
	return set
}

// bounds returns an inclusive and an exclusive bound. OpenAPI 3.0 writes an exclusive bound as a flag beside the bound.
func bounds(bound, exclusive any) (*big.Rat, *big.Rat) {
	if exclusive == true {
		return nil, exact(bound)
	}
	return exact(bound), exact(exclusive)
}

// exact returns v with all its digits, or nil if it is not a number.
func exact(v any) *big.Rat {
	text, ok := v.(json.Number)
	if !ok {
		return nil
	}
	number, _ := new(big.Rat).SetString(string(text))
	return number
}

// count returns a value that has passed checkCount.
func count(v any) *int {
	f, _ := v.(json.Number).Float64()
	return new(int(f))
}

// pattern is a regular expression that has passed checkPattern. It is compiled when it is first matched.
type pattern struct {
	text     string
	compiled func() *regexp.Regexp
}

func newPattern(text string) pattern {
	return pattern{text, lazyregexp.New(text)}
}

func (p pattern) String() string { return p.text }

func (p pattern) MatchString(s string) bool { return p.compiled().MatchString(s) }

// freeForm reports whether n is an object that accepts any property. A branch that only constrains properties
// declared elsewhere is not free-form.
func (n *node) freeForm(alone bool) bool {
	if n.open {
		return true
	}
	if n.typ != "object" || n.props != nil || n.additional != nil || n.closed || len(n.composed()) > 0 {
		return false
	}
	if alone {
		return true
	}
	return n.required == nil && n.raw["minProperties"] == nil && n.raw["maxProperties"] == nil
}

// isReadOnly reports whether n is read-only, directly or through $ref or allOf.
func (n *node) isReadOnly() bool {
	if n.readOnly {
		return true
	}
	return n.ref != nil && n.ref.isReadOnly() || slices.ContainsFunc(n.all, (*node).isReadOnly)
}
