package applier

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// For random graphs with random failures, each node runs after its dependencies, the parallelism limit is
// respected, and exactly the direct and indirect dependents of failed nodes are skipped.
func TestGraphRespectsDependenciesAndLimit(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 30).Draw(t, "n")
		parallel := rapid.IntRange(1, 5).Draw(t, "parallel")
		needs := make([][]int, n)
		fails := make([]bool, n)
		for i := range n {
			fails[i] = rapid.IntRange(0, 5).Draw(t, "fails") == 0
			for j := range i {
				if rapid.IntRange(0, 4).Draw(t, "edge") == 0 {
					needs[i] = append(needs[i], j)
				}
			}
		}
		var mu sync.Mutex
		done := make([]bool, n)
		running, peak := 0, 0
		bad := errors.New("bad")
		errs, notRun := runGraph(context.Background(), needs, parallel, func(_ context.Context, i int) error {
			mu.Lock()
			running++
			peak = max(peak, running)
			for _, j := range needs[i] {
				if !done[j] {
					t.Errorf("node %d ran before its dependency %d", i, j)
				}
			}
			mu.Unlock()
			mu.Lock()
			defer mu.Unlock()
			running--
			done[i] = !fails[i]
			if fails[i] {
				return bad
			}
			return nil
		})
		if peak > parallel {
			t.Errorf("got %d concurrent calls, want at most %d", peak, parallel)
		}
		blocked := make([]bool, n)
		for i := range n {
			for _, j := range needs[i] {
				blocked[i] = blocked[i] || blocked[j] || fails[j]
			}
			if slices.Contains(notRun, i) != blocked[i] {
				t.Errorf("node %d: skipped = %t, want %t", i, !blocked[i], blocked[i])
			}
			if (errs[i] != nil) != (fails[i] && !blocked[i]) {
				t.Errorf("node %d: got error %v, want one exactly if it ran and failed", i, errs[i])
			}
		}
	})
}

// Both nodes block until the other has started, so running them serially deadlocks.
func TestGraphRunsNodesConcurrently(t *testing.T) {
	var both sync.WaitGroup
	both.Add(2)
	runGraph(t.Context(), make([][]int, 2), 2, func(context.Context, int) error {
		both.Done()
		both.Wait()
		return nil
	})
}

func TestGraphStopsWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	errs, notRun := runGraph(ctx, make([][]int, 3), 1, func(context.Context, int) error {
		cancel()
		return nil
	})
	if len(notRun) != 2 || errs[0] != nil {
		t.Errorf("got skipped nodes %v and errors %v, want two skipped and no error", notRun, errs)
	}
}

func TestPanicOfAStepFailsOnlyThatStep(t *testing.T) {
	errs, notRun := runGraph(t.Context(), [][]int{nil, {0}, nil}, 2, func(_ context.Context, i int) error {
		if i == 0 {
			panic("a malformed answer")
		}
		return nil
	})
	if errs[0] == nil || errs[2] != nil || !slices.Equal(notRun, []int{1}) {
		t.Errorf("got the errors %v and skipped %v, want the first step to fail and only its dependent skipped", errs, notRun)
	}
}
