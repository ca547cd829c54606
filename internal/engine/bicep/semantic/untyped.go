package semantic

import "github.com/radial-project/radial/internal/engine/bicep/syntax"

// maxAliasSteps bounds the search for the origin of a type, which a cycle of aliases would never end.
const maxAliasSteps = 1000

// isUntypedPart reports whether a type is, or is selected from, resourceInput or resourceOutput of an unknown resource type.
// It follows named types and their parts.
func (c *checker) isUntypedPart(n syntax.Type) bool {
	var selections []syntax.Type // The last one applies first.
	model := c.Model
	for range maxAliasSteps {
		s := model.SymbolOf(n)
		if name, _ := selectedName(n); s == nil && name != "" {
			if whole := model.SymbolOf(selectionBase(n)); whole != nil && whole.Kind == KindWildcard && whole.Target != nil {
				s = whole.Target.Exports[name]
			}
		}
		if s != nil {
			model, n = s.Definition().Model, typeSyntaxOf(s.Definition().Decl)
		} else if base := selectionBase(n); base != nil {
			selections, n = append(selections, n), base
		} else if generic, ok := n.(*syntax.GenericType); ok {
			return model.derived[generic] != nil && model.derived[generic].Untyped
		} else {
			n, selections = innerType(n, selections)
		}
		if n == nil {
			break
		}
	}
	return false
}

// innerType returns the type that n wraps, or else the part of n that the last selection names and the other selections.
// The type is nil if there is none.
func innerType(n syntax.Type, selections []syntax.Type) (syntax.Type, []syntax.Type) {
	switch n := n.(type) {
	case *syntax.Paren:
		return n.X, selections
	case *syntax.NullableType:
		return n.X, selections
	case *syntax.NonNull:
		return n.X, selections
	}
	if len(selections) == 0 {
		return nil, nil
	}
	last, rest := selections[len(selections)-1], selections[:len(selections)-1]
	switch n := n.(type) {
	case *syntax.ArrayType:
		return n.Item, rest
	case *syntax.TupleType:
		if index, ok := last.(*syntax.Index); ok {
			if position, ok := index.Index.(*syntax.Int); ok && position.Value < uint64(len(n.Items)) {
				return n.Items[position.Value].Value, rest
			}
		}
	case *syntax.ObjectType:
		wanted, _ := selectedName(last) // It is empty for `.*`, like the name of that property.
		for _, p := range n.Properties {
			if name, _ := syntax.KeyName(p.Key); name == wanted {
				return p.Value, rest
			}
		}
	}
	return nil, nil
}
