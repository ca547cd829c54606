package kubernetes

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v7/value"

	"github.com/radial-project/radial/internal/core"
)

// The functions in this file read and change decoded objects by the paths of managed fields, which name a list's item by its keys.

// pathsOf returns the members of a set.
func pathsOf(set *fieldpath.Set) (paths []fieldpath.Path) {
	set.Iterate(func(path fieldpath.Path) { paths = append(paths, path.Copy()) })
	return paths
}

// touches reports whether a set has a path, or a part of what that names.
func touches(set *fieldpath.Set, path fieldpath.Path) bool {
	if set.Has(path) {
		return true
	}
	for _, e := range path {
		set = set.WithPrefix(e)
	}
	return !set.Empty()
}

// isWithin reports whether a path names another one or a part of it.
func isWithin(path, outer fieldpath.Path) bool {
	return len(path) >= len(outer) && path[:len(outer)].Equals(outer)
}

// child returns the part of a value that a path element names, or nil, and its segment in a JSON pointer.
func child(v any, e fieldpath.PathElement) (part any, segment string) {
	if e.FieldName != nil {
		fields, _ := v.(map[string]any)
		return fields[*e.FieldName], core.EscapePointer(*e.FieldName)
	}
	items, _ := v.([]any)
	if i := slices.IndexFunc(items, func(item any) bool { return selects(e, item) }); i >= 0 {
		return items[i], strconv.Itoa(i)
	}
	return nil, ""
}

// locate returns the part of a value at a path, or nil, and its JSON pointer.
func locate(v any, path fieldpath.Path) (part any, pointer string) {
	for _, e := range path {
		var segment string
		v, segment = child(v, e)
		pointer += "/" + segment
	}
	return v, pointer
}

// firstAbsent returns the shortest beginning of a path that a value lacks, or nil if the value has the whole path.
func firstAbsent(v any, path fieldpath.Path) fieldpath.Path {
	for i, e := range path {
		if v, _ = child(v, e); v == nil {
			return path[:i+1]
		}
	}
	return nil
}

// without removes a field from a value, and returns the value.
func without(v any, path fieldpath.Path) any {
	part, segment := child(v, path[0])
	if part == nil {
		return v
	}
	if fields, ok := v.(map[string]any); ok {
		if delete(fields, *path[0].FieldName); len(path) > 1 {
			fields[*path[0].FieldName] = without(part, path[1:])
		}
		return fields
	}
	items := v.([]any)
	i, _ := strconv.Atoi(segment)
	if len(path) == 1 {
		return slices.Delete(items, i, i+1)
	}
	items[i] = without(part, path[1:])
	return items
}

// with copies a field from a source into a value, with the parents that the value lacks, and returns the value.
func with(v, source any, path fieldpath.Path) any {
	from, _ := child(source, path[0])
	if from == nil {
		return v
	}
	part, _ := child(v, path[0])
	if part == nil || len(path) == 1 {
		return withChild(v, path[0], runtime.DeepCopyJSONValue(from))
	}
	return withChild(v, path[0], with(part, from, path[1:]))
}

// withChild sets the part of a map or a list that a path element names, and returns the map or the list.
func withChild(v any, e fieldpath.PathElement, part any) any {
	switch v := v.(type) {
	case map[string]any:
		if e.FieldName != nil {
			v[*e.FieldName] = part
		}
	case []any:
		i := slices.IndexFunc(v, func(item any) bool { return selects(e, item) })
		if i < 0 {
			return append(v, part)
		}
		v[i] = part
	}
	return v
}

// elementsOf returns the first elements of the paths in a set.
func elementsOf(set *fieldpath.Set) (all []fieldpath.PathElement) {
	set.Members.Iterate(func(e fieldpath.PathElement) { all = append(all, e) })
	set.Children.Iterate(func(e fieldpath.PathElement) {
		if !set.Members.Has(e) {
			all = append(all, e)
		}
	})
	return all
}

// partsOf returns the elements that name the parts of a map or a list. known are the managed fields in it, which show the keys of
// a list. It reports false for a value that is one field.
func partsOf(v any, known *fieldpath.Set) (parts []fieldpath.PathElement, ok bool) {
	like := elementsOf(known)
	switch v := v.(type) {
	case map[string]any:
		for name := range v {
			parts = append(parts, fieldpath.FieldNameElement(name))
		}
		slices.SortFunc(parts, fieldpath.PathElement.Compare)
		return parts, len(like) > 0 || len(v) == 0
	case []any:
		if len(like) == 0 {
			return nil, false
		}
		for _, item := range v {
			parts = append(parts, elementLike(like[0], item))
		}
		return parts, true
	}
	return nil, false
}

// elementLike returns the element that names an item of a list, in the way in which another element names its item.
func elementLike(other fieldpath.PathElement, item any) fieldpath.PathElement {
	if other.Key == nil {
		return fieldpath.ValueElement(value.NewValueInterface(item))
	}
	var keys []value.Field
	for _, key := range *other.Key {
		keys = append(keys, value.Field{Name: key.Name, Value: value.NewValueInterface(keyOf(item, key.Name))})
	}
	return fieldpath.KeyElement(keys...)
}

// selects reports whether a path element names an item of a list, by its keys or by its value.
func selects(e fieldpath.PathElement, item any) bool {
	if e.Key == nil {
		return e.Value != nil && equal(*e.Value, item)
	}
	_, ok := item.(map[string]any)
	return ok && !slices.ContainsFunc(*e.Key, func(key value.Field) bool { return !equal(key.Value, keyOf(item, key.Name)) })
}

// keyOf returns the value of one key of a list's item.
func keyOf(item any, name string) any {
	object, _ := item.(map[string]any)
	v, given := object[name]
	if !given && name == "protocol" { // Most templates leave this key of a port to its default.
		return string(corev1.ProtocolTCP)
	}
	return v
}

func equal(a value.Value, b any) bool { return value.Equals(a, value.NewValueInterface(b)) }

func sameValue(a, b any) bool { return equal(value.NewValueInterface(a), b) }

// overlay merges a desired value into a live one as an apply would, apart from defaults and removals. known are the managed fields in
// the live value. It returns the result, and adds the paths of the fields that it has set to changed.
func overlay(at fieldpath.Path, known *fieldpath.Set, desired, live any, changed *[]fieldpath.Path) any {
	parts, granular := partsOf(desired, known)
	isObjectOrMetadata := len(at) == 0 || len(at) == 1 && at.String() == ".metadata"
	if live == nil || !granular && !isObjectOrMetadata {
		if !sameValue(desired, live) {
			*changed = append(*changed, at)
		}
		return runtime.DeepCopyJSONValue(desired)
	}
	for _, e := range parts {
		if want, _ := child(desired, e); want != nil {
			got, _ := child(live, e)
			live = withChild(live, e, overlay(append(slices.Clip(at), e), known.WithPrefix(e), want, got, changed))
		}
	}
	return live
}
