package schema

import "slices"

// WithoutNulls returns a copy of props without the properties, at any depth, that are null although their schema does not
// say nullable. That is how a template leaves out a property. The items of arrays remain.
func (s *Schema) WithoutNulls(props map[string]any) map[string]any {
	return s.state.withoutNulls(props).(map[string]any)
}

// withoutNulls is called on a nil state for a value that the schema does not describe.
func (st *state) withoutNulls(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for name, field := range v {
			var child *state
			if st != nil {
				child = st.child(name)
			}
			if field != nil || child != nil && slices.ContainsFunc(child.nodes, func(n *node) bool { return n.nullable }) {
				out[name] = child.withoutNulls(field)
			}
		}
		return out
	case []any:
		var items *state
		if st != nil {
			items = st.items
		}
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = items.withoutNulls(item)
		}
		return out
	}
	return v
}
