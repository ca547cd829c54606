package contract

import (
	"strconv"

	"github.com/radial-project/radial/internal/core"
)

// placeholder stands where a value is not known yet: the contract wants an
// expression there, and says by a pointer that it is one.
const placeholder = "[unevaluated()]"

// place puts a placeholder at a path of JSON pointer segments, creates the objects on the
// way, and returns the changed value. Lists never grow: one of unknown length is itself unknown.
func place(at any, path []string) any {
	if len(path) == 0 {
		return placeholder
	}
	name := core.UnescapePointer(path[0])
	switch v := at.(type) {
	case nil:
		return place(map[string]any{}, path)
	case map[string]any:
		v[name] = place(v[name], path[1:])
	case []any:
		if n, err := strconv.Atoi(name); err == nil && n >= 0 && n < len(v) {
			v[n] = place(v[n], path[1:])
		}
	}
	return at
}

// withoutPlaceholders takes the echoed ones out again.
func withoutPlaceholders(v any) {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if e == placeholder {
				delete(v, k)
				continue
			}
			withoutPlaceholders(e)
		}
	case []any:
		for i, e := range v {
			if e == placeholder {
				v[i] = nil
				continue
			}
			withoutPlaceholders(e)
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
