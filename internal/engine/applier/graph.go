package applier

import (
	"cmp"
	"context"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

// runGraph calls do for each index of needs after the indexes that it depends on, with at most parallel
// concurrent calls. A failure skips all direct and indirect dependents; other nodes still run. No call starts
// after ctx is done.
//
// errs[i] is the result of do for i, and notRun lists the skipped indexes in order. The graph must be acyclic.
func runGraph(ctx context.Context, needs [][]int, parallel int, do func(ctx context.Context, i int) error) (errs []error, notRun []int) {
	return runCountedGraph(ctx, needs, parallel, func(int) {}, do)
}

// runCountedGraph is [runGraph], and passes to count each change in the number of goroutines that work. The caller is one of them except
// while it waits for a call, whose goroutine then hands its count over.
func runCountedGraph(
	ctx context.Context, needs [][]int, parallel int, count func(delta int), do func(ctx context.Context, i int) error,
) (errs []error, notRun []int) {
	n := len(needs)
	errs = make([]error, n)
	waits := make([]int, n)      // number of unfinished dependencies
	neededBy := make([][]int, n) // reverse edges
	var ready []int
	for i, list := range needs {
		if waits[i] = len(list); waits[i] == 0 {
			ready = append(ready, i)
		}
		for _, j := range list {
			neededBy[j] = append(neededBy[j], i)
		}
	}

	called := make([]bool, n)
	finished := make(chan int)
	running := 0
	for {
		for len(ready) > 0 && running < parallel && ctx.Err() == nil {
			i := ready[0]
			ready = ready[1:]
			called[i] = true
			running++
			count(1)
			end := core.Begin(ctx)
			task.Go(func() error { return do(ctx, i) }, func(err error) {
				defer end()
				errs[i] = err
				finished <- i
			})
		}
		if running == 0 {
			break
		}
		var i int
		count(-1)
		_ = core.Wait(ctx, func(context.Context) error { // Wait only returns the callback's error.
			i = <-finished
			return nil
		})
		running--
		if errs[i] != nil {
			continue // Its dependents never become ready.
		}
		for _, j := range neededBy[i] {
			if waits[j]--; waits[j] == 0 {
				ready = append(ready, j)
			}
		}
	}

	for i := range n {
		if !called[i] {
			notRun = append(notRun, i)
		}
	}
	return errs, notRun
}

// ForEach calls do for 0 … n-1 in parallel. It returns the first error, or the cause of ctx.
func (r *Run) ForEach(ctx context.Context, n int, do func(i int) error) error {
	errs := make([]error, n)
	var next atomic.Int64
	// Each goroutine takes many indexes, because growing a new stack costs as much as a short call.
	panics, _ := runGraph(ctx, make([][]int, min(n, r.parallel())), r.parallel(), func(ctx context.Context, _ int) error {
		for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
			errs[i] = do(i)
		}
		return nil
	})
	return cmp.Or(cmp.Or(errs...), cmp.Or(panics...), context.Cause(ctx))
}
