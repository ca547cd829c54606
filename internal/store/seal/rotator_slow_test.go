//go:build integration && slow

package seal

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// Two replicas run as they do in a server. A rotation requested on either one completes during concurrent
// writes.
func TestRotationCompletesAcrossReplicasUnderLoad(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	f := newFixture(t)
	sealers := []*Sealer{f.sealer(), f.sealer()}
	var rotators []*KeyRotator
	var running sync.WaitGroup
	start := time.Now()
	for i, s := range sealers {
		changed, stop := f.feed.Watch(store.ChangeKeysets, "")
		defer stop()
		k := NewKeyRotator(KeyRotatorOptions{
			Store: f.Store, Sealer: s, Changed: changed, Name: fmt.Sprint("r", i), HeartbeatInterval: 100 * time.Millisecond,
			Grace: time.Second, MaxAge: -1,
			Rate: 1e6, Now: func() time.Time { return f.now.Add(time.Since(start)) },
		})
		rotators = append(rotators, k)
		running.Go(func() { k.Run(ctx) })
	}
	writing, stopWriting := context.WithCancel(ctx)
	var writes sync.WaitGroup
	for w := range 2 {
		writes.Go(func() {
			for n := 0; writing.Err() == nil; n++ {
				i := w*10 + n%10
				r := sealedRow(t, sealers[w], i)
				_, err := f.Accept(ctx, store.Write{Resource: r, Expect: "*", Now: f.now})
				if core.IsCode(err, store.CodeChanged) && sealers[w].Renew(ctx, &r) {
					_, err = f.Accept(ctx, store.Write{Resource: r, Expect: "*", Now: f.now})
				}
				if err != nil {
					t.Errorf("write: %v", err)
					return
				}
				got, _, err := f.Get(ctx, r.ID)
				if err == nil {
					err = verifyRow(sealers[1-w], got, i)
				}
				if err != nil {
					t.Errorf("read on the other replica: %v", err)
					return
				}
			}
		})
	}
	for n := range 2 {
		must[store.Keyset](t)(rotators[n].Rotate(ctx))
		want := []string{"Destroyed", "Primary"}
		if n == 1 {
			want = []string{"Destroyed", "Destroyed", "Primary"}
		}
		wait.For(t, fmt.Sprint("the versions are ", want), func() error {
			got := f.states()
			return wait.Unless(slices.Equal(got, want), "%v", got)
		})
	}
	stopWriting()
	writes.Wait()
	if t.Failed() {
		return
	}
	f.wantReadable(f.sealer(), 20, "at the end")
	cancel()
	running.Wait()
	if left, err := f.Replicas(context.Background(), time.Time{}); err != nil || len(left) > 0 {
		t.Errorf("replicas after shutdown = %v, %v; want none", left, err)
	}
}
