package builtins

import (
	"math"
	"strconv"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// This file has the arithmetic on the bounds of integers and lengths. A bound that overflows is dropped.

func atLeast(n int64) types.Range { return types.Range{Min: n, HasMin: true} }

func exactly(n int64) types.Range { return types.Between(n, n) }

func withoutMin(r types.Range) types.Range { return types.Range{Max: r.Max, HasMax: r.HasMax} }

func sum(a, b types.Range) (r types.Range) {
	if s := a.Min + b.Min; a.HasMin && b.HasMin && (s > a.Min) == (b.Min > 0) {
		r.Min, r.HasMin = s, true
	}
	if s := a.Max + b.Max; a.HasMax && b.HasMax && (s > a.Max) == (b.Max > 0) {
		r.Max, r.HasMax = s, true
	}
	return r
}

// product multiplies two lengths.
func product(a, b types.Range) types.Range {
	r := atLeast(0)
	if max(a.Min, b.Min) < math.MaxInt32 {
		r.Min = a.Min * b.Min
	}
	if a.HasMax && b.HasMax && max(a.Max, b.Max) < math.MaxInt32 {
		r.Max, r.HasMax = a.Max*b.Max, true
	}
	return r
}

func negated(a types.Range) (r types.Range) {
	if a.HasMax && a.Max != math.MinInt64 {
		r.Min, r.HasMin = -a.Max, true
	}
	if a.HasMin && a.Min != math.MinInt64 {
		r.Max, r.HasMax = -a.Min, true
	}
	return r
}

// smaller returns the range of the smaller of two numbers.
func smaller(a, b types.Range) types.Range {
	r := withoutMin(a)
	if b.HasMax && (!a.HasMax || b.Max < a.Max) {
		r = withoutMin(b)
	}
	if a.HasMin && b.HasMin {
		r.Min, r.HasMin = min(a.Min, b.Min), true
	}
	return r
}

// larger returns the range of the larger of two numbers.
func larger(a, b types.Range) types.Range { return negated(smaller(negated(a), negated(b))) }

// natural raises negative and missing bounds to zero.
func natural(r types.Range) types.Range { return larger(r, exactly(0)) }

// asLength is natural without a minimum of zero, which says nothing about a length.
func asLength(r types.Range) types.Range {
	r = natural(r)
	r.HasMin = r.Min > 0
	return r
}

// hull returns the range that covers those of all members of t.
func hull(t types.Type, bounds func(types.Type) types.Range) types.Range {
	union, ok := t.(*types.UnionType)
	if !ok {
		return bounds(t)
	}
	r := bounds(union.Members[0])
	for _, member := range union.Members[1:] {
		next := bounds(member)
		low, high := smaller(r, next), larger(r, next)
		r = types.Range{Min: low.Min, HasMin: low.HasMin, Max: high.Max, HasMax: high.HasMax}
	}
	return r
}

func valueRange(t types.Type) types.Range { return hull(t, types.Bounds) }

func integerIn(r types.Range) types.Type {
	switch {
	case !r.HasMin && !r.HasMax:
		return types.Int
	case r == exactly(r.Min):
		return types.IntLiteral(r.Min)
	}
	return &types.IntType{Range: r}
}

// textLength returns the length of a value once it is converted to a string.
func textLength(t types.Type) types.Range {
	switch t := t.(type) {
	case *types.UnionType:
		return hull(t, textLength)
	case *types.StringType:
		return natural(types.Bounds(t))
	case *types.IntType:
		r := larger(smaller(types.Bounds(t), exactly(math.MaxInt64)), exactly(-math.MaxInt64))
		low, high := int64(len(strconv.FormatInt(r.Min, 10))), int64(len(strconv.FormatInt(r.Max, 10)))
		if r.Min < 0 && r.Max >= 0 {
			return types.Between(1, max(low, high))
		}
		return types.Between(min(low, high), max(low, high))
	case *types.BoolType:
		if t.Literal {
			return exactly(int64(len(strconv.FormatBool(t.Value))))
		}
		return types.Between(4, 5)
	case *types.ArrayType, *types.TupleType, *types.ObjectType, *types.DiscriminatedType:
		return atLeast(2)
	}
	if t == types.Null || t == types.Never {
		return exactly(0)
	}
	return atLeast(0)
}
