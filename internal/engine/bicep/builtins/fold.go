package builtins

import (
	"errors"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/types"
	"github.com/radial-project/radial/internal/engine/template"
)

// Folding stops at these sizes, in bytes, and the result gets a wider type. A scalar counts as valueBytes.
const (
	maxFoldBytes      = 256 << 10
	maxTotalFoldBytes = 64 << 20
	valueBytes        = 64
)

// Folder computes the result types of functions and operators for one file. Where all operands are literals it
// evaluates them as a deployment would, so that the result is a literal too. The zero value is ready to use.
//
// Its methods may return an error beside a valid type. The error says why a deployment would fail on the operands.
type Folder struct {
	calculator template.Calculator
	// used counts the bytes folded so far, and limit is where the current call must stop.
	used, limit int
	// flags is types.Secure if an operand of the current call is secret.
	flags types.Flags
}

// Call returns the type of a call whose arguments fit the overload.
func (f *Folder) Call(function *Function, o *Overload, args []types.Type) (t types.Type, err error) {
	if function.Flags&folded != 0 {
		if t, err = f.fold(function.Name, args...); t != nil {
			return t, nil
		}
	}
	if o.derive != nil {
		return o.derive(args), err
	}
	return o.Result, err
}

// Interpolate returns the type of a string with values between its segments.
func (f *Folder) Interpolate(segments []string, values []types.Type) types.Type {
	length, known := exactly(0), true
	for _, segment := range segments {
		length = sum(length, types.Bounds(&types.StringType{Literal: true, Value: segment}))
	}
	for _, value := range values {
		length, known = sum(length, textLength(value)), known && types.IsLiteral(value)
	}
	if known {
		var format strings.Builder
		args := []types.Type{nil, types.StringLiteral(segments[0])}
		for i, value := range values {
			args = append(args, value, types.StringLiteral(segments[i+1]))
		}
		for i := range len(args) - 1 {
			format.WriteString("{" + strconv.Itoa(i) + "}")
		}
		args[0] = types.StringLiteral(format.String())
		if t, _ := f.fold("format", args...); t != nil {
			return t
		}
	}
	return stringLike(types.String, length)
}

// fold evaluates an ARM function. The type is nil unless all arguments are literals and the call succeeds.
func (f *Folder) fold(name string, args ...types.Type) (types.Type, error) {
	f.limit, f.flags = min(f.used+maxFoldBytes, maxTotalFoldBytes), 0
	var values []any
	for _, arg := range args {
		v, ok := f.value(arg)
		if !ok {
			return nil, nil
		}
		values = append(values, v)
	}
	result, err := f.calculator.Call(name, values...)
	if errors.Is(err, template.ErrNotEvaluated) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	f.limit = f.used + maxFoldBytes
	if t := f.literal(result); f.used <= f.limit {
		return t, nil
	}
	return nil, nil
}

// value returns the only value of a literal type.
func (f *Folder) value(t types.Type) (any, bool) {
	if f.used += valueBytes; f.used > f.limit {
		return nil, false
	}
	switch t := t.(type) {
	case *types.StringType:
		f.used += len(t.Value)
		f.flags |= t.Flags & types.Secure
		return t.Value, t.Literal && f.used <= f.limit
	case *types.IntType:
		return t.Value, t.Literal
	case *types.BoolType:
		return t.Value, t.Literal
	case *types.TupleType:
		items := []any{}
		for _, item := range t.Items {
			v, ok := f.value(item.Resolve())
			if !ok {
				return nil, false
			}
			items = append(items, v)
		}
		return items, true
	case *types.ObjectType:
		if t.Additional != nil {
			return nil, false
		}
		object := template.NewObject()
		for _, p := range t.Properties {
			v, ok := f.value(p.Type.Resolve())
			if !ok {
				return nil, false
			}
			object.Set(p.Name, v)
		}
		return object, true
	}
	return nil, t == types.Null
}

// literal returns the type whose only value is v.
func (f *Folder) literal(v any) types.Type {
	f.used += valueBytes
	switch v := v.(type) {
	case string:
		f.used += len(v)
		return &types.StringType{Literal: true, Value: v, Flags: f.flags}
	case []any:
		items := make([]types.Ref, len(v))
		for i, item := range v {
			items[i] = f.literal(item)
		}
		return &types.TupleType{Items: items}
	case *template.Object:
		return objectType(v, types.Required, f.literal)
	}
	return DataType(v, 0)
}

// DataType returns the type of a value that was read from JSON or YAML. Its strings get the given flags.
func DataType(v any, flags types.Flags) types.Type {
	switch v := v.(type) {
	case nil:
		return types.Null
	case string:
		return &types.StringType{Literal: true, Value: v, Flags: flags}
	case int64:
		return types.IntLiteral(v)
	case bool:
		return types.BoolLiteral(v)
	case []any:
		items := make([]types.Type, len(v))
		for i, item := range v {
			items[i] = DataType(item, flags)
		}
		return types.ArrayOf(types.Union(items...))
	case *template.Object:
		return objectType(v, types.Required|types.ReadableAtDeployTime, func(v any) types.Type { return DataType(v, flags) })
	}
	return types.Any
}

func objectType(object *template.Object, flags types.PropertyFlags, typeOf func(any) types.Type) types.Type {
	properties := make([]types.Property, object.Len())
	for i, name := range object.Keys() {
		v, _ := object.Get(name)
		properties[i] = types.Property{Name: name, Type: typeOf(v), Flags: flags}
	}
	return &types.ObjectType{Name: "object", Properties: properties}
}
