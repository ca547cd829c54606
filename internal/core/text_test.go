package core

import "testing"

func TestTruncateKeepsWholeCharacters(t *testing.T) {
	for _, c := range []struct {
		text         string
		limit        int
		bytes, runes string
	}{
		{"", 0, "", ""},
		{"abc", 3, "abc", "abc"},
		{"abcd", 3, "abc…", "abc…"},
		{"äöü", 3, "ä…", "äöü"},
		{"äöüß", 1, "…", "ä…"},
	} {
		if got := Truncate(c.text, c.limit); got != c.bytes {
			t.Errorf("Truncate(%q, %d) = %q, want %q", c.text, c.limit, got, c.bytes)
		}
		if got := TruncateRunes(c.text, c.limit); got != c.runes {
			t.Errorf("TruncateRunes(%q, %d) = %q, want %q", c.text, c.limit, got, c.runes)
		}
	}
}
