package builtins

import "github.com/radial-project/radial/internal/engine/bicep/types"

// addLambdaFunctions adds the functions that take a lambda. Its parameters get their types from the first argument.
func (t table) addLambdaFunctions() {
	anything, array := types.Any, types.Array
	key, value := lambda(types.String, anything), lambda(anything, anything)
	t.add("filter", 0, overArray(takes(array, withIndex(lambda(types.Bool, anything), types.Int))).derives(filterResult))
	t.add("groupBy", 0, overArray(takes(array, key).optional(value)).derives(func(args []types.Type) types.Type {
		return dictionary(types.ArrayOf(entryValue(args)))
	}))
	t.add("map", 0, overArray(takes(array, withIndex(value, types.Int))).derives(func(args []types.Type) types.Type {
		return types.ArrayOf(lambdaResult(args[1]))
	}))
	t.add("mapValues", 0, takes(types.Object, value).expects(valueMapper).derives(func(args []types.Type) types.Type {
		return dictionary(lambdaResult(args[1]))
	}))
	t.add("reduce", 0, takes(array, anything, withIndex(lambda(anything, anything, anything), types.Int)).
		expects(reducer).derives(func(args []types.Type) types.Type { return lambdaResult(args[2]) }))
	t.add("sort", 0, overArray(takes(array, lambda(types.Bool, anything, anything))).derives(sortResult))
	t.add("toObject", 0, overArray(takes(array, key).optional(value)).derives(func(args []types.Type) types.Type {
		return dictionary(entryValue(args))
	}))
}

func lambda(result types.Type, params ...types.Type) *types.LambdaType {
	return &types.LambdaType{Params: params, Result: result}
}

func withIndex(l *types.LambdaType, index types.Type) *types.LambdaType {
	return &types.LambdaType{Params: append(l.Params[:len(l.Params):len(l.Params)], index), Optional: 1, Result: l.Result}
}

// overArray gives the required parameters of an overload's lambdas the item type of the first argument.
func overArray(o Overload) Overload {
	return o.expects(func(before []types.Type) types.Type {
		expected := *o.Param(len(before)).(*types.LambdaType)
		expected.Params = append([]types.Type(nil), expected.Params...)
		for i := range len(expected.Params) - expected.Optional {
			expected.Params[i] = itemOrAny(before[0])
		}
		return &expected
	})
}

func valueMapper(before []types.Type) types.Type {
	_, values := entries(before[0])
	return lambda(types.Any, types.Union(values...))
}

// reducer returns the lambda of reduce, which must keep the kind of the initial value.
func reducer(before []types.Type) types.Type {
	if len(before) != 2 || !types.IsArray(before[0]) && before[0] != types.Any {
		return nil
	}
	accumulator, length := kindOf(before[1]), types.Bounds(before[0])
	first := accumulator
	if length.HasMax && length.Max <= 1 {
		first = before[1]
	}
	length.Min, length.HasMin = 0, true
	return withIndex(lambda(accumulator, first, itemOrAny(before[0])), &types.IntType{Range: length})
}

// kindOf returns string, int, bool, array or object if all values of t are of that kind, and otherwise any.
func kindOf(t types.Type) types.Type {
	if t != types.Any && t != types.Never {
		for _, kind := range []types.Type{types.String, types.Int, types.Bool, types.Array, types.Object} {
			if types.Assignable(types.NonNull(t), kind) {
				return kind
			}
		}
	}
	return types.Any
}

func lambdaResult(t types.Type) types.Type {
	if l, ok := t.(*types.LambdaType); ok {
		return l.Result
	}
	return types.Any
}

// entryValue returns the type that toObject and groupBy make of each item.
func entryValue(args []types.Type) types.Type {
	if len(args) == 3 {
		return lambdaResult(args[2])
	}
	return itemOrAny(args[0])
}

func filterResult(args []types.Type) types.Type {
	if !types.IsArray(args[0]) {
		return args[0]
	}
	return resized(args[0], withoutMin(types.Bounds(args[0])))
}

func sortResult(args []types.Type) types.Type {
	if !types.IsArray(args[0]) {
		return args[0]
	}
	return resized(args[0], types.Bounds(args[0]))
}

func dictionary(value types.Type) types.Type {
	return &types.ObjectType{Name: "object", Additional: value}
}
