package contract

import (
	"strconv"

	"github.com/radial-project/radial/internal/core"
)

// placeholder replaces a value that is not known yet. The contract requires an expression there, and a pointer
// to it in the metadata.
const placeholder = "[unevaluated()]"

// setPlaceholder sets a placeholder at a path of JSON pointer segments, creating missing objects, and returns
// the changed value. Lists never grow, because a list of unknown length is unknown as a whole.
func setPlaceholder(at any, path []string) any {
	if len(path) == 0 {
		return placeholder
	}
	name := core.UnescapePointer(path[0])
	switch v := at.(type) {
	case nil:
		return setPlaceholder(map[string]any{}, path)
	case map[string]any:
		v[name] = setPlaceholder(v[name], path[1:])
	case []any:
		if n, err := strconv.Atoi(name); err == nil && n >= 0 && n < len(v) {
			v[n] = setPlaceholder(v[n], path[1:])
		}
	}
	return at
}

// removePlaceholders removes the placeholders that an extension echoed.
func removePlaceholders(v any) {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if e == placeholder {
				delete(v, k)
				continue
			}
			removePlaceholders(e)
		}
	case []any:
		for i, e := range v {
			if e == placeholder {
				v[i] = nil
				continue
			}
			removePlaceholders(e)
		}
	}
}

func deepCopy(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = deepCopy(e)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = deepCopy(e)
		}
		return out
	}
	return v
}
