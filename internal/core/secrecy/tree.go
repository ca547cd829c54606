// Package secrecy says which parts of a JSON value, such as the parameter of a recipe, are secrets. A value is classified once, when it is
// written, and its [Tree] is stored with it.
package secrecy

import (
	"maps"
	"reflect"
	"strconv"
)

// Level says how a value is treated.
type Level int

const (
	// Public values are shown.
	Public Level = iota
	// Hidden values may be secrets. They are not shown, and are redacted from messages.
	Hidden
	// Secret values are also searched for in the results of the recipe that takes them.
	Secret
)

// Tree has the levels of a value and of its parts. A part has at least the level of the whole.
type Tree struct {
	Level Level `json:"level,omitempty"`
	// Parts has the parts that are not public, by their names or, in a list, by their indexes.
	Parts map[string]Tree `json:"parts,omitempty"`
}

// IsPublic reports whether all of a value is public.
func (t Tree) IsPublic() bool { return t.Level == Public && len(t.Parts) == 0 }

// With returns a tree in which each part has the higher of its two levels.
func (t Tree) With(other Tree) Tree {
	both := Tree{Level: max(t.Level, other.Level), Parts: maps.Clone(t.Parts)}
	for name, part := range other.Parts {
		both = both.withPart(name, both.Parts[name].With(part))
	}
	return both
}

// part returns the tree of a part, with the level that it inherits.
func (t Tree) part(name string) Tree {
	part := t.Parts[name]
	part.Level = max(part.Level, t.Level)
	return part
}

// withPart may change the parts of t.
func (t Tree) withPart(name string, part Tree) Tree {
	if part.IsPublic() {
		return t
	}
	if t.Parts == nil {
		t.Parts = map[string]Tree{}
	}
	t.Parts[name] = part
	return t
}

// OfFields returns the tree of an object from those of its fields.
func OfFields(object map[string]any, classify func(name string, v any) Tree) (t Tree) {
	for name, v := range object {
		t = t.withPart(name, classify(name, v))
	}
	return t
}

// OfItems returns the tree of a list from those of its items.
func OfItems(list []any, classify func(index string, v any) Tree) (t Tree) {
	for i, v := range list {
		index := strconv.Itoa(i)
		t = t.withPart(index, classify(index, v))
	}
	return t
}

// Visit calls visit for each part of a named value that has a level of its own. The items of a list have the name of that list.
func (t Tree) Visit(name string, v any, visit func(level Level, name string, v any)) {
	if t.Level != Public {
		visit(t.Level, name, v)
	}
	for key, part := range t.Parts {
		switch v := v.(type) {
		case map[string]any:
			part.Visit(key, v[key], visit)
		case []any:
			if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(v) {
				part.Visit(name, v[i], visit)
			}
		}
	}
}

// fields returns v if it is an object whose fields are shown or hidden one by one. A list is replaced as a whole by every write, and
// its items have no names by which a later write could retain one. So it is hidden as a whole.
func (t Tree) fields(v any) (object map[string]any, ok bool) {
	object, ok = v.(map[string]any)
	return object, ok && t.Level == Public
}

// ShowsAnything reports whether a value has a public part.
func (t Tree) ShowsAnything(v any) bool {
	object, ok := t.fields(v)
	for name, field := range object {
		if ok && t.Parts[name].ShowsAnything(field) {
			return true
		}
	}
	return t.IsPublic()
}

// Replace returns a value with the result of f in place of each part that is not shown. It does not change v.
func (t Tree) Replace(v any, f func(part any) any) any {
	object, ok := t.fields(v)
	switch {
	case t.IsPublic():
		return v
	case !ok:
		return f(v)
	}
	shown := make(map[string]any, len(object))
	for name, field := range object {
		shown[name] = t.Parts[name].Replace(field, f)
	}
	return shown
}

// Placeholder stands for a hidden field in an object that is shown in part. It is not null, which is a value with a meaning of its own.
const Placeholder = "[secret]"

// Show returns a value as its readers get it: with a [Placeholder] for each hidden field, or nil if nothing of it is public.
func (t Tree) Show(v any) any {
	if !t.ShowsAnything(v) {
		return nil
	}
	return t.Replace(v, func(any) any { return Placeholder })
}

// HasPlaceholder reports whether a field of an object, at any depth, is a [Placeholder].
func HasPlaceholder(v any) bool {
	object, _ := v.(map[string]any)
	for _, field := range object {
		if field == Placeholder || HasPlaceholder(field) {
			return true
		}
	}
	return false
}

// Restore replaces each [Placeholder] in given with the field of stored that t hides. It returns the levels that those fields must
// retain, because whoever sends a placeholder may not know its value.
func (t Tree) Restore(given, stored any) (retained Tree) {
	fields, _ := given.(map[string]any)
	before, _ := stored.(map[string]any)
	retained = OfFields(fields, func(name string, v any) Tree {
		part := t.part(name)
		if old, exists := before[name]; v == Placeholder && exists {
			fields[name] = old
			return part
		}
		return part.Restore(v, before[name])
	})
	if !retained.IsPublic() { // The names of the fields were hidden too.
		retained.Level = t.Level
	}
	return retained
}

// Conceal is the inverse of [Tree.Restore]: it replaces each hidden field of changed that is the same in stored with a [Placeholder].
func (t Tree) Conceal(changed, stored any) {
	fields, _ := changed.(map[string]any)
	before, _ := stored.(map[string]any)
	for name, v := range fields {
		switch part := t.part(name); {
		case part.IsPublic() || v == nil:
		case reflect.DeepEqual(v, before[name]):
			fields[name] = Placeholder
		default:
			part.Conceal(v, before[name])
		}
	}
}
