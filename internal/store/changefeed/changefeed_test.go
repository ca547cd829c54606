package changefeed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func change(seq int64) store.Change { return store.Change{Seq: seq} }

func completion(seq int64, op string) store.Change {
	return store.Change{Seq: seq, Operation: op, State: core.StateSucceeded}
}

// nextBatch reads one batch, which must already be available.
func nextBatch(t *testing.T, s *Subscription) Batch {
	t.Helper()
	batch, changed := s.poll()
	if changed != nil {
		t.Fatal("read nothing, want a batch")
	}
	return batch
}

func wantNoBatch(t *testing.T, s *Subscription) {
	t.Helper()
	if batch, changed := s.poll(); changed == nil {
		t.Fatalf("read %+v, want nothing", batch)
	}
}

func seqs(b Batch) []int64 {
	out := []int64{}
	for _, c := range b.Changes {
		out = append(out, c.Seq)
	}
	return out
}

func TestSubscribeResumesOrResets(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		published []int64
		since     int64
		reset     bool
		want      []int64
	}{
		"nothing published":                    {nil, 0, true, nil},
		"sequence number from another process": {nil, 7, true, nil},
		"from the start":                       {[]int64{10, 11}, 0, true, nil},
		"before the oldest retained change":    {[]int64{10, 11, 12, 13, 14, 15}, 11, true, nil},
		"at the oldest retained change":        {[]int64{10, 11, 12, 13, 14, 15}, 12, false, []int64{13, 14, 15}},
		"between two numbers":                  {[]int64{10, 20, 30}, 15, false, []int64{20, 30}},
		"up to date":                           {[]int64{10, 20}, 20, false, nil},
		"ahead of the newest change":           {[]int64{10, 20}, 21, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBroker(4)
			newest := int64(0)
			for _, n := range c.published {
				b.Publish([]store.Change{change(n)})
				newest = n
			}
			s := b.Subscribe(c.since)
			if c.reset {
				if got := nextBatch(t, s); !got.Reset || got.Seq != newest || len(got.Changes) != 0 {
					t.Fatalf("first batch is %+v, want a reset at %d", got, newest)
				}
			} else if len(c.want) > 0 {
				if got := nextBatch(t, s); got.Reset || !slices.Equal(seqs(got), c.want) || got.Seq != newest {
					t.Fatalf("first batch is %+v, want %v", got, c.want)
				}
			}
			wantNoBatch(t, s)
			b.Publish([]store.Change{change(100), change(101)})
			if got := nextBatch(t, s); !slices.Equal(seqs(got), []int64{100, 101}) {
				t.Errorf("next batch is %+v, want changes 100 and 101", got)
			}
		})
	}
}

func TestNextBlocksUntilPublish(t *testing.T) {
	t.Parallel()
	b := New()
	s := b.Subscribe(0)
	nextBatch(t, s)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.Next(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Next with a canceled context = %v, want context.Canceled", err)
	}
	got := make(chan Batch)
	go func() {
		batch, _ := s.Next(t.Context())
		got <- batch
	}()
	b.Publish([]store.Change{change(5)})
	if batch := <-got; !slices.Equal(seqs(batch), []int64{5}) || batch.Seq != 5 {
		t.Errorf("read %+v, want change 5", batch)
	}
}

func TestSlowReaderGetsReset(t *testing.T) {
	t.Parallel()
	b := newBroker(4)
	b.Publish([]store.Change{change(1)})
	s := b.Subscribe(1)
	for n := range int64(100) { // Publish must not block without a reader.
		b.Publish([]store.Change{change(n + 2)})
	}
	if got := nextBatch(t, s); !got.Reset || got.Seq != 101 {
		t.Errorf("a reader that fell behind got %+v, want a reset at 101", got)
	}
	b.Publish([]store.Change{change(200)})
	if got := nextBatch(t, s); !slices.Equal(seqs(got), []int64{200}) {
		t.Errorf("read %+v after the reset, want change 200", got)
	}
}

// A reader that reads at random times gets each change once and in order, or a reset if the ring overflowed.
func TestSubscriptionMatchesModel(t *testing.T) {
	t.Parallel()
	fuzztest.Check(t, func(t *rapid.T) {
		const size = 8
		b := newBroker(size)
		b.Publish([]store.Change{change(1)})
		s := b.Subscribe(1)
		seq, behind := int64(1), []int64{}
		t.Repeat(map[string]func(*rapid.T){
			"publish": func(t *rapid.T) {
				var cs []store.Change
				for range rapid.IntRange(0, 5).Draw(t, "n") {
					seq += rapid.Int64Range(1, 3).Draw(t, "gap")
					cs = append(cs, change(seq))
					behind = append(behind, seq)
				}
				b.Publish(cs)
			},
			"read": func(t *rapid.T) {
				batch, changed := s.poll()
				switch {
				case len(behind) == 0:
					if changed == nil {
						t.Fatalf("read %+v, want nothing", batch)
					}
				case len(behind) > size:
					if !batch.Reset || batch.Seq != seq {
						t.Fatalf("read %+v after missing %v, want a reset", batch, behind)
					}
				case batch.Reset || !slices.Equal(seqs(batch), behind):
					t.Fatalf("read %+v, want %v", batch, behind)
				}
				behind = behind[:0]
				if rapid.Bool().Draw(t, "reconnect") {
					s = b.Subscribe(s.Seq())
				}
			},
		})
	})
}

