package adoption

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLongMessagesFitIntoAnEvent(t *testing.T) {
	for _, letter := range []string{"x", "ü", "語"} {
		if got := shorten(strings.Repeat(letter, 2000)); len(got) > 1024 || !utf8.ValidString(got) {
			t.Errorf("got %d bytes, want at most 1024 bytes of valid UTF-8: %q", len(got), got)
		}
	}
}
