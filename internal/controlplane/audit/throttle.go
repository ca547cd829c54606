package audit

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// VerbSuppressed is the verb of a record that counts the decisions which a
// caller caused beyond its share.
const VerbSuppressed = "audit-suppressed"

// The verbs of package auth that neither change anything nor reveal a secret.
const (
	verbRead     = "read"
	verbDiscover = "discover"
)

const (
	// window is the time for which a Throttle counts before it starts again.
	window = time.Minute
	// callerShare and sourceShare are how many records an authenticated caller
	// and an unauthenticated source get in one window.
	callerShare = 120
	sourceShare = 20
	// maxSenders bounds the callers, and separately the sources, that have a
	// share of their own in one window. All further ones have one together.
	maxSenders = 256
)

// Throttle bounds the records that a caller can cause without holding a role:
// refusals and discovery. It passes on the first of equal refusals at once and
// counts the rest, and it counts whatever exceeds a caller's share. Every other
// allowed request is passed on, so that no flood can hide a change.
type Throttle struct {
	record func(Record)

	mu               sync.Mutex
	callers, sources map[sender]*share
}

// sender identifies a share. Discovery has its own, so that it does not use up
// the share of refusals.
type sender struct {
	name      string
	discovery bool
}

// share is what one sender has caused in the current window.
type share struct {
	passed int
	// repeats maps a refusal without its time and request id to its latest
	// repetition, whose Count is the number of repetitions.
	repeats map[Record]Record
	// suppressed is the latest record beyond the share, with their number.
	suppressed Record
}

// NewThrottle returns a Throttle that passes records to record, which must not
// block. Call Run, and Flush at the end.
func NewThrottle(record func(Record)) *Throttle {
	return &Throttle{record: record, callers: map[sender]*share{}, sources: map[sender]*share{}}
}

// Record passes a record on or counts it.
func (t *Throttle) Record(r Record) {
	if r.Allowed && r.Verb != verbDiscover || t.admit(r.truncated()) {
		t.record(r)
	}
}

// admit reports whether a record is passed on, and counts it otherwise.
func (t *Throttle) admit(r Record) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s, limit := t.shareOf(r)
	refusal := r
	refusal.At, refusal.Request = time.Time{}, ""
	if previous, seen := s.repeats[refusal]; seen {
		r.Count = previous.Count + 1
		s.repeats[refusal] = r
		return false
	}
	if s.passed >= limit {
		r.Count = s.suppressed.Count + 1
		s.suppressed = r
		return false
	}
	s.passed++
	if !r.Allowed {
		s.repeats[refusal] = Record{}
	}
	return true
}

// shareOf returns the share that a record counts against, and its size.
func (t *Throttle) shareOf(r Record) (*share, int) {
	shares, from, limit := t.callers, sender{Caller(r.Principal), r.Allowed}, callerShare
	if r.Principal == "" {
		shares, from.name, limit = t.sources, network(r.Source), sourceShare
	}
	if shares[from] == nil && len(shares) >= maxSenders {
		from.name = ""
	}
	if shares[from] == nil {
		shares[from] = &share{repeats: map[Record]Record{}}
	}
	return shares[from], limit
}

// Flush records what was counted and starts a new window.
func (t *Throttle) Flush() {
	t.mu.Lock()
	counted := []map[sender]*share{t.callers, t.sources}
	t.callers, t.sources = map[sender]*share{}, map[sender]*share{}
	t.mu.Unlock()
	for _, shares := range counted {
		for from, s := range shares {
			t.summarize(from.name, s)
		}
	}
}

// summarize records the counts of one share.
func (t *Throttle) summarize(name string, s *share) {
	for _, r := range s.repeats {
		if r.Count > 0 {
			r.Reason = fmt.Sprintf("(repeated %d×) %s", r.Count, r.Reason)
			t.record(r)
		}
	}
	if r := s.suppressed; r.Count > 0 {
		if name == "" {
			name = "various callers"
		}
		r.Reason = fmt.Sprintf("%d more requests of %s within a minute were only counted; the last was to %s: %s",
			r.Count, name, r.Verb, r.Reason)
		r.Verb = VerbSuppressed
		t.record(r)
	}
}

// Run flushes at the end of every window until ctx ends.
func (t *Throttle) Run(ctx context.Context) {
	for core.Sleep(ctx, window) == nil {
		t.Flush()
	}
}
