package core

import "strings"

var (
	pointerEscaper   = strings.NewReplacer("~", "~0", "/", "~1")
	pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")
)

// EscapePointer escapes a property name for use as a JSON pointer segment (RFC 6901).
func EscapePointer(name string) string { return pointerEscaper.Replace(name) }

// UnescapePointer is the inverse of [EscapePointer].
func UnescapePointer(segment string) string { return pointerUnescaper.Replace(segment) }
