package core

import "strings"

// Ellipsis marks the end of a truncated text.
const Ellipsis = "…"

// Truncate returns text unchanged if it has at most limit bytes. Otherwise it returns the whole characters in the
// first limit bytes, followed by [Ellipsis].
func Truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + Ellipsis
}

// TruncateRunes is [Truncate] with a limit that counts characters.
func TruncateRunes(text string, limit int) string {
	if runes := []rune(text); len(runes) > limit {
		return string(runes[:limit]) + Ellipsis
	}
	return text
}
