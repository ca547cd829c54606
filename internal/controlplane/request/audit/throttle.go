package audit

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// verbSuppressed is the verb of a record that counts the decisions that exceeded a caller's budget.
const verbSuppressed = "audit-suppressed"

// The verbs of package auth that neither change anything nor reveal a secret.
const (
	verbRead     = "read"
	verbDiscover = "discover"
)

const (
	// window is the interval at which a Throttle resets its counts.
	window = time.Minute
	// callerBudget and sourceBudget are the numbers of records per window for an authenticated caller and an
	// unauthenticated source.
	callerBudget = 120
	sourceBudget = 20
	// maxSenders limits the number of callers, and separately of sources, that get their own budget in one
	// window. All further ones share a budget.
	maxSenders = 256
)

// Throttle limits the records that a caller can cause without having a role: denials and discovery. It forwards
// the first of identical denials immediately and counts the rest, and it counts the records that exceed a
// caller's budget. Every other allowed request is forwarded, so that no flood can hide a change.
type Throttle struct {
	record func(Record)

	mu               sync.Mutex
	callers, sources map[sender]*budget
}

// sender identifies a budget. Discovery has its own, so that it does not use up the budget for denials.
type sender struct {
	name      string
	discovery bool
}

// budget tracks the records of one sender in the current window.
type budget struct {
	forwarded int
	// repeats maps a refusal without its time and request id to its latest
	// repetition, whose Count is the number of repetitions.
	repeats map[Record]Record
	// suppressed is the latest record over the budget, whose Count is the number of such records.
	suppressed Record
}

// NewThrottle returns a Throttle that forwards records to record, which must not block. The caller must call
// Run, and Flush on shutdown.
func NewThrottle(record func(Record)) *Throttle {
	return &Throttle{record: record, callers: map[sender]*budget{}, sources: map[sender]*budget{}}
}

// Record forwards a record or counts it.
func (t *Throttle) Record(r Record) {
	if r.Allowed && r.Verb != verbDiscover || t.admit(r.sanitize()) {
		t.record(r)
	}
}

// admit reports whether a record should be forwarded, and counts it otherwise.
func (t *Throttle) admit(r Record) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s, limit := t.budgetFor(r)
	refusal := r
	refusal.At, refusal.Request = time.Time{}, ""
	if previous, seen := s.repeats[refusal]; seen {
		r.Count = previous.Count + 1
		s.repeats[refusal] = r
		return false
	}
	if s.forwarded >= limit {
		r.Count = s.suppressed.Count + 1
		s.suppressed = r
		return false
	}
	s.forwarded++
	if !r.Allowed {
		s.repeats[refusal] = Record{}
	}
	return true
}

// budgetFor returns the budget that a record counts against, and its limit.
func (t *Throttle) budgetFor(r Record) (*budget, int) {
	budgets, from, limit := t.callers, sender{callerKey(r.Principal), r.Allowed}, callerBudget
	if r.Principal == "" {
		budgets, from.name, limit = t.sources, sourceNetwork(r.Source), sourceBudget
	}
	if budgets[from] == nil && len(budgets) >= maxSenders {
		from.name = ""
	}
	if budgets[from] == nil {
		budgets[from] = &budget{repeats: map[Record]Record{}}
	}
	return budgets[from], limit
}

// Flush records the counts and starts a new window.
func (t *Throttle) Flush() {
	t.mu.Lock()
	counted := []map[sender]*budget{t.callers, t.sources}
	t.callers, t.sources = map[sender]*budget{}, map[sender]*budget{}
	t.mu.Unlock()
	for _, budgets := range counted {
		for from, s := range budgets {
			t.summarize(from.name, s)
		}
	}
}

// summarize records the counts of one budget.
func (t *Throttle) summarize(name string, s *budget) {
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
		r.Reason = fmt.Sprintf("%d more requests from %s within a minute were only counted; the last was to %s: %s",
			r.Count, name, r.Verb, r.Reason)
		r.Verb = verbSuppressed
		t.record(r)
	}
}

// Run flushes at the end of every window until ctx is done.
func (t *Throttle) Run(ctx context.Context) {
	for core.Sleep(ctx, window) == nil {
		t.Flush()
	}
}
