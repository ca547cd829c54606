package schema

import (
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// A schema has two forms. The closed form rejects undeclared properties and is used when a schema describes a
// whole value. The open form leaves that check to the enclosing schema and is used for the branches of a
// composition, which each declare only some of the properties.
const (
	open   = 0
	closed = 1
)

// variant is a node in one of its forms.
type variant struct {
	node *node
	form int
}

// translation is a schema in JSON Schema 2020-12. It contains each variant once. Of the source it takes only
// the values of known keywords, so every reference in it is one that the translation made.
type translation struct {
	// defs holds the root and the targets of references.
	defs map[string]any
	// locations holds the URL fragment of each variant.
	locations map[variant]string
	// order lists the variants, each after the ones that it contains.
	order []variant
}

func translate(root *node) *translation {
	t := &translation{defs: map[string]any{}, locations: map[variant]string{}}
	t.reference(variant{root, closed})
	return t
}

// reference returns the location of v. If v has none yet, it becomes a definition.
func (t *translation) reference(v variant) string {
	if t.locations[v] == "" {
		name := fmt.Sprintf("%d-%d", v.node.index, v.form)
		t.defs[name] = t.schema(v, "#/$defs/"+name)
	}
	return t.locations[v]
}

// schema returns the schema to put at a location: the translation of v, or a reference to an earlier one.
func (t *translation) schema(v variant, at string) map[string]any {
	if earlier := t.locations[v]; earlier != "" {
		return map[string]any{"$ref": earlier}
	}
	t.locations[v] = at // A recursive schema refers to it before it is complete.
	var out map[string]any
	if n := v.node; n.nullable && len(n.composed()) > 0 {
		// The type of a branch must not rule out null.
		out = map[string]any{"anyOf": []any{map[string]any{"type": "null"}, t.keywords(v, at+"/anyOf/1", false)}}
	} else {
		out = t.keywords(v, at, n.nullable)
	}
	t.order = append(t.order, v)
	return out
}

func (t *translation) keywords(v variant, at string, nullable bool) map[string]any {
	out := v.node.valueKeywords(nullable)
	t.addComposition(out, v, at)
	t.addObject(out, v, at)
	if items := v.node.items; items != nil {
		out["items"] = t.schema(variant{items, closed}, at+"/items")
	}
	return out
}

func (t *translation) addComposition(out map[string]any, v variant, at string) {
	n := v.node
	if n.ref != nil {
		target := variant{n.ref, v.form}
		if n.props != nil || n.additional != nil || len(n.composed()) > 1 {
			target.form = open
		}
		out["$ref"] = t.reference(target)
	}
	for _, c := range append([]choice{{"allOf", n.all}}, n.choices...) {
		for i, b := range c.branches {
			out[c.keyword] = append(asList(out[c.keyword]), t.schema(variant{b, open}, fmt.Sprintf("%s/%s/%d", at, c.keyword, i)))
		}
	}
}

func (t *translation) addObject(out map[string]any, v variant, at string) {
	n := v.node
	if n.props != nil {
		properties := make(map[string]any, len(n.props))
		for _, name := range slices.Sorted(maps.Keys(n.props)) {
			properties[name] = t.schema(variant{n.props[name], closed}, at+"/properties/"+url.PathEscape(core.EscapePointer(name)))
		}
		out["properties"] = properties
	}
	for _, name := range n.required {
		if c := n.props[name]; c == nil || !c.isReadOnly() { // Clients cannot set a read-only property.
			out["required"] = append(asList(out["required"]), name)
		}
	}
	switch {
	case n.additional != nil:
		out["additionalProperties"] = t.schema(variant{n.additional, closed}, at+"/additionalProperties")
	case n.closed:
		out["additionalProperties"] = false
	case n.freeForm(v.form == closed) && n.pointer != "":
		out["additionalProperties"] = true
	case v.form == closed && (n.ref == nil || n.props != nil || len(n.composed()) > 1):
		if n.typ == "object" || n.typ == "" && len(n.composed()) > 0 {
			out["unevaluatedProperties"] = false
		}
	}
}

// valueKeywords returns the constraints that concern the value itself.
func (n *node) valueKeywords(nullable bool) map[string]any {
	out := map[string]any{}
	for keyword, v := range n.raw {
		switch keyword {
		case "enum", "pattern", "format", "minLength", "maxLength", "minItems", "maxItems", "uniqueItems", "minProperties",
			"maxProperties", "multipleOf", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum":
			out[keyword] = v
		}
	}
	if n.typ != "" {
		out["type"] = n.typ
		if nullable {
			out["type"] = []any{n.typ, "null"}
		}
	}
	if values, ok := out["enum"].([]any); ok && nullable && !slices.Contains(values, any(nil)) {
		out["enum"] = append(slices.Clone(values), nil)
	}
	translateBound(out, "minimum", "exclusiveMinimum")
	translateBound(out, "maximum", "exclusiveMaximum")
	return out
}

// translateBound replaces the flag with which OpenAPI 3.0 marks a bound as exclusive by a bound of its own.
func translateBound(keywords map[string]any, inclusive, exclusive string) {
	flag, ok := keywords[exclusive].(bool)
	if !ok {
		return
	}
	delete(keywords, exclusive)
	if bound, ok := keywords[inclusive]; ok && flag {
		keywords[exclusive] = bound
		delete(keywords, inclusive)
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
