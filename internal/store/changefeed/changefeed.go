// Package changefeed distributes the store's committed changes within a process: to the API's change stream, to
// long polls on operations, to the workers, and to each [Cache].
//
// [Broker.Publish] is the store's listener. It never waits for a reader. Changes go into one ring buffer that
// each subscription reads at its own pace, and a reader that falls too far behind gets a Reset.
//
// # Guarantees
//
//   - A subscription sees every published change after its starting point once and in order, or a Reset instead of the
//     changes that are no longer available. If several changes share the sequence number at which it starts, it also
//     sees all but the first of those, because its reader may have stopped among them.
//   - A waiter that registers before it reads the store cannot miss the completion of its operation. A change
//     is published after its commit, so either the read sees the completion or the waiter is notified.
//   - Work signals may be coalesced but are never lost.
//   - When a shared store reports that changes may have been missed ([store.ChangeReset]), every reader gets a
//     Reset, every waiter and watcher is woken to read the store again, and work is signalled.
package changefeed

import (
	"context"
	"crypto/rand"
	"sort"
	"sync"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/recent"
)

// ringSize is how many changes a reader may fall behind: a few seconds at SQLite's maximum write rate.
const ringSize = 8192

// recentOperations is the number of operations whose state or cancellation is remembered apart from the ring.
const recentOperations = 256

// Broker distributes changes within one process. Create one with [New]. All methods are safe for concurrent
// use.
type Broker struct {
	source string
	work   chan struct{}

	mu sync.Mutex
	// ring contains the changes at positions next-len(ring) to next-1. A position is the number of changes
	// published earlier, so unlike Seq it has no gaps.
	ring []store.Change
	next int64
	size int
	// floor is the position after the store's last Reset. Earlier positions cannot be read.
	floor int64
	// dropped is the sequence number of the last change that left the ring.
	dropped int64
	// changed is closed by the next Publish. It is nil while no reader is waiting.
	changed chan struct{}
	// filtered holds the subscriptions that wait in NextMatch.
	filtered map[*Subscription]filter
	waiters  map[string]map[chan struct{}]struct{}
	// alerts contains the watchers that were registered with Watch.
	alerts map[alertKey]map[chan struct{}]struct{}
	// completed maps each operation whose completion is still in the ring to that position.
	completed map[string]int64
	// finished says whether each of the operations that changed last has finished. Unlike the ring, it includes hints.
	finished *recent.Map[bool]
	// canceled contains the operations with the most recent cancellation requests.
	canceled *recent.Map[struct{}]
	// caches has an entry for each [Cache]. It is only appended to.
	caches []*ownWrites
}

// New returns an empty Broker.
func New() *Broker { return newBroker(ringSize) }

func newBroker(size int) *Broker {
	return &Broker{
		source: rand.Text(), work: make(chan struct{}, 1), size: size,
		waiters: map[string]map[chan struct{}]struct{}{}, completed: map[string]int64{},
		alerts: map[alertKey]map[chan struct{}]struct{}{}, filtered: map[*Subscription]filter{},
		finished: recent.NewMap[bool](recentOperations), canceled: recent.NewMap[struct{}](recentOperations),
	}
}

// Source identifies the broker among those of all processes.
func (b *Broker) Source() string { return b.source }

// Publish distributes the changes of a commit, in order. It is a [store.Listener].
func (b *Broker) Publish(changes []store.Change) {
	if len(changes) == 0 {
		return
	}
	work := false
	b.mu.Lock()
	for _, c := range changes {
		switch c.Kind {
		case store.ChangeState:
		case store.ChangeReset:
			b.reset(c)
			work = true
			continue
		case store.ChangeManifests:
			b.notifyWatchers(alertKey{kind: c.Kind})
			c.Operation = ""
		case store.ChangeCancel:
			b.canceled.Put(c.Operation, struct{}{})
			fallthrough
		default:
			b.notifyWatchers(alertKey{c.Kind, c.Operation})
			continue
		}
		b.append(c)
		work = work || c.Work
		if completesOperation(c) {
			b.completed[c.Operation] = b.next - 1
		}
		b.track(c)
	}
	b.wakeSubscriptions()
	b.mu.Unlock()
	if work {
		b.Signal()
	}
}

// Reset makes every reader of this process read again, as if the store had reported a [store.ChangeReset].
func (b *Broker) Reset() {
	b.mu.Lock()
	b.reset(store.Change{Kind: store.ChangeReset, Seq: b.newest()})
	b.wakeSubscriptions()
	b.mu.Unlock()
	b.Signal()
}

