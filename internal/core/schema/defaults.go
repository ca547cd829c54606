package schema

import (
	"encoding/json"
	"maps"
	"slices"
)

// prepareDefaults checks that every default satisfies its own schema, and computes the value of each missing property.
func (s *Schema) prepareDefaults(p *parser) {
	for _, n := range p.order {
		if !n.hasDefault || n.validator == nil {
			continue
		}
		if hasExtremeNumber(n.def) {
			p.errorf(JoinPath(pointerToPath(n.pointer), "default"), "the default has a number with too large an exponent")
		} else if n.validator.Validate(n.def) != nil {
			p.errorf(JoinPath(pointerToPath(n.pointer), "default"), "the default does not satisfy its own schema")
		}
	}
	if len(p.errs) > 0 {
		return
	}
	for changed := true; changed; {
		changed = false
		for _, n := range slices.Backward(p.order) { // Most nodes come after their parent.
			if !n.defaultsBelow && (n.hasDefault || anyDefaults(n.subschemas())) {
				n.defaultsBelow, changed = true, true
			}
		}
	}
	if s.root.defaultsBelow {
		s.prepareMissing(p.order, map[*node]bool{})
	}
}

// hasExtremeNumber reports whether v contains a number that the validator cannot compare, such as 1e999999999.
func hasExtremeNumber(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), hasExtremeNumber)
	case []any:
		return slices.ContainsFunc(v, hasExtremeNumber)
	case json.Number:
		return !withinNumberLimits(string(v)) && exact(v) == nil
	}
	return false
}

func anyDefaults(nodes []*node) bool {
	return slices.ContainsFunc(nodes, func(n *node) bool { return n.defaultsBelow })
}

// prepareMissing computes the value that each node gets when its property is missing, children before parents.
func (s *Schema) prepareMissing(nodes []*node, done map[*node]bool) {
	for _, n := range nodes {
		if done[n] || !n.defaultsBelow {
			continue
		}
		done[n] = true
		s.prepareMissing(n.subschemas(), done)
		if v, ok := n.ownDefault(); ok {
			n.absent, n.hasAbsent = s.fill(n, copyValue(v)), true
			continue
		}
		if n.nullable || !n.isObject() || n.recursive() {
			continue
		}
		object, _ := s.fill(n, map[string]any{}).(map[string]any)
		if len(object) == 0 {
			continue
		}
		// An incomplete object is not created, because omitting it is valid and the object would not be.
		if n.validator != nil && n.validator.Validate(object) == nil {
			n.absent, n.hasAbsent = object, true
		}
	}
}

// recursive reports whether n is its own descendant. A recursive object is never created from defaults, because
// it would be infinite.
func (n *node) recursive() bool {
	seen := map[*node]bool{}
	var reaches func(m *node) bool
	reaches = func(m *node) bool {
		if m == n {
			return true
		}
		if seen[m] || !m.defaultsBelow {
			return false
		}
		seen[m] = true
		return slices.ContainsFunc(m.subschemas(), reaches)
	}
	return slices.ContainsFunc(n.subschemas(), reaches)
}

// subschemas returns the nodes that can contribute defaults to a value of n.
func (n *node) subschemas() []*node {
	out := append(n.composed(), n.declared...)
	if n.additional != nil {
		out = append(out, n.additional)
	}
	if n.items != nil {
		out = append(out, n.items)
	}
	return out
}

// ownDefault returns the default that n declares or inherits through $ref or allOf.
func (n *node) ownDefault() (any, bool) {
	if n.hasDefault {
		return n.def, true
	}
	if n.ref != nil {
		if v, ok := n.ref.ownDefault(); ok {
			return v, true
		}
	}
	for _, m := range n.all {
		if v, ok := m.ownDefault(); ok {
			return v, true
		}
	}
	return nil, false
}

// isObject reports whether n has type object, directly or through $ref or allOf.
func (n *node) isObject() bool {
	if n.typ != "" {
		return n.typ == "object"
	}
	return n.ref != nil && n.ref.isObject() || slices.ContainsFunc(n.all, (*node).isObject)
}

// ApplyDefaults sets missing properties to their defaults, including in nested objects, array items and map
// values. A missing object is created if its defaults alone make it valid. Read-only properties get no default,
// and an explicit null is preserved. For oneOf and anyOf, only the matching branch supplies defaults.
func (s *Schema) ApplyDefaults(props map[string]any) {
	if s.root.defaultsBelow {
		s.fill(s.root, props)
	}
}

// fill applies the defaults of n to v and returns it. Objects and arrays are modified in place.
func (s *Schema) fill(n *node, v any) any {
	if !n.defaultsBelow || v == nil {
		return v
	}
	if n.ref != nil {
		v = s.fill(n.ref, v)
	}
	for _, m := range n.all {
		v = s.fill(m, v)
	}
	switch c := v.(type) {
	case map[string]any:
		for name, child := range n.props {
			if e, ok := c[name]; ok {
				c[name] = s.fill(child, e)
			} else if child.hasAbsent && !child.isReadOnly() {
				c[name] = copyValue(child.absent)
			}
		}
		if n.additional != nil && n.additional.defaultsBelow {
			for name, e := range c {
				if n.props[name] == nil {
					c[name] = s.fill(n.additional, e)
				}
			}
		}
	case []any:
		if n.items != nil && n.items.defaultsBelow {
			for i, e := range c {
				c[i] = s.fill(n.items, e)
			}
		}
	}
	for _, ch := range n.choices {
		v = s.fillChoice(ch, v)
	}
	return v
}

// fillChoice applies the defaults of the first branch that v matches. If there is none, it uses the first
// branch that covers the properties of v and that v matches once the defaults are applied.
func (s *Schema) fillChoice(ch choice, v any) any {
	if !anyDefaults(ch.branches) {
		return v
	}
	for _, b := range ch.branches {
		if b.validator != nil && b.validator.Validate(v) == nil {
			return s.fill(b, v)
		}
	}
	for _, b := range ch.branches {
		if b.validator == nil || !b.defaultsBelow || !ch.covers(b, v) {
			continue
		}
		filled := s.fill(b, copyValue(v))
		if b.validator.Validate(filled) != nil {
			continue
		}
		m, ok := v.(map[string]any)
		if !ok {
			return filled
		}
		for k, e := range filled.(map[string]any) { // Update in place, because the caller may ignore the result.
			m[k] = e
		}
		return m
	}
	return v
}

// covers reports whether branch b declares every property of v that another branch declares.
func (ch choice) covers(b *node, v any) bool {
	m, ok := v.(map[string]any)
	if !ok {
		return true
	}
	declares := func(b *node, name string) bool {
		return slices.ContainsFunc(closure([]*node{b}), func(n *node) bool { return n.props[name] != nil })
	}
	for name := range m {
		if declares(b, name) {
			continue
		}
		for _, other := range ch.branches {
			if other != b && declares(other, name) {
				return false
			}
		}
	}
	return true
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
