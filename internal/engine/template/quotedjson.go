package template

import "strings"

// normalizeQuotes converts the single-quoted strings that json() accepts to JSON strings. Everything else is
// copied unchanged, so the parser still reports syntax errors.
func normalizeQuotes(text string) string {
	if !strings.Contains(text, "'") {
		return text
	}
	var b strings.Builder
	b.Grow(len(text))
	var quote byte // The quote that opened the current string, or zero outside of one.
	for text != "" {
		n, replacement := 1, ""
		switch c := text[0]; {
		case quote == 0 && c == '/':
			n = max(1, commentLength(text))
		case quote == 0 && (c == '\'' || c == '"'):
			quote, replacement = c, `"`
		case quote == 0:
		case c == quote:
			quote, replacement = 0, `"`
		case c == '"':
			replacement = `\"`
		case strings.HasPrefix(text, `\'`):
			n, replacement = 2, "'"
		case c == '\\':
			n = min(2, len(text))
		}
		if replacement == "" {
			replacement = text[:n]
		}
		b.WriteString(replacement)
		text = text[n:]
	}
	return b.String()
}

// commentLength returns the length of the comment that starts text, or zero.
func commentLength(text string) int {
	rest := text
	if body, ok := strings.CutPrefix(text, "//"); ok {
		_, rest, _ = strings.Cut(body, "\n")
	} else if body, ok := strings.CutPrefix(text, "/*"); ok {
		_, rest, _ = strings.Cut(body, "*/")
	}
	return len(text) - len(rest)
}
