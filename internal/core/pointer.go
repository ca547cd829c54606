package core

import (
	"net/url"
	"strconv"
	"strings"
)

var (
	pointerEscaper   = strings.NewReplacer("~", "~0", "/", "~1")
	pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")
)

// EscapePointer escapes a property name for use as a JSON pointer segment (RFC 6901).
func EscapePointer(name string) string { return pointerEscaper.Replace(name) }

// UnescapePointer is the inverse of [EscapePointer].
func UnescapePointer(segment string) string { return pointerUnescaper.Replace(segment) }

// FragmentPointer returns the JSON pointer in a reference such as "#/$defs/size". It returns false if the reference
// names another document.
func FragmentPointer(reference string) (string, bool) {
	pointer, ok := strings.CutPrefix(reference, "#")
	if unescaped, err := url.PathUnescape(pointer); err == nil {
		pointer = unescaped
	}
	return pointer, ok
}

// LookupPointer returns the value that a JSON pointer names in a decoded document. The path to the value has a
// string for each property and an int for each array item.
func LookupPointer(document any, pointer string) (value any, path []any, ok bool) {
	segments := strings.Split(pointer, "/")
	if segments[0] != "" {
		return nil, nil, false
	}
	value = document
	for _, segment := range segments[1:] {
		switch parent := value.(type) {
		case map[string]any:
			name := UnescapePointer(segment)
			if value, ok = parent[name]; !ok {
				return nil, nil, false
			}
			path = append(path, name)
		case []any:
			i, err := strconv.Atoi(segment)
			if err != nil || i < 0 || i >= len(parent) || strconv.Itoa(i) != segment {
				return nil, nil, false
			}
			value, path = parent[i], append(path, i)
		default:
			return nil, nil, false
		}
	}
	return value, path, true
}

// StringAt returns the string at a path of property names in a decoded document, or "" if there is none.
func StringAt(document any, path ...string) string {
	for _, name := range path {
		object, _ := document.(map[string]any)
		document = object[name]
	}
	text, _ := document.(string)
	return text
}
