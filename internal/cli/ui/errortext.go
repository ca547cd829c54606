package ui

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
)

// ErrorText formats an error message with its details below it. If the message itself concatenates several
// details, it is split so that each detail has its own line.
func ErrorText(message string, details []core.Error) string {
	first, last := len(message), 0
	for _, d := range details {
		i := strings.Index(message[last:], d.Message) // Search in order, because one message may be a prefix of another.
		if i < 0 || len(details) < 2 {
			return message + "\n" + detailTree(message, details, "  ")
		}
		i += last
		last = i + len(d.Message)
		if before := d.Target + ": "; strings.HasSuffix(message[:i], before) {
			i -= len(before)
		}
		first = min(first, i)
	}
	if len(details) < 2 || first == 0 {
		return message + "\n"
	}
	head := strings.TrimRight(message[:first], " :;,") + ":"
	if rest := strings.TrimLeft(message[last:], " :;,."); rest != "" {
		return head + "\n" + detailTree(head, details, "  ") + rest + "\n"
	}
	return head + "\n" + detailTree(head, details, "  ")
}

// detailTree formats the details of an error as a nested list of targets and messages. It omits messages that
// already appear in printed.
func detailTree(printed string, details []core.Error, indent string) string {
	var b strings.Builder
	for _, d := range details {
		below := indent
		if !strings.Contains(printed, d.Message) {
			line := OneLine(d.Message)
			if d.Target != "" && !containsWord(d.Message, d.Target) {
				line = OneLine(d.Target) + ": " + line
			}
			fmt.Fprintf(&b, "%s- %s\n", indent, line)
			below += "  "
		}
		b.WriteString(detailTree(printed+"\n"+d.Message, d.Details, below))
	}
	return b.String()
}

// containsWord reports whether text contains name as a whole word.
func containsWord(text, name string) bool {
	part := func(r rune) bool { return r == '_' || r == '-' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	for from := 0; ; {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return false
		}
		i += from
		before, _ := utf8.DecodeLastRuneInString(text[:i])
		after, _ := utf8.DecodeRuneInString(text[i+len(name):])
		if !part(before) && !part(after) {
			return true
		}
		from = i + 1
	}
}

// OneLine replaces each run of white space with one space.
func OneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// FirstLine returns the first line of a text that is not blank.
func FirstLine(s string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(s), "\n")
	return line
}