func (b *Broker) wakeSubscriptions() {
	if b.changed != nil {
		close(b.changed)
		b.changed = nil
	}
	b.wakeFiltered()
}

// track records the state of a change's operation, and wakes its waiters if it has finished.
func (b *Broker) track(c store.Change) {
	if c.Operation == "" {
		return
	}
	if !completesOperation(c) {
		finished, _ := b.finished.Get(c.Operation) // A hint may have overtaken this change.
		b.finished.Put(c.Operation, finished)
		return
	}
	b.finished.Put(c.Operation, true)
	for ch := range b.waiters[c.Operation] {
		close(ch)
	}
	delete(b.waiters, c.Operation)
}

// reset invalidates the ring up to and including c, and wakes all waiters and watchers so that they read the
// store again.
func (b *Broker) reset(c store.Change) {
	c.Operation = ""
	b.append(c)
	b.floor = b.next
	clear(b.completed)
	b.finished.Clear()
	for _, set := range b.waiters {
		for ch := range set {
			close(ch)
		}
	}
	clear(b.waiters)
	for a := range b.alerts {
		b.notifyWatchers(a)
	}
}

// alertKey identifies the changes that a watcher wants. operation is empty for manifests and keysets.
type alertKey struct {
	kind      store.ChangeKind
	operation string
}

func (b *Broker) notifyWatchers(a alertKey) {
	for ch := range b.alerts[a] {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// Watch watches a kind of change other than a state change: the cancellation or messages of one operation, or,
// with an empty operation, the store's manifests or keysets. Signals are coalesced, and a Reset also signals.
// Register first, then read the store, then wait. Call stop to unregister.
//
// A recent cancellation signals immediately, because a worker can only register after it has leased the
// operation. Manifest changes are also delivered to subscriptions, in order.
func (b *Broker) Watch(kind store.ChangeKind, operation string) (more <-chan struct{}, stop func()) {
	a, ch := alertKey{kind, operation}, make(chan struct{}, 1)
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, canceled := b.canceled.Get(operation); canceled && kind == store.ChangeCancel {
		ch <- struct{}{}
	}
	if b.alerts[a] == nil {
		b.alerts[a] = map[chan struct{}]struct{}{}
	}
	b.alerts[a][ch] = struct{}{}
	return ch, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.alerts[a], ch)
		if len(b.alerts[a]) == 0 {
			delete(b.alerts, a)
		}
	}
}

// append adds a change to the ring, overwriting the oldest one if the ring is full.
func (b *Broker) append(c store.Change) {
	if len(b.ring) < b.size {
		b.ring = append(b.ring, c)
	} else {
		slot := &b.ring[b.next%int64(b.size)]
		if pos, ok := b.completed[slot.Operation]; ok && pos == b.next-int64(b.size) {
			delete(b.completed, slot.Operation)
		}
		b.dropped, *slot = slot.Seq, c
	}
	b.next++
}

func (b *Broker) at(pos int64) store.Change { return b.ring[pos%int64(b.size)] }

// oldest returns the lowest position that can still be read.
func (b *Broker) oldest() int64 { return max(b.next-int64(len(b.ring)), b.floor) }

// completesOperation reports whether c moves an operation to a terminal state.
func completesOperation(c store.Change) bool {
	return c.Operation != "" && c.State != "" && c.State.Terminal()
}

// Hint wakes workers and the waiters for operations and calls early for changes that are committed but not yet published.
// Caches see these changes at once, and subscriptions only when they are published.
func (b *Broker) Hint(changes []store.Change) {
	b.notifyCaches(changes)

	work := false
	b.mu.Lock()
	for _, c := range changes {
		if c.Kind == store.ChangeCalls || c.Kind == store.ChangeAnswer {
			b.notifyWatchers(alertKey{c.Kind, c.Operation})
		}
		if c.Kind != store.ChangeState {
			continue
		}
		work = work || c.Work
		b.track(c)
	}
	b.mu.Unlock()
	if work {
		b.Signal()
	}
}

// Work returns a channel that is signalled when an operation may be available to lease. Signals are coalesced,
// so the receiver must either lease until the queue is empty or call [Broker.Signal] after it gets a full
// batch.
func (b *Broker) Work() <-chan struct{} { return b.work }

// Signal signals the Work channel without publishing a change.
func (b *Broker) Signal() {
	select {
	case b.work <- struct{}{}:
	default:
	}
}

