package armhttp

import (
	"bytes"
)

// maxListDepth is how many levels of an item a list shows. No request may nest this
// deeply, but the first release stored up to 10,000 levels, and one such item makes
// a whole page unreadable for JSON parsers.
const maxListDepth = 600

// limitDepth replaces the objects and arrays of valid JSON that are nested deeper
// than maxListDepth with null.
func limitDepth(raw []byte) []byte {
	if len(raw) <= 2*maxListDepth || bytes.Count(raw, []byte("{"))+bytes.Count(raw, []byte("[")) <= maxListDepth {
		return raw
	}
	var out []byte
	depth, from, inString := 0, 0, false
	for i := 0; i < len(raw); i++ {
		switch c := raw[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			if depth++; depth == maxListDepth+1 {
				out = append(append(out, raw[from:i]...), "null"...)
			}
		case c == '}' || c == ']':
			if depth--; depth == maxListDepth {
				from = i + 1
			}
		}
	}
	if out == nil {
		return raw
	}
	return append(out, raw[from:]...)
}
