package changefeed

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/store"
)

func TestNextMatchSleepsThroughOtherChanges(t *testing.T) {
	const last = 3 * ringSize
	for name, c := range map[string]struct {
		then []store.Change
		want Batch
	}{
		"a match, with the changes after it": {
			then: []store.Change{change(last + 1), {Seq: last + 2, Deleted: true}, change(last + 3)},
			want: Batch{Seq: last + 3, Changes: []store.Change{change(last + 2), change(last + 3)}},
		},
		"a reset":             {then: []store.Change{{Seq: last + 1, Kind: store.ChangeReset}}, want: Batch{Seq: last + 1, Reset: true}},
		"the end of the wait": {want: Batch{Seq: last}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, read := New(), make(chan Batch, 1)
				s := b.Subscribe(0)
				nextBatch(t, s)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				go func() {
					batch, _ := s.NextMatch(ctx, func(c store.Change) bool { return c.Deleted })
					read <- batch
				}()
				synctest.Wait()
				for seq := range int64(last) {
					b.Publish([]store.Change{change(seq + 1)})
				}
				if synctest.Wait(); len(read) > 0 {
					t.Fatal("a change that does not match has woken the reader")
				}
				b.Publish(c.then)
				synctest.Wait()
				cancel()
				if got := <-read; got.Reset != c.want.Reset || !slices.Equal(seqs(got), seqs(c.want)) || s.Seq() != c.want.Seq {
					t.Errorf("read %+v up to %d, want %+v", got, s.Seq(), c.want)
				}
				if len(b.filtered) > 0 {
					t.Error("the broker still has the filter")
				}
			})
		})
	}
}
