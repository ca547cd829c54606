package dbclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Shell runs programs where the clients of a product are installed, always in the same private directory.
type Shell interface {
	// Exec runs a command to its end. in may be nil.
	Exec(ctx context.Context, command []string, in io.Reader, out, problems io.Writer) error
}

const (
	// finished ends the standard error of a successful script. A broken connection to a pod can look like a success otherwise.
	finished = "radial: finished"
	// unchanged ends the error of a script that has failed before its first write.
	unchanged = "Nothing was changed."
	// keptBytes and shownLines limit the end of the standard error that explains a failure.
	keptBytes  = 64 << 10
	shownLines = 12
)

// run runs a script, whose error is the end of what it has printed.
func (c *Copy) run(ctx context.Context, shell Shell, script string, in io.Reader, out io.Writer) error {
	problems := tail{note: c.note}
	err := shell.Exec(ctx, []string{"bash", "-eo", "pipefail", "-c", script + "\necho " + finished + " >&2"}, in, out, &problems)
	text := strings.TrimSpace(problems.String())
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && strings.HasSuffix(text, finished):
		return nil
	case err == nil:
		err = errors.New("the connection to its client was lost")
	}

	lines := strings.Split(c.redact(text), "\n")
	var shown strings.Builder
	for _, line := range lines[max(0, len(lines)-shownLines):] {
		if line != "" {
			shown.WriteString("\n  " + core.Truncate(line, 400))
		}
	}
	return fmt.Errorf("%w%s", err, &shown)
}

func (c *Copy) redact(text string) string { return c.Source.Login.Redact(c.Target.Login.Redact(text)) }

// note tells the user something once, although several steps may find it.
func (c *Copy) note(text string) {
	if _, told := c.noted.LoadOrStore(text, true); !told && c.Notify != nil {
		c.Notify(c.redact(text))
	}
}

// tail passes on the notes that are written to it, and keeps the end of the rest. A canceled command may still write while it is read.
type tail struct {
	note func(string)

	mu   sync.Mutex
	text []byte
}

// Write implements [io.Writer].
func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for piece := range bytes.Lines(p) {
		start := bytes.LastIndexByte(t.text, '\n') + 1
		t.text = append(t.text, piece...)
		if note, ok := bytes.CutPrefix(t.text[start:], []byte("note: ")); ok && bytes.HasSuffix(note, []byte("\n")) {
			t.note(string(bytes.TrimSpace(note)))
			t.text = t.text[:start]
		}
	}
	t.text = t.text[max(0, len(t.text)-keptBytes):]
	return len(p), nil
}

// String returns what was kept.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.text)
}

// meter reads the reports of dd, and passes on their numbers of bytes.
type meter func(bytes int64)

var meterPattern = lazyregexp.New(`(?:^|\s)(\d+) bytes`)

// Write implements [io.Writer].
func (m meter) Write(p []byte) (int, error) {
	for _, match := range meterPattern().FindAllSubmatch(p, -1) {
		if n, err := strconv.ParseInt(string(match[1]), 10, 64); err == nil {
			m(n)
		}
	}
	return len(p), nil
}

// report holds the lines that a step has printed, by their first words and without them.
type report map[string][]string

// ask runs a step that only reads.
func (c *Copy) ask(ctx context.Context, side Side, step string) (report, error) {
	var out bytes.Buffer
	if err := c.run(ctx, side.Shell, side.command(step), nil, &out); err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", side.Name, err)
	}

	r := report{}
	for line := range strings.Lines(out.String()) {
		word, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		r[word] = append(r[word], rest)
	}
	return r, nil
}
