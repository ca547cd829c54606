package local

import (
	"bytes"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
)

const (
	// maxLineBytes is the length at which a logged line is truncated.
	maxLineBytes = 8 << 10
	// tailLines is the number of recent lines retained for error messages.
	tailLines = 10
	// redactionGrace is how long a call's secrets are still redacted after it returns, because output can
	// arrive late.
	redactionGrace = 5 * time.Minute
)

// outputLog logs an extension's output. The process is shared and lines cannot be attributed to calls, so each
// line is redacted with the secrets of all running and recent calls.
type outputLog struct {
	log *slog.Logger

	mu    sync.Mutex
	calls map[*redact.Values]*redaction
	last  []string
}

type redaction struct {
	calls int
	until time.Time // The expiry applies once calls is 0.
}

func newOutputLog(log *slog.Logger) *outputLog {
	return &outputLog{log: log, calls: map[*redact.Values]*redaction{}}
}

func (l *outputLog) addSecrets(values []*redact.Values) (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for v, g := range l.calls {
		if g.calls == 0 && now.After(g.until) {
			delete(l.calls, v)
		}
	}
	for _, v := range values {
		if v == nil {
			continue
		}
		if l.calls[v] == nil {
			l.calls[v] = &redaction{}
		}
		l.calls[v].calls++
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, v := range values {
			if g := l.calls[v]; v != nil && g != nil {
				g.calls--
				g.until = time.Now().Add(redactionGrace)
			}
		}
	}
}

func (l *outputLog) logLine(text string) {
	text = strings.TrimRight(strings.ToValidUTF8(text, "\uFFFD"), "\r\n")
	if strings.TrimSpace(text) == "" {
		return
	}
	l.mu.Lock()
	for v := range l.calls {
		text = v.Text(text)
	}
	text = core.Truncate(text, maxLineBytes)
	if l.last = append(l.last, text); len(l.last) > tailLines {
		l.last = l.last[1:]
	}
	l.mu.Unlock()
	l.log.Info("extension output", "line", text)
}

// resetTail discards the retained lines.
func (l *outputLog) resetTail() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = nil
}

// tail formats the most recent lines as a suffix for an error message.
func (l *outputLog) tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.last) == 0 {
		return "; it wrote no output"
	}
	return "; last output: " + strings.Join(l.last, " | ")
}

// writer returns a writer that logs its input line by line.
func (l *outputLog) writer() io.Writer { return &lineWriter{to: l} }

type lineWriter struct {
	mu   sync.Mutex
	to   *outputLog
	rest []byte
}

// maxBufferedBytes limits the buffer for an incomplete line. Only complete lines can be redacted reliably.
const maxBufferedBytes = 1 << 20

func (w *lineWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rest = append(w.rest, b...)
	for {
		i := bytes.IndexByte(w.rest, '\n')
		if i < 0 {
			break
		}
		w.to.logLine(string(w.rest[:i]))
		w.rest = w.rest[i+1:]
	}
	if len(w.rest) > maxBufferedBytes {
		w.to.logLine("(omitted a line longer than 1 MB)")
		w.rest = nil
	}
	return len(b), nil
}
