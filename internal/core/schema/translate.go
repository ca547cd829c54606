package schema

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/radial-project/radial/internal/core"
)

// documentURL names the translated document; nothing is ever loaded from it.
const documentURL = "radial:///schema"

// A schema has two translated forms. The closed form rejects undeclared properties and is used when a schema
// describes a whole value. The open form leaves that check to the enclosing schema and is used for the branches
// of a composition, which each declare only some of the properties.
const (
	open   = 0
	closed = 1
)

// translator converts nodes to JSON Schema 2020-12.
type translator struct {
	defs   map[string]any
	number map[*node]int
	queue  []func()
}

// translate returns the JSON Schema document for root. It records each node's location in node.loc, so that the
// node can be compiled separately.
func translate(root *node) map[string]any {
	t := &translator{defs: map[string]any{}, number: map[*node]int{}}
	doc := t.emit(root, closed, "#")
	for len(t.queue) > 0 {
		next := t.queue[0]
		t.queue = t.queue[1:]
		next()
	}
	doc["$defs"] = t.defs
	return doc
}

// reference returns the reference to a node, which it emits once in each form.
func (t *translator) reference(n *node, form int) string {
	if _, ok := t.number[n]; !ok {
		t.number[n] = len(t.number)
	}
	name := fmt.Sprintf("%d%c", t.number[n], "oc"[form])
	ref := "#/$defs/" + name
	if _, ok := t.defs[name]; !ok {
		t.defs[name] = true
		t.queue = append(t.queue, func() { t.defs[name] = t.emit(n, form, ref) })
	}
	return ref
}

// emit translates n in the given form. loc is the location of the result in the document.
func (t *translator) emit(n *node, form int, loc string) map[string]any {
	if n.loc[form] == "" {
		n.loc[form] = loc
	}
	if n.nullable && len(n.composed()) > 0 {
		// The type of a branch must not rule out null.
		inner := *n
		inner.nullable = false
		return map[string]any{"anyOf": []any{
			map[string]any{"type": "null"},
			t.emit(&inner, form, loc+"/anyOf/1"),
		}}
	}
	out := map[string]any{}
	t.emitValue(n, out)
	if n.ref != nil {
		f := open
		if form == closed && n.props == nil && n.additional == nil && len(n.composed()) == 1 {
			f = closed
		}
		out["$ref"] = t.reference(n.ref, f)
	}
	if n.items != nil {
		out["items"] = t.emit(n.items, closed, loc+"/items")
	}
	if n.props != nil {
		props := make(map[string]any, len(n.props))
		for name, c := range n.props {
			props[name] = t.emit(c, closed, loc+"/properties/"+core.EscapePointer(name))
		}
		out["properties"] = props
	}
	required := slices.DeleteFunc(slices.Clone(n.required), func(name string) bool {
		c := n.props[name]
		return c != nil && c.isReadOnly() // Clients cannot set a read-only property.
	})
	if len(required) > 0 {
		out["required"] = asAny(required)
	}
	if len(n.all) > 0 {
		out["allOf"] = t.branches(n.all, loc+"/allOf")
	}
	for _, c := range n.choices {
		out[c.keyword] = t.branches(c.branches, loc+"/"+c.keyword)
	}
	switch {
	case n.additional != nil:
		out["additionalProperties"] = t.emit(n.additional, closed, loc+"/additionalProperties")
	case n.closed:
		out["additionalProperties"] = false
	case n.freeForm(form == closed) && n.pointer != "":
		out["additionalProperties"] = true
	case form == closed && out["$ref"] == nil || form == closed && (n.props != nil || len(n.composed()) > 1):
		if n.typ == "object" || n.typ == "" && len(n.composed()) > 0 {
			out["unevaluatedProperties"] = false
		}
	}
	return out
}

func (t *translator) branches(nodes []*node, loc string) []any {
	var out []any
	for i, b := range nodes {
		out = append(out, t.emit(b, open, fmt.Sprintf("%s/%d", loc, i)))
	}
	return out
}

// emitValue writes the keywords that concern the value itself.
func (t *translator) emitValue(n *node, out map[string]any) {
	for _, k := range []string{"pattern", "format", "minLength", "maxLength", "multipleOf",
		"minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties"} {
		if v, ok := n.raw[k]; ok {
			out[k] = v
		}
	}
	if n.typ != "" {
		out["type"] = n.typ
		if n.nullable {
			out["type"] = []any{n.typ, "null"}
		}
	}
	if enum, ok := n.raw["enum"].([]any); ok {
		if n.nullable && !slices.Contains(enum, any(nil)) {
			enum = append(slices.Clone(enum), nil)
		}
		out["enum"] = enum
	}
	// OpenAPI 3.0 writes an exclusive bound as a flag beside the bound.
	for _, b := range []struct{ bound, exclusive string }{{"minimum", "exclusiveMinimum"}, {"maximum", "exclusiveMaximum"}} {
		bound, has := n.raw[b.bound]
		switch x := n.raw[b.exclusive].(type) {
		case json.Number:
			out[b.exclusive] = x
		case bool:
			if x && has {
				out[b.exclusive] = bound
				has = false
			}
		}
		if has {
			out[b.bound] = bound
		}
	}
}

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

func asAny(list []string) []any {
	out := make([]any, len(list))
	for i, s := range list {
		out[i] = s
	}
	return out
}

// newCompiler returns a compiler that validates OpenAPI 3 and JSON Schema formats. Unknown formats are ignored.
func newCompiler(doc map[string]any) (*jsonschema.Compiler, error) {
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.AssertFormat()
	c.UseLoader(jsonschema.SchemeURLLoader{}) // An empty loader disables external references.
	for name, check := range formats {
		c.RegisterFormat(&jsonschema.Format{Name: name, Validate: check})
	}
	if err := c.AddResource(documentURL, doc); err != nil {
		return nil, err
	}
	return c, nil
}

var formats = map[string]func(any) error{
	"int32": func(v any) error { return checkIntegerRange(v, math.MinInt32, math.MaxInt32) },
	"int64": func(v any) error { return checkIntegerRange(v, math.MinInt64, math.MaxInt64) },
	"byte": func(v any) error {
		if s, ok := v.(string); ok {
			_, err := base64.StdEncoding.DecodeString(s)
			return err
		}
		return nil
	},
}

// checkIntegerRange checks that v, if it is a number, is an integer in [lower, upper].
func checkIntegerRange(v any, lower, upper int64) error {
	var r *big.Rat
	switch v := v.(type) {
	case json.Number:
		f, err := v.Float64()
		if err != nil || math.Abs(f) > 1e30 { // Avoid expanding numbers such as 1e999999999.
			return fmt.Errorf("not in range")
		}
		r, _ = new(big.Rat).SetString(string(v))
	case float64:
		r = new(big.Rat).SetFloat64(v)
	case int:
		r = new(big.Rat).SetInt64(int64(v))
	case int64:
		r = new(big.Rat).SetInt64(v)
	default:
		return nil
	}
	if r == nil || !r.IsInt() || r.Cmp(new(big.Rat).SetInt64(lower)) < 0 || r.Cmp(new(big.Rat).SetInt64(upper)) > 0 {
		return fmt.Errorf("not in range")
	}
	return nil
}

// copyValue returns a deep copy of a JSON value.
func copyValue(v any) any {
	switch v := v.(type) {
	case map[string]any:
		m := maps.Clone(v)
		for k, e := range m {
			m[k] = copyValue(e)
		}
		return m
	case []any:
		l := slices.Clone(v)
		for i, e := range l {
			l[i] = copyValue(e)
		}
		return l
	default:
		return v
	}
}
