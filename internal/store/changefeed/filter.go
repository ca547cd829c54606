package changefeed

import (
	"context"

	"github.com/radial-project/radial/internal/store"
)

// filter is the state of a call of [Subscription.NextMatch].
type filter struct {
	matches func(store.Change) bool
	// found is closed when the subscription has something to read.
	found chan struct{}
}

// NextMatch is like [Subscription.Next], but skips the changes before the first one that matches. Skipped changes do not wake the
// reader, and it cannot fall behind on them while it waits. matches runs under the broker's lock, so it must be quick and must not
// block. If it is nil, every change matches.
func (s *Subscription) NextMatch(ctx context.Context, matches func(store.Change) bool) (Batch, error) {
	if matches == nil {
		return s.Next(ctx)
	}
	b, found := s.b, make(chan struct{})
	b.mu.Lock()
	if s.skip(matches) {
		b.mu.Unlock()
		return s.Next(ctx)
	}
	b.filtered[s] = filter{matches, found}
	b.mu.Unlock()
	select {
	case <-found:
		return s.Next(ctx)
	case <-ctx.Done():
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.filtered, s)
		return Batch{}, ctx.Err()
	}
}

// skip moves to the first change that matches, and reports whether there is one or a reset. The caller holds the broker's mutex.
func (s *Subscription) skip(matches func(store.Change) bool) bool {
	if s.reset || s.pos < s.b.oldest() {
		return true
	}
	for ; s.pos < s.b.next; s.pos++ {
		c := s.b.at(s.pos)
		if matches(c) {
			return true
		}
		s.seq = c.Seq
	}
	return false
}

func (b *Broker) wakeFiltered() {
	for s, f := range b.filtered {
		if s.skip(f.matches) {
			close(f.found)
			delete(b.filtered, s)
		}
	}
}
