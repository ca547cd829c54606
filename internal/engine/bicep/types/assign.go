package types

import (
	"slices"
	"strings"
)

// Assignable reports whether a value of type source may be used where target is expected. It compares kinds and
// literals only. Bounds, items and properties are compared by the checker, which can point at the part that is wrong.
func Assignable(source, target Type) bool {
	if source == Any || source == Never || source == Error || target == Any || target == Error || source == target {
		return true
	}
	if union, ok := source.(*UnionType); ok {
		return !slices.ContainsFunc(union.Members, func(member Type) bool { return !Assignable(member, target) })
	}
	switch t := target.(type) {
	case *UnionType:
		return t.Has(source) || slices.ContainsFunc(t.Members, func(member Type) bool { return Assignable(source, member) })
	case *StringType:
		s, ok := source.(*StringType)
		return ok && (!t.Literal || fitsLiteral(s.Literal, s.Value == t.Value, s.Flags))
	case *IntType:
		s, ok := source.(*IntType)
		return ok && (!t.Literal || fitsLiteral(s.Literal, s.Value == t.Value, s.Flags))
	case *BoolType:
		s, ok := source.(*BoolType)
		return ok && (!t.Literal || fitsLiteral(s.Literal, s.Value == t.Value, s.Flags))
	case *ArrayType, *TupleType:
		return IsArray(source)
	case *ObjectType, *DiscriminatedType:
		return IsObject(Body(source))
	case *ScopeType:
		if t.Collections && IsArray(source) {
			source = Item(source)
		}
		return ScopeOf(source) != 0
	case *ResourceType:
		s, ok := source.(*ResourceType)
		return ok && strings.EqualFold(s.Name, t.Name)
	case *LambdaType:
		s, ok := source.(*LambdaType)
		return ok && lambdaAssignable(s, t)
	}
	return false
}

func fitsLiteral(literal, equal bool, flags Flags) bool {
	if literal {
		return equal
	}
	return flags&Loose != 0
}

func lambdaAssignable(source, target *LambdaType) bool {
	if len(source.Params) < len(target.Params)-target.Optional || len(source.Params)-source.Optional > len(target.Params) {
		return false
	}
	for i := range min(len(source.Params), len(target.Params)) {
		if !Assignable(source.Params[i], target.Params[i]) {
			return false
		}
	}
	return Assignable(source.Result, target.Result)
}
