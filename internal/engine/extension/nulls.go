package extension

import (
	"maps"
	"slices"
	"strconv"

	"github.com/radial-project/radial/internal/core"
)

// NullPointers returns the JSON pointers of the nulls in the properties of a resource.
func NullPointers(properties map[string]any) (pointers []string) {
	var visit func(v any, pointer string)
	visit = func(v any, pointer string) {
		switch v := v.(type) {
		case nil:
			pointers = append(pointers, pointer)
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				visit(v[name], pointer+"/"+core.EscapePointer(name))
			}
		case []any:
			for i, item := range v {
				visit(item, pointer+"/"+strconv.Itoa(i))
			}
		}
	}

	visit(properties, "")
	return pointers
}

// RedactedPointers returns the JSON pointers of the values that are null in the properties as they are shown, but not in the whole ones.
func RedactedPointers(shown, whole map[string]any) []string {
	return slices.DeleteFunc(NullPointers(shown), func(pointer string) bool {
		value, _, _ := core.LookupPointer(whole, pointer)
		return value == nil
	})
}
