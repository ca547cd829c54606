package diag

import (
	"strings"
	"testing"
)

func TestPositionsFollowEveryLineEndAndCountUTF16(t *testing.T) {
	for before, want := range map[string]Position{
		"":                                {1, 1},
		"a\nb\r\nc\rd":                    {4, 2},
		"é😀":                              {1, 4},
		"\n" + strings.Repeat("€", 3000):  {2, 3001},
		strings.Repeat("a", 3000) + "\nb": {2, 2},
	} {
		lines := NewLines(before + "X\r\nrest")
		if got := lines.Position(len(before)); got != want {
			t.Errorf("after %.20q: got %v, want %v", before, got, want)
		}
		if text, start := lines.Line(want.Line); text != before[start:]+"X" {
			t.Errorf("after %.20q: the line is %.20q", before, text)
		}
	}
}
