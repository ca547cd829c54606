package logline

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func TestHarmlessLeavesOnlyText(t *testing.T) {
	for text, want := range map[string]string{
		"<b>plain</b>\tü":        "<b>plain</b>\tü",
		"\x1b[1;31mred\x1b[0m":   "red",
		"\x1b]0;title\a\x1b[2J":  `\u001b]0;title\u0007\u001b[2J`,
		"ok\r[other] forged":     `ok\u000d[other] forged`,
		"\u009b2J \u202e \u2028": `\u009b2J \u202e \u2028`,
		"\x1b\x1b[0m[2J":         `\u001b[2J`,
		"\x9b2J":                 "\ufffd2J",
	} {
		if got := Harmless(text); got != want {
			t.Errorf("Harmless(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestLinesBeforeATailAreNotNewAlthoughTheyHaveItsTime(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	log := []Line{{at, "a"}, {at, "b"}, {at, "c"}, {at.Add(time.Millisecond), "d"}}
	var c Cursor
	c.Resume()(log[2])
	c.SkipBeforeTail(at)
	c, err := ParseCursor(c.String())
	isNew := c.Resume()
	if got := slices.DeleteFunc(log, func(l Line) bool { return !isNew(l) }); err != nil || len(got) != 1 || got[0].Text != "d" {
		t.Errorf("got the new lines %v and the error %v, want only d", got, err)
	}
}

// A node answers from the start of the cursor's second, and many lines can have the same time.
func TestResumedLogNeitherLosesNorRepeatsLines(t *testing.T) {
	random := fuzztest.Rand(t)
	for range 200 {
		var all, got []Line
		at := time.Unix(1_800_000_000, 0).UTC()
		for i := range 40 {
			at = at.Add(time.Duration(random.IntN(3)) * 200 * time.Millisecond)
			all = append(all, Parse(at.Format(time.RFC3339Nano)+" "+strconv.Itoa(i)+"\n"))
		}
		for position, written := "", 0; written < len(all); {
			written = min(written+random.IntN(6), len(all))
			cursor, err := ParseCursor(position)
			if err != nil {
				t.Fatal(err)
			}
			since, isNew := cursor.Time.Truncate(time.Second), cursor.Resume()
			for _, l := range all[:written] {
				if !l.Time.Before(since) && isNew(l) {
					got = append(got, l)
				}
			}
			position = cursor.String()
		}
		if !slices.Equal(got, all) {
			t.Fatalf("got the lines %v, want %v", got, all)
		}
	}
}

func FuzzLine(f *testing.F) {
	f.Add("2026-01-02T03:04:05.000000006Z \x1b[31mtext\r\n")
	f.Add("2026-01-02T03:04:05Z_2")
	f.Fuzz(func(t *testing.T, raw string) {
		text := Harmless(Parse(raw).Text)
		if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }) {
			t.Errorf("%q became %q, which is not only text", raw, text)
		}
		if c, err := ParseCursor(raw); err == nil && raw != "" && c.String() == "" {
			t.Errorf("the cursor %q is lost", raw)
		}
	})
}
