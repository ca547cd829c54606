package ui

import (
	"strings"
	"unicode/utf8"
)

// lineWidth is the number of characters after which [Wrap] begins a new line.
const lineWidth = 110

// Wrap breaks a text into lines between its words, but not within backticks, so that a command can be copied. All lines but the first
// begin with indent.
func Wrap(text, indent string) string {
	var lines []string
	line := ""
	for _, word := range unbreakable(text) {
		switch {
		case line == "":
			line = word
		case utf8.RuneCountInString(line+" "+word) > lineWidth:
			lines = append(lines, line)
			line = indent + word
		default:
			line += " " + word
		}
	}
	return strings.Join(append(lines, line), "\n")
}

// unbreakable returns the words of a text, in which those between two backticks count as one.
func unbreakable(text string) (words []string) {
	for word := range strings.FieldsSeq(text) {
		if last := len(words) - 1; last >= 0 && strings.Count(words[last], "`") == 1 {
			words[last] += " " + word
		} else {
			words = append(words, word)
		}
	}
	return words
}
