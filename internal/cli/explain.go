package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/core"
)

// explain writes an error for a person.
func explain(f *factory, timeout time.Duration, err error) {
	switch {
	case errors.Is(err, context.Canceled):
		fmt.Fprintf(f.term.Err, "Interrupted. %s\n", f.term.goesOn())
		return
	case errors.Is(err, context.DeadlineExceeded) && timeout > 0:
		fmt.Fprintf(f.term.Err, "Error: not done within %s (--timeout). %s\n", timeout, f.term.goesOn())
		return
	}
	var e *core.Error
	if !errors.As(err, &e) {
		fmt.Fprintf(f.term.Err, "Error: %s\n", err)
		return
	}
	fmt.Fprint(f.term.Err, "Error: "+errorText(err.Error(), e.Details))
	if e.Code == core.CodeUnavailable && f.server == "" {
		if dir, _, err := f.stateDir(); err == nil {
			if url, _ := dev.Dir(dir).URL(); url != "" && e.Target == url {
				fmt.Fprintf(f.term.Err, "The address is from %s: radial dev status --dir %s tells what runs there.\n", dev.Dir(dir).URLFile(), dir)
			}
		}
	}
}

// errorText is an error with its details below it. A message that strings several of them together is cut where
// they begin, so that each has a line.
func errorText(said string, details []core.Error) string {
	first, last := len(said), 0
	for _, d := range details {
		i := strings.Index(said[last:], d.Message) // in their order: one's words may begin with another's
		if i < 0 || len(details) < 2 {
			return said + "\n" + detailTree(said, details, "  ")
		}
		i += last
		last = i + len(d.Message)
		if before := d.Target + ": "; strings.HasSuffix(said[:i], before) {
			i -= len(before)
		}
		first = min(first, i)
	}
	if len(details) < 2 || first == 0 {
		return said + "\n"
	}
	head := strings.TrimRight(said[:first], " :;,") + ":"
	if rest := strings.TrimLeft(said[last:], " :;,."); rest != "" {
		return head + "\n" + detailTree(head, details, "  ") + rest + "\n"
	}
	return head + "\n" + detailTree(head, details, "  ")
}

// detailTree writes the details of an error, a line for each: what it is about, and what to do. What has been
// said above is not said again.
func detailTree(said string, details []core.Error, indent string) string {
	var b strings.Builder
	for _, d := range details {
		below := indent
		if !strings.Contains(said, d.Message) {
			line := oneLine(d.Message)
			if d.Target != "" && !mentions(d.Message, d.Target) {
				line = oneLine(d.Target) + ": " + line
			}
			fmt.Fprintf(&b, "%s- %s\n", indent, line)
			below += "  "
		}
		b.WriteString(detailTree(said+"\n"+d.Message, d.Details, below))
	}
	return b.String()
}

// mentions says whether a text has a name as a word of its own.
func mentions(text, name string) bool {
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

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
