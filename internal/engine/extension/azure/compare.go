package azure

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file compares the body of a request with a live resource, which also has read-only and default values, lacks
// write-only ones, and may spell names differently.

// field returns the name and the value of a field, whose name Azure may have capitalized differently.
func field(object map[string]any, name string) (string, any) {
	if v, ok := object[name]; ok {
		return name, v
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if strings.EqualFold(key, name) {
			return key, object[key]
		}
	}
	return name, nil
}

// counterpart returns the live item that corresponds to a declared one: that of the same name, or else of the same index.
func counterpart(declared any, i int, live []any) any {
	if name := nameOf(declared); name != "" && (i >= len(live) || nameOf(live[i]) != name) {
		if j := slices.IndexFunc(live, func(item any) bool { return nameOf(item) == name }); j >= 0 {
			return live[j]
		}
	}
	if i < len(live) {
		return live[i]
	}
	return nil
}

// shows reports whether a live value has everything that is declared for the field of a name.
func shows(name string, live, declared any) bool {
	switch declared := declared.(type) {
	case nil:
		return true
	case map[string]any:
		object, ok := live.(map[string]any)
		for key, v := range declared {
			if _, has := field(object, key); !shows(key, has, v) {
				return false
			}
		}
		return ok || name == "properties" || name == "tags" // Elsewhere, an empty object may mean something.
	case []any:
		items, _ := live.([]any)
		for i, v := range declared {
			if !shows(name, counterpart(v, i, items), v) {
				return false
			}
		}
		return len(items) == len(declared)
	}
	return sameScalar(name, live, declared)
}

func sameScalar(name string, live, declared any) bool {
	switch live.(type) {
	case nil:
		return declared == ""
	case map[string]any, []any:
		return false
	}
	a, b := fmt.Sprint(live), fmt.Sprint(declared)
	_, liveText := live.(string)
	_, declaredText := declared.(string)
	switch {
	case a == b:
		return true
	case strings.EqualFold(name, "location"), strings.EqualFold(name, "locationName"):
		return strings.EqualFold(strings.ReplaceAll(a, " ", ""), strings.ReplaceAll(b, " ", ""))
	case liveText && declaredText:
		return azureid.IsARMID(a) && strings.EqualFold(a, b)
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y && x < 1<<53 || strings.EqualFold(a, b)
}

// project returns the part of a live value that corresponds to a declared one. It sets hidden if a declared value has no counterpart.
func project(live, declared any, hidden *bool) any {
	switch declared := declared.(type) {
	case map[string]any:
		object, _ := live.(map[string]any)
		part := map[string]any{}
		for key, v := range declared {
			_, has := field(object, key)
			part[key] = project(has, v, hidden)
		}
		return []any{object != nil, part}
	case []any:
		items, _ := live.([]any)
		part := []any{len(items)}
		for i, v := range declared {
			part = append(part, project(counterpart(v, i, items), v, hidden))
		}
		return part
	}
	*hidden = *hidden || (live == nil || live == "") && declared != nil && declared != ""
	return live
}

// overlay returns a live value with the declared values written over it, in the live spelling where they are the same.
func overlay(name string, live, declared any) any {
	if shows(name, live, declared) {
		return live
	}
	switch declared := declared.(type) {
	case map[string]any:
		object, _ := live.(map[string]any)
		merged := map[string]any{}
		maps.Copy(merged, object)
		for key, v := range declared {
			key, has := field(object, key)
			if v = overlay(key, has, v); v != nil {
				merged[key] = v
			}
		}
		return merged
	case []any:
		items, _ := live.([]any)
		merged := make([]any, len(declared))
		for i, v := range declared {
			merged[i] = overlay(name, counterpart(v, i, items), v)
		}
		return merged
	}
	return declared
}

// withoutNulls returns a copy of a value without the fields that are null, which is how a template omits them.
func withoutNulls(v any) any {
	switch v := v.(type) {
	case map[string]any:
		object := make(map[string]any, len(v))
		for key, x := range v {
			if x != nil {
				object[key] = withoutNulls(x)
			}
		}
		return object
	case []any:
		items := make([]any, len(v))
		for i, x := range v {
			items[i] = withoutNulls(x)
		}
		return items
	}
	return v
}

// shapeOf returns the names of the fields in a value, without any of their values.
func shapeOf(v any) any {
	switch v := v.(type) {
	case map[string]any:
		shape := map[string]any{}
		for key, x := range v {
			shape[key] = shapeOf(x)
		}
		return shape
	case []any:
		var shape []any
		for _, x := range v {
			shape = append(shape, shapeOf(x))
		}
		return shape
	}
	return nil
}

// digest returns a keyed hash of JSON values.
func digest(key []byte, values ...any) string {
	h := hmac.New(sha256.New, key)
	_ = json.NewEncoder(h).Encode(values) // The values come from JSON.
	return hex.EncodeToString(h.Sum(nil)[:12])
}
