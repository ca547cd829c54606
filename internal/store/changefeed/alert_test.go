package changefeed

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func signalled(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

func TestAlertSignalsOnlyMatchingWatchers(t *testing.T) {
	t.Parallel()
	b := newBroker(4)
	cancel, stop := b.Watch(store.ChangeCancel, "one")
	other, stopOther := b.Watch(store.ChangeCancel, "two")
	defer stopOther()
	keysets, stopKeysets := b.Watch(store.ChangeKeysets, "")
	defer stopKeysets()
	s := b.Subscribe(0)
	nextBatch(t, s) // The first batch is a Reset.
	b.Publish([]store.Change{
		{Seq: 1, Kind: store.ChangeCancel, Operation: "one", State: core.StateUpdating}, {Seq: 2, Kind: store.ChangeCancel, Operation: "one"},
	})
	if !signalled(cancel) || signalled(cancel) {
		t.Error("want one signal for two cancellations")
	}
	if signalled(other) || signalled(keysets) {
		t.Error("another watcher was woken")
	}
	wantNoBatch(t, s)
	b.Publish([]store.Change{{Seq: 3, Kind: store.ChangeKeysets}})
	if !signalled(keysets) {
		t.Error("no signal for keysets")
	}
	stop()
	b.Publish([]store.Change{{Seq: 4, Kind: store.ChangeCancel, Operation: "one"}})
	if signalled(cancel) {
		t.Error("signalled after stop")
	}
	if n := len(b.alerts); n != 2 {
		t.Errorf("%d sets of watchers remain, want 2", n)
	}
}

// A watcher that registers just after a cancellation is still signalled. Manifest changes also reach
// subscriptions, in order with resource changes.
func TestAlertReplaysRecentCancellation(t *testing.T) {
	t.Parallel()
	b := newBroker(4)
	b.Publish([]store.Change{{Seq: 1, Kind: store.ChangeCancel, Operation: "one"}})
	cancel, stop := b.Watch(store.ChangeCancel, "one")
	defer stop()
	if !signalled(cancel) {
		t.Error("no signal for a cancellation before the registration")
	}
	other, stopOther := b.Watch(store.ChangeCancel, "two")
	defer stopOther()
	if signalled(other) {
		t.Error("got a signal for an operation that was not canceled")
	}
	s := b.Subscribe(0)
	nextBatch(t, s) // The first batch is a Reset.
	id := store.ProviderID("Test.Things")
	b.Publish([]store.Change{{Seq: 2, Kind: store.ChangeManifests, ID: id}})
	got := nextBatch(t, s)
	if len(got.Changes) != 1 || !got.Changes[0].ID.Equal(id) || got.Seq != 2 || b.Seq() != 2 {
		t.Errorf("batch = %+v, want the manifest change with Seq 2", got)
	}
}

func TestResetNotifiesAllReadersAndWaiters(t *testing.T) {
	t.Parallel()
	for _, before := range []int{0, 1, 3, 4, 9} { // The ring has four slots.
		b := newBroker(4)
		for i := range before {
			b.Publish([]store.Change{change(int64(i + 1))})
		}
		upToDate, behind := b.Subscribe(0), b.Subscribe(0)
		nextBatch(t, upToDate)
		if before > 0 {
			behind = b.Subscribe(int64(before))
		} else {
			nextBatch(t, behind)
		}
		done, _ := b.Operation("op")
		cancel, _ := b.Watch(store.ChangeCancel, "op")
		signalled(b.Work())
		b.Publish([]store.Change{{Seq: 50, Kind: store.ChangeReset}, change(51)})
		for name, s := range map[string]*Subscription{"up to date": upToDate, "registered": behind} {
			if got := nextBatch(t, s); !got.Reset || got.Seq != 51 {
				t.Errorf("%s after %d changes: %+v, want a Reset", name, before, got)
			}
			wantNoBatch(t, s)
		}
		if !signalled(done) || !signalled(cancel) || !signalled(b.Work()) {
			t.Errorf("after %d changes: a waiter, a watcher or the workers were not woken", before)
		}
		if got := nextBatch(t, b.Subscribe(49)); !got.Reset {
			t.Errorf("subscription from before the Reset got %+v, want a Reset", got)
		}
		s := b.Subscribe(51)
		b.Publish([]store.Change{change(52)})
		if got := seqs(nextBatch(t, s)); len(got) != 1 || got[0] != 52 {
			t.Errorf("read %v after the Reset, want [52]", got)
		}
	}
}
