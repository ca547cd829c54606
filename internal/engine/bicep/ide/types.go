package ide

import (
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// This file follows the types that the checker has found down to a node.

// expectedType returns the type that a value at n should have, or types.Any.
func expectedType(m *semantic.Model, n syntax.Node) types.Type {
	if t := m.AssignedType(n); t != nil {
		return t
	}
	switch parent := n.Parent().(type) {
	case *syntax.Paren, *syntax.NonNull, *syntax.Spread:
		if _, ok := parent.Parent().(*syntax.If); ok {
			return types.Bool
		}
		if _, ok := parent.(*syntax.Spread); ok {
			return expectedType(m, parent.Parent())
		}
		return expectedType(m, parent)
	case *syntax.Ternary:
		if n == parent.Cond {
			return types.Bool
		}
		return expectedType(m, parent)
	case *syntax.Binary:
		return expectedOperand(m, parent, n)
	case *syntax.For:
		if n == parent.Body {
			return itemType(expectedType(m, parent), -1)
		}
	case *syntax.Array:
		return itemType(expectedType(m, parent), slices.Index(parent.Items, n))
	case *syntax.Property:
		if name, ok := syntax.KeyName(parent.Key); ok && n == parent.Value {
			return propertyType(expectedObjects(m, parent.Parent().(*syntax.Object), parent), name)
		}
	case *syntax.Call:
		return expectedArgument(m, parent, slices.Index(parent.Args, n))
	case *syntax.ParamAssignment:
		if declared := m.DeclaredParam(parent.Name.Name); declared != nil {
			return declared.Type
		}
	}
	return types.Any
}

func expectedOperand(m *semantic.Model, x *syntax.Binary, operand syntax.Node) types.Type {
	switch x.Op {
	case syntax.Coalesce:
		return expectedType(m, x)
	case syntax.And, syntax.Or:
		return types.Bool
	case syntax.Equal, syntax.NotEqual, syntax.EqualFold, syntax.NotEqualFold:
		if operand == x.Y {
			return m.TypeOf(x.X)
		}
	}
	return types.Any
}

func expectedArgument(m *semantic.Model, call *syntax.Call, position int) types.Type {
	if s := m.SymbolOf(call); s != nil {
		if signature, ok := s.Type.(*types.LambdaType); ok && 0 <= position && position < len(signature.Params) {
			return signature.Params[position]
		}
	}
	var choices []types.Type
	if f := calledFunction(m, call); f != nil && position >= 0 {
		for i := range f.Overloads {
			if o := &f.Overloads[i]; position < len(o.Params) || o.Variadic {
				choices = append(choices, o.Param(position))
			}
		}
	}
	return either(choices)
}

// calledFunction returns the function or the decorator that a call names, or nil.
func calledFunction(m *semantic.Model, call *syntax.Call) *builtins.Function {
	if decorator, ok := call.Parent().(*syntax.Decorator); ok && m.SymbolOf(call) == nil {
		for _, f := range m.DecoratorsFor(decorator.Parent()) {
			if f.Name == call.Name.Name {
				return f
			}
		}
	}
	return m.Builtin(call)
}

func either(choices []types.Type) types.Type {
	if len(choices) == 0 {
		return types.Any
	}
	return types.Union(choices...)
}

// itemType returns the type of the item at a position of an array. A negative position is any.
func itemType(array types.Type, position int) types.Type {
	var choices []types.Type
	for _, member := range types.Members(array) {
		if tuple, ok := member.(*types.TupleType); ok && 0 <= position && position < len(tuple.Items) {
			choices = append(choices, tuple.Items[position].Resolve())
		} else if item := types.Item(member); item != nil {
			choices = append(choices, item)
		}
	}
	return either(choices)
}

func propertyType(objects []*types.ObjectType, name string) types.Type {
	var choices []types.Type
	for _, object := range objects {
		if p := object.Property(name); p != nil {
			choices = append(choices, p.Type.Resolve())
		} else if object.Additional != nil {
			choices = append(choices, object.Additional.Resolve())
		}
	}
	return either(choices)
}

func findProperty(objects []*types.ObjectType, name string) *types.Property {
	for _, object := range objects {
		if p := object.Property(name); p != nil {
			return p
		}
	}
	return nil
}

// expectedObjects returns the types that an object may have. Of a discriminated type, that is the variant which the
// object selects or, if it selects none apart from the property being edited, an object with only the discriminator.
func expectedObjects(m *semantic.Model, object *syntax.Object, edited *syntax.Property) (objects []*types.ObjectType) {
	for _, member := range types.Members(expectedType(m, object)) {
		switch t := member.(type) {
		case *types.ObjectType:
			objects = append(objects, t)
		case *types.DiscriminatedType:
			var variant *types.ObjectType
			if tag := object.Property(t.Key); tag != nil && tag != edited {
				if value, ok := types.StringValue(m.TypeOf(tag.Value)); ok {
					variant = t.Variant(value)
				}
			}
			if variant == nil {
				variant = discriminatorOnly(t)
			}
			objects = append(objects, variant)
		}
	}
	return objects
}

func discriminatorOnly(t *types.DiscriminatedType) *types.ObjectType {
	return &types.ObjectType{Properties: []types.Property{{Name: t.Key, Type: t.KeyType(), Flags: types.Required}}}
}

// valueType returns the type of a value or, in the position of a type, the type that n denotes.
func valueType(m *semantic.Model, n syntax.Node) types.Type {
	if inType(n) {
		return m.DeclaredType(n)
	}
	if part := contextPart(m, n, 0); part != nil && part != types.Any {
		return part
	}
	t := m.TypeOf(n)
	if s := m.SymbolOf(n); s != nil && t == types.Error {
		return symbolType(s)
	}
	// A property of a resource has no type of its own while its value lacks a discriminator.
	if base, name := accessed(n); t == types.Any && base != nil {
		if s, _ := m.ResourceOf(base); s != nil && s.Kind == semantic.KindResource {
			if declared := m.ResourceType(s.Decl.(*syntax.ResourceDecl)); declared != nil {
				return propertyType(readableObjects(declared), name)
			}
		}
	}
	return t
}

// accessed returns the parts of `base.name` or `base['name']`. The base is nil for other nodes.
func accessed(n syntax.Node) (base syntax.Node, name string) {
	switch n := n.(type) {
	case *syntax.Member:
		return n.X, n.Name.Name
	case *syntax.Index:
		if name, ok := syntax.StringValue(n.Index); ok {
			return n.X, name
		}
	}
	return nil, ""
}

func symbolType(s *semantic.Symbol) types.Type {
	switch {
	case s.CyclicType != nil:
		return s.CyclicType
	case s.Type == nil:
		return types.Any
	}
	return s.Type
}

// readableObjects returns the object types whose properties can be read from a value of type t.
func readableObjects(t types.Type) (objects []*types.ObjectType) {
	for _, member := range types.Members(t) {
		switch body := types.Body(member).(type) {
		case *types.ObjectType:
			objects = append(objects, body)
		case *types.DiscriminatedType:
			objects = append(objects, discriminatorOnly(body))
			objects = append(objects, commonProperties(types.Objects(body)))
		}
	}
	return objects
}

// commonProperties returns an object with the properties that all variants have.
func commonProperties(variants []*types.ObjectType) *types.ObjectType {
	common := &types.ObjectType{}
	if len(variants) > 0 {
		common.Properties = slices.DeleteFunc(slices.Clone(variants[0].Properties), func(p types.Property) bool {
			return slices.ContainsFunc(variants, func(variant *types.ObjectType) bool { return variant.Property(p.Name) == nil })
		})
	}
	return common
}
