package document

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// Marshal returns the same bytes as [json.Marshal] for a result of [Read], in less time.
func Marshal(v any) (json.RawMessage, error) {
	text, err := appendJSON(make([]byte, 0, 1024), v)
	return bytes.Clone(text), err // The result is often retained, so it has no spare capacity.
}

func appendJSON(out []byte, v any) (_ []byte, err error) {
	switch v := v.(type) {
	case map[string]any:
		var few [16]string
		keys := slices.AppendSeq(few[:0], maps.Keys(v))
		slices.Sort(keys)
		out = append(out, '{')
		for i, key := range keys {
			if i > 0 {
				out = append(out, ',')
			}
			if out, err = appendJSON(append(appendString(out, key), ':'), v[key]); err != nil {
				return nil, err
			}
		}
		return append(out, '}'), nil
	case []any:
		out = append(out, '[')
		for i, item := range v {
			if i > 0 {
				out = append(out, ',')
			}
			if out, err = appendJSON(out, item); err != nil {
				return nil, err
			}
		}
		return append(out, ']'), nil
	case string:
		return appendString(out, v), nil
	case bool:
		return strconv.AppendBool(out, v), nil
	}
	text, err := json.Marshal(v)
	return append(out, text...), err
}

func appendString(out []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			text, _ := json.Marshal(s) // Every string can be encoded.
			return append(out, text...)
		}
	}
	return append(append(append(out, '"'), s...), '"')
}