func TestOperationWaiterIsNotifiedOnlyOnCompletion(t *testing.T) {
	t.Parallel()
	b := New()
	done, stop := b.Operation("op")
	defer stop()
	b.Publish([]store.Change{
		{Seq: 1, Operation: "op", State: core.StateUpdating}, completion(2, "other"), {Seq: 3, State: core.StateSucceeded},
	})
	select {
	case <-done:
		t.Fatal("the waiter was notified before the operation completed")
	default:
	}
	b.Publish([]store.Change{completion(4, "op")})
	<-done
}

func TestWaitOperationReturnsAndUnregisters(t *testing.T) {
	t.Parallel()
	t.Run("recently completed operation", func(t *testing.T) {
		t.Parallel()
		b := New()
		b.Publish([]store.Change{completion(1, "op")})
		if err := b.WaitOperation(t.Context(), "op"); err != nil {
			t.Error(err)
		}
	})
	t.Run("canceled context", func(t *testing.T) {
		t.Parallel()
		b := New()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := b.WaitOperation(ctx, "op"); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if len(b.waiters) != 0 {
			t.Errorf("%d waiters remain, want none", len(b.waiters))
		}
	})
	t.Run("concurrent waiters and completions", func(t *testing.T) {
		t.Parallel()
		b := newBroker(16) // The ring is much smaller than the number of completions.
		var wg sync.WaitGroup
		for i := range 100 {
			op := fmt.Sprint(i % 50)
			done, stop := b.Operation(op)
			wg.Go(func() {
				defer stop()
				select {
				case <-done:
				case <-t.Context().Done():
					t.Errorf("the completion of %s was missed", op)
				}
			})
		}
		for i := range 50 {
			wg.Go(func() { b.Publish([]store.Change{completion(int64(i), fmt.Sprint(i))}) })
		}
		wg.Wait()
		if len(b.waiters) != 0 || len(b.completed) > 16 {
			t.Errorf("%d waiters and %d completions remain, want 0 and at most 16", len(b.waiters), len(b.completed))
		}
	})
}

func TestWorkSignalsAreCoalesced(t *testing.T) {
	t.Parallel()
	b := New()
	b.Publish([]store.Change{change(1)})
	select {
	case <-b.Work():
		t.Fatal("signalled without work")
	default:
	}
	for n := range int64(10) { // Signals are coalesced and never block.
		b.Publish([]store.Change{{Seq: n + 2, Work: true}})
	}
	<-b.Work()
	select {
	case <-b.Work():
		t.Error("signalled twice for one wake-up")
	default:
	}
	b.Signal()
	<-b.Work()
}

// BenchmarkPublish measures the cost to the store's writer, with both active and idle readers.
func BenchmarkPublish(b *testing.B) {
	br := New()
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	for range 10 {
		br.Subscribe(0)
		s := br.Subscribe(0)
		go func() {
			for {
				if _, err := s.Next(ctx); err != nil {
					return
				}
			}
		}()
	}
	for i := range b.N {
		br.Publish([]store.Change{{Seq: int64(i + 1), Operation: "op", State: core.StateAccepted, Work: true}})
	}
}

func TestHintWakesWaitersWithoutChangingFeed(t *testing.T) {
	b := New()
	b.Publish([]store.Change{{Seq: 7}})
	reader := b.Subscribe(7)
	done, stop := b.Operation("op")
	defer stop()
	b.Hint([]store.Change{
		{Operation: "op", State: core.StateUpdating}, {Kind: store.ChangeCancel, Operation: "op", State: core.StateCanceled},
	})
	select {
	case <-done:
		t.Fatal("the waiter was notified before the operation completed")
	case <-b.Work():
		t.Fatal("signalled without work")
	default:
	}
	change := store.Change{Operation: "op", State: core.StateSucceeded, Work: true}
	b.Hint([]store.Change{change})
	<-done
	<-b.Work()
	change.Seq = 8
	b.Publish([]store.Change{change})
	got, err := reader.Next(t.Context())
	if err != nil || got.Reset || len(got.Changes) != 1 || got.Changes[0].Seq != 8 {
		t.Errorf("the reader got %+v (%v), want only the published change", got, err)
	}
}

func TestResumingAmongChangesThatShareANumberMissesNone(t *testing.T) {
	b := newBroker(5)
	b.Publish([]store.Change{change(1), change(2), change(2), change(2), change(3)})
	if got := seqs(nextBatch(t, b.Subscribe(2))); !slices.Equal(got, []int64{2, 2, 3}) {
		t.Errorf("resumed with %v, want all but the first change with the number 2", got)
	}
	b.Publish([]store.Change{change(4), change(5), change(6)})
	if batch := nextBatch(t, b.Subscribe(2)); !batch.Reset {
		t.Errorf("resumed with %v after some of those changes were dropped, want a reset", seqs(batch))
	}
}

func TestSubscribingFromNowRepeatsNoChangeThatSharesTheNewestNumber(t *testing.T) {
	b := New()
	b.Publish([]store.Change{change(2), change(2), change(2)})
	s := b.SubscribeFromNow()
	wantNoBatch(t, s)
	b.Publish([]store.Change{change(2)})
	if s.Position() >= b.Position() {
		t.Errorf("a reader with an unread change is at position %d of %d", s.Position(), b.Position())
	}
	if got := seqs(nextBatch(t, s)); !slices.Equal(got, []int64{2}) || s.Position() != b.Position() {
		t.Errorf("read %v up to position %d of %d, want only the later change", got, s.Position(), b.Position())
	}
}
