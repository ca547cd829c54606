package builtins

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// This file derives the result types of functions from arguments that are not all literals.

// MaxTupleItems bounds the tuples that concatenation makes. A longer result is typed as an array.
const MaxTupleItems = 1024

// stringLike returns a string type with the flags of source and the given length.
func stringLike(source types.Type, length types.Range) types.Type {
	return &types.StringType{Length: asLength(length), Flags: types.FlagsOf(source)}
}

// resized returns an array type with the items of source and the given length.
func resized(source types.Type, length types.Range) types.Type {
	return &types.ArrayType{Item: itemOrAny(source), Length: asLength(length), Flags: types.FlagsOf(source)}
}

func itemOrAny(t types.Type) types.Type { return cmp.Or(types.Item(t), types.Any) }

func changeCaseResult(args []types.Type) types.Type {
	return stringLike(args[0], types.Bounds(args[0]))
}

func trimResult(args []types.Type) types.Type {
	return stringLike(args[0], withoutMin(types.Bounds(args[0])))
}

func characterResult(args []types.Type) types.Type {
	return stringLike(args[0], smaller(types.Bounds(args[0]), exactly(1)))
}

func padLeftResult(args []types.Type) types.Type {
	if width, ok := types.IntValue(args[1]); ok {
		return stringLike(args[0], larger(textLength(args[0]), exactly(width)))
	}
	return stringLike(args[0], atLeast(textLength(args[0]).Min))
}

func joinResult(args []types.Type) types.Type {
	count := natural(types.Bounds(args[0]))
	length := product(natural(sum(count, exactly(-1))), textLength(args[1]))
	if tuple, ok := args[0].(*types.TupleType); ok {
		for _, item := range tuple.Items {
			length = sum(length, textLength(item.Resolve()))
		}
	} else {
		length = sum(length, product(count, textLength(itemOrAny(args[0]))))
	}
	return stringLike(types.String, length)
}

// substringBound returns the type of the start or the length of a substring.
func substringBound(before []types.Type) types.Type {
	r := natural(withoutMin(types.Bounds(before[0])))
	if len(before) == 2 && r.HasMax {
		if start := natural(types.Bounds(before[1])).Min; start <= r.Max {
			r.Max -= start
		}
	}
	return &types.IntType{Range: r}
}

func substringResult(args []types.Type) types.Type {
	if len(args) == 3 {
		return stringLike(args[0], types.Bounds(args[2]))
	}
	return stringLike(args[0], remainder(types.Bounds(args[0]), args[1]))
}

// remainder returns the length that is left when count items are removed.
func remainder(length types.Range, count types.Type) types.Range {
	return sum(length, negated(natural(types.Bounds(count))))
}

func skipStringResult(args []types.Type) types.Type {
	return stringLike(args[0], remainder(textLength(args[0]), args[1]))
}

func takeStringResult(args []types.Type) types.Type {
	return stringLike(args[0], smaller(textLength(args[0]), types.Bounds(args[1])))
}

func skipArrayResult(args []types.Type) types.Type {
	if _, rest, ok := splitTuple(args[0], args[1]); ok {
		return &types.TupleType{Items: rest}
	}
	return resized(args[0], remainder(types.Bounds(args[0]), args[1]))
}

func takeArrayResult(args []types.Type) types.Type {
	if head, _, ok := splitTuple(args[0], args[1]); ok {
		return &types.TupleType{Items: head}
	}
	return resized(args[0], smaller(types.Bounds(args[0]), types.Bounds(args[1])))
}

func splitTuple(t, position types.Type) (head, rest []types.Ref, ok bool) {
	tuple, isTuple := t.(*types.TupleType)
	n, known := types.IntValue(position)
	if !isTuple || !known {
		return nil, nil, false
	}
	n = max(0, min(n, int64(len(tuple.Items))))
	return tuple.Items[:n], tuple.Items[n:], true
}

// endResult derives the type of the first or last item of an array.
func endResult(last bool) func([]types.Type) types.Type {
	return func(args []types.Type) types.Type {
		if tuple, ok := args[0].(*types.TupleType); ok && len(tuple.Items) > 0 {
			if last {
				return tuple.Items[len(tuple.Items)-1].Resolve()
			}
			return tuple.Items[0].Resolve()
		}
		if types.Bounds(args[0]).Min > 0 {
			return itemOrAny(args[0])
		}
		return types.Nullable(itemOrAny(args[0]))
	}
}

// joinTuples returns the concatenation of parts if they are all tuples, and otherwise nil.
func joinTuples[T types.Ref](parts []T) types.Type {
	var items []types.Ref
	for _, part := range parts {
		tuple, ok := part.Resolve().(*types.TupleType)
		if !ok || len(items)+len(tuple.Items) > MaxTupleItems {
			return nil
		}
		items = append(items, tuple.Items...)
	}
	return &types.TupleType{Items: items}
}

