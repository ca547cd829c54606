package recipespec

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Flat has the values of a spec that are not objects, by their JSON pointers. The items of a list that all have a name,
// such as containers, are addressed by it.
type Flat map[string]any

// Flatten returns the fields of a spec.
func Flatten(spec any) Flat {
	var whole any
	_ = json.Unmarshal(jsonvalue.MustEncode(spec), &whole) // It decodes what it has just encoded.

	fields := Flat{}
	fields.add("", whole)
	return fields
}

func (f Flat) add(pointer string, value any) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for name, member := range value {
			f.add(pointer+"/"+core.EscapePointer(name), member)
		}
	case []any:
		var names []string
		named := map[string]any{}
		for _, item := range value {
			object, _ := item.(map[string]any)
			if name, ok := object["name"].(string); ok {
				names = append(names, name)
				named[name] = item
			}
		}

		if len(named) < len(value) {
			f[pointer] = value
			return
		}
		f[pointer] = names
		f.add(pointer, named)
	default:
		f[pointer] = value
	}
}

// SameAt reports whether two specs have the same value at a pointer.
func (f Flat) SameAt(pointer string, other Flat) bool {
	return reflect.DeepEqual(f[pointer], other[pointer])
}

// Without returns a copy that lacks one field.
func (f Flat) Without(pointer string) Flat {
	rest := maps.Clone(f)
	delete(rest, pointer)
	return rest
}

// HasValues reports whether the spec of a Recipe describes a server that exists already.
func (f Flat) HasValues() bool {
	for pointer := range f {
		if strings.HasPrefix(pointer, "/values/") || strings.HasPrefix(pointer, "/valuesFrom/") {
			return true
		}
	}
	return false
}

// Differences returns the pointers at which two specs differ.
func (f Flat) Differences(other Flat) (pointers []string) {
	for pointer := range f {
		if !f.SameAt(pointer, other) {
			pointers = append(pointers, pointer)
		}
	}
	for pointer := range other {
		if _, compared := f[pointer]; !compared {
			pointers = append(pointers, pointer)
		}
	}
	return pointers
}