// Operation returns a channel that is closed when the operation's completion is published, or immediately if it
// is still in the ring. Register first, then read the operation from the store, then wait. Call stop to
// unregister.
func (b *Broker) Operation(id string) (done <-chan struct{}, stop func()) {
	ch := make(chan struct{})
	b.mu.Lock()
	defer b.mu.Unlock()
	finished, _ := b.finished.Get(id)
	if _, inRing := b.completed[id]; finished || inRing {
		close(ch)
		return ch, func() {}
	}
	set := b.waiters[id]
	if set == nil {
		set = map[chan struct{}]struct{}{}
		b.waiters[id] = set
	}
	set[ch] = struct{}{}
	return ch, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(set, ch)
		if len(set) == 0 && len(b.waiters[id]) == 0 {
			delete(b.waiters, id)
		}
	}
}

// Seen reports whether an operation changed recently. A waiter then need not read the store first: the operation
// exists, and the channel of [Broker.Operation] is closed already or will be.
func (b *Broker) Seen(operation string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.finished.Get(operation)
	return ok
}

// WaitOperation waits until the operation completes or ctx is done; the caller reads the outcome from the
// store. It misses a completion that has left the ring, so the caller must have read the operation just before.
// Otherwise use [Broker.Operation].
func (b *Broker) WaitOperation(ctx context.Context, id string) error {
	done, stop := b.Operation(id)
	defer stop()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Seq returns the sequence number of the newest published change, or 0 if there is none.
func (b *Broker) Seq() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.newest()
}

// Position returns the number of changes that have been published. Unlike a sequence number, it grows with each of them.
func (b *Broker) Position() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.next
}

// Batch is the result of one read from a subscription.
type Batch struct {
	// Reset means that changes may have been lost, so data read earlier may be stale. Changes is then empty.
	Reset bool
	// Seq is the sequence number to resume from after this batch.
	Seq     int64
	Changes []store.Change
}

// Subscription is one reader's position in the feed. It has no buffer, so it uses no more memory when it is not
// read. It is not safe for concurrent use.
type Subscription struct {
	b     *Broker
	pos   int64
	seq   int64
	reset bool
}

// Subscribe starts reading after the sequence number since, which may come from an earlier connection. If the
// ring does not cover since (it is 0, too old, or from another process), the first batch is a Reset.
func (b *Broker) Subscribe(since int64) *Subscription {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := &Subscription{b: b, pos: b.next, seq: b.newest()}
	if b.oldest() == b.next || since < b.at(b.oldest()).Seq || since == b.dropped || since > b.newest() {
		s.reset = true
		return s
	}
	n := sort.Search(int(b.next-b.oldest()), func(i int) bool { return b.at(b.oldest()+int64(i)).Seq >= since })
	s.pos, s.seq = b.oldest()+int64(n), since
	if b.at(s.pos).Seq == since {
		s.pos++
	}
	return s
}

// SubscribeFromNow starts reading with the next change that is published.
func (b *Broker) SubscribeFromNow() *Subscription {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &Subscription{b: b, pos: b.next, seq: b.newest()}
}

// newest returns the sequence number of the last change, or 0 if there is none.
func (b *Broker) newest() int64 {
	if b.next == 0 {
		return 0
	}
	return b.at(b.next - 1).Seq
}

// Next returns the changes since the previous call, and blocks until there are any. It fails only when ctx is
// done.
func (s *Subscription) Next(ctx context.Context) (Batch, error) {
	for {
		batch, changed := s.poll()
		if changed == nil {
			return batch, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Batch{}, ctx.Err()
		}
	}
}

// Seq returns the sequence number of the last change that was returned or skipped by a Reset.
func (s *Subscription) Seq() int64 { return s.seq }

// Position returns the [Broker.Position] up to which the changes were returned or skipped by a Reset.
func (s *Subscription) Position() int64 { return s.pos }

// poll returns the pending batch or, if there is none, a channel that is closed by the next Publish.
func (s *Subscription) poll() (Batch, <-chan struct{}) {
	b := s.b
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case s.reset || s.pos < b.oldest():
		s.reset, s.pos, s.seq = false, b.next, b.newest()
		return Batch{Reset: true, Seq: s.seq}, nil
	case s.pos == b.next:
		if b.changed == nil {
			b.changed = make(chan struct{})
		}
		return Batch{}, b.changed
	}
	out := make([]store.Change, 0, b.next-s.pos)
	for ; s.pos < b.next; s.pos++ {
		out = append(out, b.at(s.pos))
	}
	s.seq = out[len(out)-1].Seq
	return Batch{Seq: s.seq, Changes: out}, nil
}
