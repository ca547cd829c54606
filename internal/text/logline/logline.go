// Package logline reads the lines of a container's log as a kubelet serves them with timestamps, resumes a log without
// repeating a line, and makes a line harmless. It does no I/O.
package logline

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Line is one line of a log, without its end.
type Line struct {
	// Time is zero for a line that the kubelet has written itself, such as an error.
	Time time.Time
	Text string
}

// Parse splits a line into its timestamp and its text.
func Parse(raw string) Line {
	raw = strings.TrimSuffix(strings.TrimSuffix(raw, "\n"), "\r")
	stamp, text, _ := strings.Cut(raw, " ")
	at, err := time.Parse(time.RFC3339Nano, stamp)
	if err != nil {
		return Line{Text: raw}
	}
	return Line{at, text}
}

var colors = lazyregexp.New("\x1b\\[[0-9;]*m")

// Harmless removes the sequences that select colors, and escapes every other character with which a text could control a
// terminal or pose as another line. Tabs remain.
func Harmless(text string) string {
	harmful := func(r rune) bool {
		return r != '\t' && unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
	}
	if text = strings.ToValidUTF8(text, string(unicode.ReplacementChar)); !strings.ContainsFunc(text, harmful) {
		return text
	}
	var b strings.Builder
	for _, r := range colors().ReplaceAllString(text, "") {
		if harmful(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Cursor is the position after a line in the logs of one container, including those after its restarts. The zero value is
// before the first line.
type Cursor struct {
	// Time is the latest timestamp so far, and count the number of lines that had it.
	Time  time.Time
	count int
}

// allLines is a count that exceeds the lines of any one time.
const allLines = 1 << 30

// ParseCursor is the inverse of [Cursor.String].
func ParseCursor(text string) (c Cursor, err error) {
	if text == "" {
		return c, nil
	}
	stamp, count, _ := strings.Cut(text, "_")
	if c.Time, err = time.Parse(time.RFC3339Nano, stamp); err == nil {
		c.count, err = strconv.Atoi(count)
	}
	if err != nil || c.count < 1 {
		return Cursor{}, errors.New("it is not a position in a log")
	}
	return c, nil
}

// String returns "" for the zero value.
func (c Cursor) String() string {
	if c.count == 0 {
		return ""
	}
	return c.Time.UTC().Format(time.RFC3339Nano) + "_" + strconv.Itoa(c.count)
}

// SkipBeforeTail accounts for the lines that a limit on their number has left out before a response that began at first. If
// that is the time of the cursor, an unknown number of them has it too, so none with that time is new.
func (c *Cursor) SkipBeforeTail(first time.Time) {
	if c.count > 0 && first.Equal(c.Time) {
		c.count = allLines
	}
}

// Resume returns a function for the lines of one response, which may begin before the cursor, because a request names its
// start only in seconds. The function reports whether a line is new, and then advances the cursor.
func (c *Cursor) Resume() func(Line) bool {
	skip, resumed := c.count, c.count == 0
	return func(l Line) bool {
		if !resumed && (l.Time.Before(c.Time) || l.Time.Equal(c.Time) && skip > 0) {
			if l.Time.Equal(c.Time) {
				skip--
			}
			return false
		}
		// From here on every line is new, although standard output and standard error may be slightly out of order.
		if resumed = true; l.Time.After(c.Time) {
			c.Time, c.count = l.Time, 1
		} else if l.Time.Equal(c.Time) && !l.Time.IsZero() {
			c.count++
		}
		return true
	}
}
