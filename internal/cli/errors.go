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

// printError writes an error, its details and any hints to standard error.
func printError(f *factory, timeout time.Duration, err error) {
	switch {
	case errors.Is(err, errNotReady):
		return
	case errors.Is(err, context.Canceled):
		fmt.Fprintf(f.term.Err, "Interrupted. %s\n", f.term.interruptionHint())
		return
	case errors.Is(err, context.DeadlineExceeded) && timeout > 0:
		fmt.Fprintf(f.term.Err, "Error: timed out after %s (--timeout). %s\n", timeout, f.term.interruptionHint())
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
				fmt.Fprintf(f.term.Err, "This address was read from %s. To check the server, run: radial dev status --dir %s\n",
					dev.Dir(dir).URLFile(), dir)
			}
		}
	}
}

// errorText formats an error message with its details below it. If the message itself concatenates several
// details, it is split so that each detail has its own line.
func errorText(message string, details []core.Error) string {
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
			line := oneLine(d.Message)
			if d.Target != "" && !containsWord(d.Message, d.Target) {
				line = oneLine(d.Target) + ": " + line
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

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
