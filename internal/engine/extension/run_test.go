package extension

import (
	"context"
	"errors"
	"sync"
	"testing"
)

type place struct{ Target }

func TestOnceCachesOnlySuccessWithinOneRun(t *testing.T) {
	made, cache := 0, &RunCache{}
	ask := func(ctx context.Context, cache *RunCache, key string, fail error) (Target, error) {
		return Once(ctx, cache, key, func() (Target, error) {
			made++
			return &place{}, fail
		})
	}
	ctx := t.Context()
	if _, err := ask(ctx, cache, "a", errors.New("away")); err == nil {
		t.Fatal("a failure was not answered")
	}
	first, err := ask(ctx, cache, "a", nil)
	if err != nil || made != 2 {
		t.Fatalf("after a failure: %v, asked %d times", err, made)
	}
	var wait sync.WaitGroup
	for range 8 {
		wait.Go(func() {
			if again, _ := ask(ctx, cache, "a", nil); again != first {
				t.Error("the same run answered another target")
			}
		})
	}
	wait.Wait()
	if made != 2 {
		t.Errorf("one run asked %d times", made)
	}
	if other, _ := ask(ctx, &RunCache{}, "a", nil); other == first {
		t.Error("another run answered the target of the first")
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	blocked := make(chan struct{})
	go func() {
		_, _ = Once(ctx, cache, "b", func() (Target, error) { close(blocked); <-t.Context().Done(); return nil, t.Context().Err() })
	}()
	<-blocked
	if _, err := ask(ended, cache, "b", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting for another call outlived its context: %v", err)
	}
}
