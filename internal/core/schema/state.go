package schema

import (
	"fmt"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// state merges all nodes that describe the values at one path, across compositions and references. A path is
// sensitive or read-only if any branch marks it so, because the protection of a secret must not depend on which
// branch a value matches.
type state struct {
	nodes      []*node
	props      map[string]*state
	additional *state
	items      *state
	open       bool // any property is allowed, without a schema

	sensitive, readOnly           bool
	sensitiveBelow, readOnlyBelow bool // true for this state or a descendant
}

// maxStates limits the states of one schema. Only a deliberately exponential composition comes close.
const maxStates = 20000

// buildStates builds the states reachable from root, in a document of count nodes. Their number is finite, because
// each state is a set of nodes.
func buildStates(root *node, count int) (*state, error) {
	// Most states consist of one node, and are found by its index.
	single, combined := make([]*state, count), map[string]*state{}
	queue := make([]*state, 0, count)
	create := func(nodes []*node) *state {
		queue = append(queue, &state{nodes: nodes})
		return queue[len(queue)-1]
	}
	stateOf := func(seeds ...*node) *state {
		nodes := closure(seeds)
		if len(nodes) == 1 {
			if single[nodes[0].index] == nil {
				single[nodes[0].index] = create(nodes)
			}
			return single[nodes[0].index]
		}
		ids := make([]int, len(nodes))
		for i, n := range nodes {
			ids[i] = n.index
		}
		slices.Sort(ids)
		key := fmt.Sprint(ids)
		if combined[key] == nil {
			combined[key] = create(nodes)
		}
		return combined[key]
	}
	first := stateOf(root)
	for i := 0; i < len(queue); i++ {
		if i > maxStates {
			return nil, core.Errorf(core.CodeInvalidContent,
				"the schema is too complex: its compositions expand to more than %d combinations", maxStates)
		}
		queue[i].expand(stateOf)
	}
	for _, st := range queue {
		st.sensitiveBelow, st.readOnlyBelow = st.sensitive, st.readOnly
	}
	for changed := true; changed; { // States can form cycles, so propagate the flags to a fixed point.
		changed = false
		for _, st := range slices.Backward(queue) {
			for c := range st.children() {
				if c.sensitiveBelow && !st.sensitiveBelow || c.readOnlyBelow && !st.readOnlyBelow {
					st.sensitiveBelow = st.sensitiveBelow || c.sensitiveBelow
					st.readOnlyBelow = st.readOnlyBelow || c.readOnlyBelow
					changed = true
				}
			}
		}
	}
	return first, nil
}

// expand sets the flags and children of st from its nodes. stateOf returns the state for a set of nodes.
func (st *state) expand(stateOf func(...*node) *state) {
	var additional, items []*node
	for _, n := range st.nodes {
		st.sensitive = st.sensitive || n.sensitive
		st.readOnly = st.readOnly || n.readOnly
		st.open = st.open || n.pointer != "" && n.freeForm(len(st.nodes) == 1)
		if n.additional != nil {
			additional = append(additional, n.additional)
		}
		if n.items != nil {
			items = append(items, n.items)
		}
	}
	for _, n := range st.nodes {
		for name := range n.props {
			if st.props[name] != nil {
				continue
			}
			var child []*node
			for _, m := range st.nodes {
				if c := m.props[name]; c != nil {
					child = append(child, c)
				} else if m.additional != nil {
					child = append(child, m.additional)
				}
			}
			if st.props == nil {
				st.props = make(map[string]*state, len(n.props))
			}
			st.props[name] = stateOf(child...)
		}
	}
	if additional != nil {
		st.additional = stateOf(additional...)
	}
	if items != nil {
		st.items = stateOf(items...)
	}
}

// closure returns the given nodes and, transitively, all nodes that describe the same value.
func closure(seeds []*node) []*node {
	if len(seeds) == 1 && len(seeds[0].composed()) == 0 {
		return seeds
	}
	var out []*node
	seen := map[*node]bool{}
	var add func(n *node)
	add = func(n *node) {
		if seen[n] {
			return
		}
		seen[n] = true
		out = append(out, n)
		for _, m := range n.composed() {
			add(m)
		}
	}
	for _, n := range seeds {
		add(n)
	}
	return out
}

func (st *state) children() func(func(*state) bool) {
	return func(yield func(*state) bool) {
		for _, c := range st.props {
			if !yield(c) {
				return
			}
		}
		if st.additional != nil && !yield(st.additional) {
			return
		}
		if st.items != nil {
			yield(st.items)
		}
	}
}

// child returns the state of the named property, or nil if it has no schema.
func (st *state) child(name string) *state {
	if c := st.props[name]; c != nil {
		return c
	}
	return st.additional
}

// WalkSensitive replaces every sensitive value in props with the result of f, and stops at the first error. The
// path passed to f uses [Items] for array items and map values, so it does not change when a value moves within
// its collection. A sensitive object or array is passed as a whole. Nulls are skipped.
//
// Only the schema determines which values are sensitive, so the same walk is used to seal, open and redact.
func (s *Schema) WalkSensitive(props map[string]any, f func(path string, v any) (any, error)) error {
	if !s.state.sensitiveBelow {
		return nil
	}
	_, err := s.state.walk("", props, f)
	return err
}

func (st *state) walk(path string, v any, f func(string, any) (any, error)) (any, error) {
	if v == nil || !st.sensitiveBelow {
		return v, nil
	}
	if st.sensitive {
		return f(path, v)
	}
	switch c := v.(type) {
	case map[string]any:
		for name, e := range c {
			child, at := st.props[name], ""
			if child == nil {
				child = st.additional
				at = path + Items
			}
			if child == nil || !child.sensitiveBelow {
				continue
			}
			if at == "" {
				at = JoinPath(path, name)
			}
			r, err := child.walk(at, e, f)
			if err != nil {
				return nil, err
			}
			c[name] = r
		}
	case []any:
		if st.items == nil {
			break
		}
		for i, e := range c {
			r, err := st.items.walk(path+Items, e, f)
			if err != nil {
				return nil, err
			}
			c[i] = r
		}
	}
	return v, nil
}

// Redact replaces every sensitive value with null, including those under a case variant.
func (s *Schema) Redact(props map[string]any) {
	_ = s.WalkSensitive(props, func(string, any) (any, error) { return nil, nil })
	s.redactCaseVariants(props)
}

// secretsProperty is the object whose fields listSecrets returns at the top level, as clients of the built-in
// types expect.
const secretsProperty = "secrets"

// Secrets returns the listSecrets response for opened properties, keyed by top-level property name. An object
// or array that is not sensitive itself is reduced to its sensitive parts. The fields of the "secrets" object
// move to the top level unless their name is already taken. Nulls are omitted. The result shares no memory with
// props.
func (s *Schema) Secrets(props map[string]any) map[string]any {
	out := map[string]any{}
	for name, v := range props {
		if st := s.state.child(name); st != nil {
			if secret, ok := st.prune(v); ok {
				out[name] = secret
			}
		}
		hasVariant := false
		walkCaseVariants(s.state, s.state, "", map[string]any{name: v}, func(_ string, variant any) any {
			if !hasVariant { // Redact hides the case variant, so list the whole property.
				hasVariant, out[name] = true, copyValue(v)
			}
			return variant
		})
	}
	members, ok := out[secretsProperty].(map[string]any)
	if !ok {
		return out
	}
	rest := map[string]any{}
	delete(out, secretsProperty)
	for name, v := range members {
		if _, taken := out[name]; taken || name == secretsProperty {
			rest[name] = v
		} else if v != nil {
			out[name] = v
		}
	}
	if len(rest) > 0 {
		out[secretsProperty] = rest
	}
	return out
}

// prune returns the sensitive parts of v and reports whether there are any.
func (st *state) prune(v any) (any, bool) {
	if v == nil || !st.sensitiveBelow {
		return nil, false
	}
	if st.sensitive {
		return copyValue(v), true
	}
	switch c := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for name, e := range c {
			if child := st.child(name); child != nil {
				if p, ok := child.prune(e); ok {
					out[name] = p
				}
			}
		}
		return out, len(out) > 0
	case []any:
		if st.items == nil {
			return nil, false
		}
		var out []any
		for _, e := range c {
			if p, ok := st.items.prune(e); ok {
				out = append(out, p)
			}
		}
		return out, len(out) > 0
	}
	return nil, false
}
