package ui

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/text/document"
)

func TestNoFormatPrintsWhatATerminalActsOn(t *testing.T) {
	for _, text := range []string{"a\x1b[2J", "a\u009b2J", "a\x7f", "a\u202eb", "a\u2066b\nc", "a\u2028b"} {
		table := Table{Columns: []string{"NAME"}, Rows: [][]string{{text}}}
		for _, format := range []string{"json", "yaml", "table", "name"} {
			got, err := (&Terminal{Output: format}).Render(View{Data: []string{text}, Names: []string{text}, Table: table})
			if err != nil || strings.ContainsFunc(strings.ReplaceAll(got, "\n", ""), isActive) || strings.Contains(got, "\nc") {
				t.Errorf("%s prints %q as %q (%v)", format, text, got, err)
			}
			var read []string
			if (format == "json" || format == "yaml") && (document.Decode([]byte(got), &read) != nil || read[0] != text) {
				t.Errorf("%s prints %q as %q, which is read as %q", format, text, got, read)
			}
		}
	}
}
