package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/store"
)

// These limits prevent a looping controller from filling the store with log messages.
const (
	maxMessages     = 10000   // per lease; a deployment logs two per resource
	maxMessageBytes = 2 << 10 // bytes
)

// A line is stored within flushDelay. One that only records a step, and is no event, waits up to noteDelay for a write that it can share.
const (
	flushDelay = 100 * time.Millisecond
	noteDelay  = 500 * time.Millisecond
)

// messageBuffer batches a controller's log lines into few writes.
type messageBuffer struct {
	job     *Job
	mu      sync.Mutex
	count   int
	pending []store.Message
	// timer flushes the pending lines at the time due.
	timer *time.Timer
	due   time.Time
	// writing serialises writes, so that lines keep their order.
	writing sync.Mutex
}

// Log adds a line that only records a step to the operation's log.
func (j *Job) Log(text string) { j.Report(step.Note(text)) }

// Warn adds a warning to the operation's log.
func (j *Job) Warn(text string) { j.Report(step.Warn(text)) }

// Report adds a line to the operation's log. The line must not contain secrets. Report does not block; the line is stored shortly
// afterwards, and before the operation finishes.
func (j *Job) Report(line step.Line) {
	l, text := &j.log, MessageText(line)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count++
	switch {
	case l.count > maxMessages:
		return
	case l.count == maxMessages:
		text = "(log truncated: too many messages)"
	}
	l.pending = append(l.pending, store.Message{Time: j.pool.opts.Now(), Text: text})
	if line.Reason == "" && line.Event == nil {
		l.flushWithin(noteDelay)
	} else {
		l.flushWithin(flushDelay)
	}
}

// flushWithin schedules a flush, unless one is due earlier. The caller must hold l.mu.
func (l *messageBuffer) flushWithin(delay time.Duration) {
	due := time.Now().Add(delay)
	if l.timer != nil {
		if l.due.Before(due) {
			return
		}
		l.timer.Stop()
	}

	l.due = due
	l.timer = time.AfterFunc(delay, func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		l.flush(ctx)
	})
}

// flush stores the buffered lines. If that fails, it retains them for the next flush, unless the worker has
// lost its lease.
func (l *messageBuffer) flush(ctx context.Context) {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	pending := l.pending
	l.pending = nil
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	l.mu.Unlock()
	if len(pending) == 0 {
		return
	}
	op := l.job.Operation
	err := l.job.pool.opts.Queue.Append(context.WithoutCancel(ctx), op.ID, op.Fence, pending)
	if err == nil || core.IsCode(err, core.CodeFenced) {
		return
	}
	l.job.pool.opts.Log.Warn("cannot store the operation's log", "operation", op.ID, "error", err.Error())
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending = append(pending, l.pending...)
}
