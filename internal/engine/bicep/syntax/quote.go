package syntax

import (
	"fmt"
	"strings"
	"unicode"
)

// Quote returns a text as a string literal of one line.
func Quote(text string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == '\\', r == '\'', strings.HasPrefix(text[i:], "${"):
			b.WriteString(`\` + string(r))
		case r == '\n':
			b.WriteString(`\n`)
		case !unicode.IsPrint(r):
			fmt.Fprintf(&b, `\u{%X}`, r)
		default:
			b.WriteRune(r)
		}
	}
	return "'" + b.String() + "'"
}

// QuoteKey returns a name as the key of an object, which has quotes unless it is an identifier.
func QuoteKey(name string) string {
	if IsIdentifier(name) {
		return name
	}
	return Quote(name)
}

// IsIdentifier reports whether a text can name a declaration.
func IsIdentifier(text string) bool {
	for i, r := range text {
		if r != '_' && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (i == 0 || r < '0' || r > '9') {
			return false
		}
	}
	return text != "" && text != "true" && text != "false" && text != "null"
}
