package extension

import (
	"context"
	"errors"
	"sync"
	"testing"
)

type stubTarget struct{ Target }

func TestOnceCachesOnlySuccessWithinOneRun(t *testing.T) {
	loads, cache := 0, &RunCache{}
	get := func(ctx context.Context, cache *RunCache, key string, fail error) (Target, error) {
		return Once(ctx, cache, key, func() (Target, error) {
			loads++
			return &stubTarget{}, fail
		})
	}
	ctx := t.Context()
	if _, err := get(ctx, cache, "a", errors.New("away")); err == nil {
		t.Fatal("Once succeeded, want the load error")
	}
	first, err := get(ctx, cache, "a", nil)
	if err != nil || loads != 2 {
		t.Fatalf("after a failure: got %v and %d loads, want success and 2 loads", err, loads)
	}
	var wait sync.WaitGroup
	for range 8 {
		wait.Go(func() {
			if got, _ := get(ctx, cache, "a", nil); got != first {
				t.Error("the same run got a different target")
			}
		})
	}
	wait.Wait()
	if loads != 2 {
		t.Errorf("got %d loads, want 2", loads)
	}
	if other, _ := get(ctx, &RunCache{}, "a", nil); other == first {
		t.Error("a second run got the target of the first run")
	}
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	blocked := make(chan struct{})
	go func() {
		_, _ = Once(ctx, cache, "b", func() (Target, error) { close(blocked); <-t.Context().Done(); return nil, t.Context().Err() })
	}()
	<-blocked
	if _, err := get(canceled, cache, "b", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting with a canceled context returned %v, want context.Canceled", err)
	}
}
