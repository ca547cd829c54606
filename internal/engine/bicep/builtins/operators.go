package builtins

import (
	"cmp"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// operatorFunctions names the ARM function of each operator that has one.
var operatorFunctions = [...]string{
	syntax.Plus: "add", syntax.Minus: "sub", syntax.Star: "mul", syntax.Slash: "div", syntax.Percent: "mod",
	syntax.Less: "less", syntax.LessEqual: "lessOrEquals", syntax.Greater: "greater", syntax.GreaterEqual: "greaterOrEquals",
	syntax.Equal: "equals", syntax.Not: "not", syntax.And: "and", syntax.Or: "or", syntax.Coalesce: "coalesce",
}

// Unary returns the type of a unary operation, or nil if the operator does not take the operand.
func Unary(op syntax.TokenKind, x types.Type) types.Type {
	switch {
	case op == syntax.Not && types.Assignable(x, types.Bool):
		return not(x)
	case op == syntax.Minus && types.Assignable(x, types.Int):
		return arithmetic(op, types.IntLiteral(0), x)
	}
	return nil
}

func not(x types.Type) types.Type {
	if value, ok := types.BoolValue(x); ok {
		return types.BoolLiteral(!value)
	}
	if _, ok := x.(*types.BoolType); ok {
		return x
	}
	return types.Bool
}

// Binary returns the type of a binary operation. It is nil if the operator does not take the operands, and types.Error
// for the remainder of a division by zero.
func (f *Folder) Binary(op syntax.TokenKind, x, y types.Type) (types.Type, error) {
	both := func(t types.Type) bool { return types.Assignable(x, t) && types.Assignable(y, t) }
	switch op {
	case syntax.Coalesce:
		return coalesce(x, y), nil
	case syntax.Equal, syntax.NotEqual:
		t, err := f.fold("equals", x, y)
		if op == syntax.NotEqual {
			t = not(t)
		}
		return cmp.Or(t, types.Bool), err
	case syntax.EqualFold, syntax.NotEqualFold:
		a, knownA := types.StringValue(x)
		if b, knownB := types.StringValue(y); knownA && knownB {
			return types.BoolLiteral(strings.EqualFold(a, b) == (op == syntax.EqualFold)), nil
		}
		if both(types.String) {
			return types.Bool, nil
		}
	case syntax.And, syntax.Or:
		if both(types.Bool) {
			return logical(op == syntax.Or, x, y), nil
		}
	case syntax.Less, syntax.LessEqual, syntax.Greater, syntax.GreaterEqual:
		if both(types.Int) {
			return compare(op, valueRange(x), valueRange(y)), nil
		}
		if both(types.String) {
			t, err := f.fold(operatorFunctions[op], x, y)
			return cmp.Or(t, types.Bool), err
		}
	default:
		if both(types.Int) {
			t, err := f.fold(operatorFunctions[op], x, y)
			if t == nil {
				t = arithmetic(op, x, y)
			}
			return t, err
		}
	}
	return nil, nil
}

func coalesce(x, y types.Type) types.Type {
	switch {
	case x == types.Null:
		return y
	case types.IsNullable(x):
		return Either(types.NonNull(x), y)
	}
	return x
}

// logical returns the type of || or &&. decisive is the value of an operand that determines the result alone: true for ||, false for &&.
func logical(decisive bool, x, y types.Type) types.Type {
	a, knownA := types.BoolValue(x)
	b, knownB := types.BoolValue(y)
	switch {
	case knownA && a == decisive, knownB && b == decisive:
		return types.BoolLiteral(decisive)
	case knownA && knownB:
		return types.BoolLiteral(!decisive)
	}
	return types.Bool
}

func compare(op syntax.TokenKind, a, b types.Range) types.Type {
	switch {
	case op == syntax.Greater:
		return compare(syntax.Less, b, a)
	case op == syntax.GreaterEqual:
		return not(compare(syntax.Less, a, b))
	case op == syntax.LessEqual:
		return not(compare(syntax.Less, b, a))
	case a.HasMax && b.HasMin && a.Max < b.Min:
		return types.True
	case a.HasMin && b.HasMax && a.Min >= b.Max:
		return types.False
	}
	return types.Bool
}

// arithmetic applies an operator to each pair of members of two integer types.
func arithmetic(op syntax.TokenKind, x, y types.Type) types.Type {
	left, right := types.Members(x), types.Members(y)
	if op == syntax.Star || op == syntax.Slash || len(left)*len(right) > maxUnionMembers {
		return types.Int
	}
	var results []types.Type
	for _, l := range left {
		for _, r := range right {
			switch a, b := types.Bounds(l), types.Bounds(r); op {
			case syntax.Plus:
				results = append(results, integerIn(sum(a, b)))
			case syntax.Minus:
				results = append(results, integerIn(sum(a, negated(b))))
			default:
				results = append(results, modulo(a, b))
			}
		}
	}
	union := types.Union(results...)
	return cmp.Or(types.Collapse(union), union)
}

func modulo(a, b types.Range) types.Type {
	magnitude := larger(b, negated(b))
	switch {
	case b == exactly(0):
		return types.Error
	case a == exactly(a.Min) && b == exactly(b.Min):
		return types.IntLiteral(a.Min % b.Min)
	case !magnitude.HasMax:
		return types.Int
	}
	r := types.Between(1-magnitude.Max, magnitude.Max-1)
	if a.HasMin && a.Min >= 0 {
		r.Min = 0
	}
	if a.HasMax && a.Max <= 0 {
		r.Max = 0
	}
	return integerIn(r)
}