func concatResult(args []types.Type) types.Type {
	if tuple := joinTuples(args); tuple != nil {
		return tuple
	}
	length, items := exactly(0), make([]types.Type, len(args))
	for i, arg := range args {
		if items[i] = types.Item(arg); items[i] == nil {
			return types.Array
		}
		length = sum(length, natural(types.Bounds(arg)))
	}
	return &types.ArrayType{Item: Either(items...), Length: asLength(length)}
}

// flattenResult returns types.Error if an item is not an array.
func flattenResult(args []types.Type) types.Type {
	if outer, ok := args[0].(*types.TupleType); ok {
		if tuple := joinTuples(outer.Items); tuple != nil {
			return tuple
		}
	}
	var items []types.Type
	for _, outer := range types.Members(args[0]) {
		for _, inner := range types.Members(itemOrAny(outer)) {
			if inner != types.Any && !types.IsArray(inner) {
				return types.Error
			}
			items = append(items, itemOrAny(inner))
		}
	}
	return types.ArrayOf(Either(items...))
}

func lengthResult(args []types.Type) types.Type {
	switch t := args[0].(type) {
	case *types.StringType, *types.ArrayType, *types.TupleType:
		return integerIn(natural(types.Bounds(t)))
	case *types.ObjectType:
		r := atLeast(0)
		for _, p := range t.Properties {
			if p.Flags&types.Required != 0 && !types.IsNullable(p.Type.Resolve()) {
				r.Min++
			}
		}
		if t.Additional == nil {
			r.Max, r.HasMax = int64(len(t.Properties)), true
		}
		return integerIn(r)
	}
	return types.Int
}

func minResult(args []types.Type) types.Type { return extreme(args, smaller) }
func maxResult(args []types.Type) types.Type { return extreme(args, larger) }

func extreme(args []types.Type, pick func(a, b types.Range) types.Range) types.Type {
	r := types.Bounds(args[0])
	for _, arg := range args[1:] {
		r = pick(r, types.Bounds(arg))
	}
	return integerIn(r)
}

// overItems adapts minResult or maxResult to the overload that takes an array.
func overItems(derive func([]types.Type) types.Type) func([]types.Type) types.Type {
	return func(args []types.Type) types.Type {
		item := itemOrAny(args[0])
		if _, ok := args[0].(*types.TupleType); ok && item != types.Never {
			return derive(types.Members(item))
		}
		return derive([]types.Type{item})
	}
}

func rangeResult(args []types.Type) types.Type {
	count := valueRange(args[1])
	offset := natural(withoutMin(sum(count, exactly(-1))))
	return &types.ArrayType{Item: integerIn(sum(valueRange(args[0]), offset)), Length: asLength(count)}
}

// entries returns the types of the keys and values that can be read from an object.
func entries(t types.Type) (keys, values []types.Type) {
	object, ok := t.(*types.ObjectType)
	if !ok {
		return entries(types.Object)
	}
	for _, p := range object.Properties {
		if p.Flags&types.WriteOnly == 0 {
			keys, values = append(keys, types.StringLiteral(p.Name)), append(values, p.Type.Resolve())
		}
	}
	if object.Additional != nil {
		keys, values = append(keys, types.String), append(values, object.Additional.Resolve())
	}
	return keys, values
}

func itemsResult(args []types.Type) types.Type {
	keys, values := entries(args[0])
	return types.ArrayOf(record("object", "", field("key", Either(keys...)), field("value", cmp.Or(types.Collapse(values...), types.Any))))
}

func objectKeysResult(args []types.Type) types.Type {
	keys, _ := entries(args[0])
	return types.ArrayOf(Either(keys...))
}

// maxUnionMembers bounds inferred unions, which a chain of variables could otherwise grow at every step.
const maxUnionMembers = 256

// Either returns the union of the given types, or a wider type if the union is very large and larger than each of them.
func Either(members ...types.Type) types.Type {
	if large := largeUnionOfAll(members); large != nil {
		return large
	}
	t := types.Union(members...)
	if len(types.Members(t)) <= maxUnionMembers {
		return t
	}
	if kind := kindOf(t); kind != types.String && kind != types.Int && !types.IsNullable(t) {
		return kind
	}
	return types.Any // A string or an int would not fit a declared union of the same values.
}

// largeUnionOfAll returns the largest of the types if it is a very large union that includes the others, and otherwise nil.
func largeUnionOfAll(all []types.Type) types.Type {
	var largest *types.UnionType
	size := maxUnionMembers
	for _, t := range all {
		if union, ok := t.(*types.UnionType); ok && len(union.Members) > size {
			largest, size = union, len(union.Members)
		}
	}
	if largest == nil {
		return nil
	}
	for _, t := range all {
		if t != largest && slices.ContainsFunc(types.Members(t), func(member types.Type) bool { return !largest.Has(member) }) {
			return nil
		}
	}
	return largest
}
