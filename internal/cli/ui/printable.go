package ui

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Printable escapes the characters that a terminal would act on, except
// for tabs and line ends. Names and messages come from other people's templates.
func Printable(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isActive) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		if isActive(r) && r != '\n' && r != '\t' && !strings.HasPrefix(text[i:], "\r\n") {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// isActive reports whether a character is a control character, separates lines, or reorders the text that follows it.
func isActive(r rune) bool {
	return unicode.IsControl(r) || r >= '\u2028' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}

var lineEnds = strings.NewReplacer("\n", `\u000a`, "\r", `\u000d`)

// Field is like [Printable] for text that has its place in a layout. It also escapes line ends, which would let the text
// imitate other parts of the layout.
func Field(text string) string { return lineEnds.Replace(Printable(text)) }

// Layoutf is [fmt.Fprintf] in which only the format can begin a line: each argument that is a string is printed as a [Field].
func Layoutf(b *strings.Builder, format string, args ...any) {
	for i, arg := range args {
		if v := reflect.ValueOf(arg); v.Kind() == reflect.String {
			args[i] = Field(fmt.Sprint(arg))
		}
	}
	fmt.Fprintf(b, format, args...)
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
