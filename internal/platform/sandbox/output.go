package sandbox

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync"
)

// outputLimit counts the output of a command, and kills the command when it is too long or cannot be written.
type outputLimit struct {
	limit int64
	kill  func()

	mu      sync.Mutex
	written int64
	err     error
}

type limitedWriter struct {
	*outputLimit
	to io.Writer
}

func (w limitedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.written += int64(len(p)); w.written > w.limit {
		w.err = fmt.Errorf("%w: the limit is %d bytes", ErrOutputLimit, w.limit)
	}
	if w.err == nil && w.to != nil {
		_, w.err = w.to.Write(p)
	}
	if w.err != nil {
		w.kill()
		return 0, w.err
	}
	return len(p), nil
}

// Tail is a writer that retains the last lines of its input.
type Tail struct {
	size int
	text []byte
}

// NewTail returns a Tail that retains at most size bytes.
func NewTail(size int) *Tail { return &Tail{size: size} }

func (t *Tail) Write(p []byte) (int, error) {
	t.text = append(t.text, p...)
	// One additional byte shows whether the first line is complete.
	if excess := len(t.text) - t.size - 1; excess > 0 {
		t.text = append(t.text[:0], t.text[excess:]...)
	}
	return len(p), nil
}

// String returns the retained lines. It omits a line whose start was discarded, because a secret that is cut in two
// can no longer be redacted.
func (t *Tail) String() string {
	text := t.text
	if len(text) > t.size {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return strings.TrimSpace(strings.ToValidUTF8(strings.ReplaceAll(string(text), "\x00", ""), "\uFFFD"))
}
