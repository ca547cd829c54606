package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"
)

// field is a struct field under its JSON name.
type field struct {
	name  []byte
	shape reflect.Type
}

var fieldCache sync.Map // reflect.Type to []field

func indirect(t reflect.Type) reflect.Type {
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

func kindOf(t reflect.Type) reflect.Kind {
	if t == nil {
		return reflect.Invalid
	}
	return indirect(t).Kind()
}

// elementOf returns the shape of the elements of a map or a slice, and nil for
// any other shape.
func elementOf(t reflect.Type) reflect.Type {
	if k := kindOf(t); k == reflect.Map || k == reflect.Slice {
		return indirect(t).Elem()
	}
	return nil
}

// fieldsOf returns the JSON fields of a struct. It returns nil for other shapes
// and for structs that unmarshal themselves.
func fieldsOf(t reflect.Type) []field {
	if kindOf(t) != reflect.Struct {
		return nil
	}
	t = indirect(t)
	if cached, ok := fieldCache.Load(t); ok {
		return cached.([]field)
	}
	if reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	fields, promoted := []field{}, []field{}
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			promoted = append(promoted, fieldsOf(f.Type)...)
		case f.IsExported() && name != "-":
			fields = append(fields, field{[]byte(cmp.Or(name, f.Name)), f.Type})
		}
	}
	fields = append(fields, promoted...)
	fieldCache.Store(t, fields)
	return fields
}

// keySet checks the keys of one object. It does not allocate for small objects.
type keySet struct {
	fields      []field
	element     reflect.Type
	knownFields bool

	count int
	first [12][]byte
	rest  map[string]bool
}

func newKeySet(shape reflect.Type, knownFields bool) keySet {
	fields := fieldsOf(shape)
	return keySet{fields: fields, element: elementOf(shape), knownFields: knownFields && fields != nil}
}

// add records a key. It returns the shape of the key's value, or the reason why
// the key is refused.
func (k *keySet) add(key []byte) (shape reflect.Type, reason string) {
	shape = k.element
	for _, f := range k.fields {
		if bytes.EqualFold(f.name, key) { // encoding/json matches fields in the same way.
			key, shape = f.name, f.shape
			break
		}
	}
	if k.knownFields && shape == nil {
		return nil, fmt.Sprintf("unknown field %.80q", key)
	}
	for _, earlier := range k.first[:k.count] {
		if bytes.Equal(earlier, key) {
			return nil, repeatedKey
		}
	}
	switch {
	case k.count < len(k.first):
		k.first[k.count] = key
		k.count++
	case k.rest[string(key)]:
		return nil, repeatedKey
	case k.rest == nil:
		k.rest = map[string]bool{string(key): true}
	default:
		k.rest[string(key)] = true
	}
	return shape, ""
}
