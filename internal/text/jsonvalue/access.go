package jsonvalue

import (
	"encoding/json"
	"strings"
)

// Lookup returns the value of a key, ignoring case.
func Lookup(m map[string]any, name string) any {
	if v, ok := m[name]; ok {
		return v
	}
	for k, v := range m {
		if strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}

// Object returns a value as an object, or nil if it is none.
func Object(v any) map[string]any {
	object, _ := v.(map[string]any)
	return object
}

// At returns an element of a list, or nil if there is none at the index.
func At(list []any, i int) any {
	if i < 0 || i >= len(list) {
		return nil
	}
	return list[i]
}

// IsCollection reports whether a value is an object or a list.
func IsCollection(v any) bool {
	switch v.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// MustEncode encodes a value that consists of strings and valid JSON. It panics on error.
func MustEncode(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}
