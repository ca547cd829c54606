package document

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
)

// Marshal returns the same bytes as [json.Marshal] for a result of [Read], in less time.
func Marshal(v any) (json.RawMessage, error) {
	text, err := AppendJSON(make([]byte, 0, 1024), v)
	return bytes.Clone(text), err // The result is often retained, so it has no spare capacity.
}

// AppendJSON appends the [json.Marshal] encoding of v to b. Decoded objects, arrays, strings and booleans are encoded
// without reflection.
func AppendJSON(b []byte, v any) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return append(b, `null`...), nil
	case string:
		return AppendString(b, v), nil
	case bool:
		return strconv.AppendBool(b, v), nil
	case map[string]any:
		return AppendObject(b, v)
	case []any:
		return appendArray(b, v)
	}
	raw, err := json.Marshal(v)
	return append(b, raw...), err
}

// AppendObject appends a JSON object with sorted keys, or null for a nil map.
func AppendObject[T any](b []byte, object map[string]T) (_ []byte, err error) {
	if object == nil {
		return append(b, `null`...), nil
	}
	keys := make([]string, 0, 16)
	for key := range object {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	b = append(b, '{')
	for i, key := range keys {
		if i > 0 {
			b = append(b, ',')
		}
		if b, err = AppendJSON(append(AppendString(b, key), ':'), object[key]); err != nil {
			return nil, err
		}
	}
	return append(b, '}'), nil
}

func appendArray(b []byte, items []any) (_ []byte, err error) {
	b = AppendList(b, items, func(b []byte, item *any) []byte {
		if err == nil {
			b, err = AppendJSON(b, *item)
		}
		return b
	})
	return b, err
}

// AppendList appends a JSON array, or null for a nil slice.
func AppendList[T any](b []byte, list []T, appendItem func([]byte, *T) []byte) []byte {
	if list == nil {
		return append(b, `null`...)
	}
	b = append(b, '[')
	for i := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, &list[i])
	}
	return append(b, ']')
}

// needsEscape marks the bytes that [json.Marshal] may not copy unchanged into a string.
var needsEscape = func() (table [256]bool) {
	for c := range table {
		table[c] = c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&'
	}
	return table
}()

// AppendString appends a JSON string. It falls back to [json.Marshal] if s may need escaping.
func AppendString(b []byte, s string) []byte {
	for i := range len(s) {
		if needsEscape[s[i]] {
			raw, _ := json.Marshal(s) // A string always encodes.
			return append(b, raw...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}
