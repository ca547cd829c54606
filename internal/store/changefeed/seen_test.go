package changefeed

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestWaiterOfASeenOperationMissesNoCompletion(t *testing.T) {
	accepted := []store.Change{{Seq: 1, Operation: "op", State: core.StateAccepted}}
	finished := []store.Change{{Seq: 2, Operation: "op", State: core.StateSucceeded}}
	b := New()
	want := func(when string, seen, done bool) {
		t.Helper()
		ended, stop := b.Operation("op")
		defer stop()
		got := false
		select {
		case <-ended:
			got = true
		default:
		}
		if b.Seen("op") != seen || got != done {
			t.Errorf("%s: seen is %t and done is %t, want %t and %t", when, b.Seen("op"), got, seen, done)
		}
	}
	want("at first", false, false)
	b.Hint(accepted)
	want("after the hint of its acceptance", true, false)
	b.Hint(finished)
	want("after the hint of its completion", true, true)
	b.Publish(accepted)
	want("after its acceptance is published late", true, true)
	b.Publish([]store.Change{{Kind: store.ChangeReset, Seq: 3}})
	want("after a reset", false, false)
}
