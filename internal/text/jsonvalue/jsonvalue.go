// Package jsonvalue copies, patches and converts decoded JSON, such as the properties of a resource.
package jsonvalue

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/text/document"
)

// Decode decodes a JSON object without losing numeric precision. Empty input and null yield an empty object.
func Decode(raw json.RawMessage) (map[string]any, error) {
	if len(raw) == 0 {
		return map[string]any{}, nil
	}
	var object map[string]any
	if err := document.Unmarshal(raw, &object); err != nil {
		return nil, err
	}
	if object == nil {
		object = map[string]any{}
	}
	return object, nil
}

// Encode returns a value as JSON, with the keys of objects in order.
func Encode(v any) (json.RawMessage, error) { return json.Marshal(v) }

// Normalize converts the numbers in decoded JSON to the types that templates use: int64 for integers and
// float64 otherwise.
func Normalize(v any) any {
	return mapScalars(v, func(scalar any) any {
		number, ok := scalar.(json.Number)
		if !ok {
			return scalar
		}
		if n, err := number.Int64(); err == nil {
			return n
		}
		if !strings.ContainsAny(number.String(), ".eE") {
			return number // A float64 would lose digits.
		}
		f, _ := number.Float64()
		return f
	})
}

// Clone returns a deep copy of a JSON value.
func Clone[T any](v T) T {
	if out, ok := mapScalars(v, func(scalar any) any { return scalar }).(T); ok {
		return out
	}
	return v
}

// mapScalars returns a deep copy of a JSON value with convert applied to every scalar.
func mapScalars(v any, convert func(any) any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = mapScalars(e, convert)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = mapScalars(e, convert)
		}
		return out
	}
	return convert(v)
}

// MergePatch applies an RFC 7396 patch to target, which it may change.
func MergePatch(target, patch any) any {
	change, ok := patch.(map[string]any)
	if !ok {
		return patch
	}
	object, ok := target.(map[string]any)
	if !ok {
		object = map[string]any{}
	}
	for name, v := range change {
		if v == nil {
			delete(object, name)
			continue
		}
		object[name] = MergePatch(object[name], v)
	}
	return object
}

// MergeDeeply returns the fields of two objects, as Helm merges two values files. Objects of one name are merged in turn, and any
// other value of over replaces that of under, even if it is null. The arguments are not changed, and share their values with the result.
func MergeDeeply(under, over map[string]any) map[string]any {
	merged := make(map[string]any, len(under)+len(over))
	maps.Copy(merged, under)
	for name, v := range over {
		lower, wasObject := merged[name].(map[string]any)
		if upper, isObject := v.(map[string]any); wasObject && isObject {
			v = MergeDeeply(lower, upper)
		}
		merged[name] = v
	}
	return merged
}

// OrEmpty returns an object, or an empty one for nil.
func OrEmpty(object map[string]any) map[string]any {
	if object == nil {
		return map[string]any{}
	}
	return object
}
