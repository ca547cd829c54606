package ui

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Printable escapes the control characters that a terminal would act on, except
// for tabs and line ends. Names and messages come from other people's templates.
func Printable(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		if unicode.IsControl(r) && r != '\n' && r != '\t' && !strings.HasPrefix(text[i:], "\r\n") {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// printableWriter applies printable to each write. A write may start by erasing
// the current line, which is how progress is shown.
type printableWriter struct {
	to io.Writer
	// colored makes it color errors, warnings and states at the start of a write.
	colored bool
}

// Write implements [io.Writer].
func (w printableWriter) Write(p []byte) (int, error) {
	text := strings.TrimPrefix(string(p), eraseLine)
	erase := string(p[:len(p)-len(text)])
	if text = Printable(text); w.colored {
		text = paintMessage(text)
	}
	if _, err := io.WriteString(w.to, erase+text); err != nil {
		return 0, err
	}
	return len(p), nil
}
