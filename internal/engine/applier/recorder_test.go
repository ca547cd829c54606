package applier

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestRecorderBatchesOnlyTheOutcomesOfALargeRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		commits, stored := 0, 0
		r := startRecorder(t.Context(), func(_ context.Context, put []core.Output, _ []core.ID) error {
			commits, stored = commits+1, stored+len(put)
			return nil
		}, func(err error) { t.Error(err) })
		put := func(n int) {
			for range n {
				r.put(core.Output{})
				synctest.Wait()
			}
		}
		expect := func(when string, wantCommits, wantStored int) {
			t.Helper()
			if commits != promptCommits+wantCommits || stored != promptCommits+wantStored {
				t.Fatalf("%s: %d commits have stored %d outputs", when, commits, stored)
			}
		}
		put(promptCommits)
		expect("at the start", 0, 0)

		put(100)
		time.Sleep(batchDelay)
		synctest.Wait()
		expect("after the delay", 1, 100)

		put(5)
		start := time.Now()
		if err := r.commit([]core.Output{{}}); err != nil || time.Since(start) != 0 {
			t.Fatalf("a commit has waited for the delay, or failed: %v", err)
		}
		expect("after a commit", 2, 106)

		put(3)
		if err := r.close(); err != nil {
			t.Fatal(err)
		}
		expect("at the end", 3, 109)
	})
}

func TestRecorderStoresLazyChangesWithTheNextCommitOrAfterTheirDelay(t *testing.T) {
	for name, flush := range map[string]func(*recorder){
		"the delay":            func(*recorder) { time.Sleep(lazyDelay) },
		"a prompt change":      func(r *recorder) { r.put() },
		"a commit of the plan": func(r *recorder) { _ = r.commit(nil) },
	} {
		synctest.Test(t, func(t *testing.T) {
			var commits []int
			r := startRecorder(t.Context(), func(_ context.Context, put []core.Output, _ []core.ID) error {
				commits = append(commits, len(put))
				return nil
			}, func(err error) { t.Error(err) })

			for range 5 {
				r.putLazily(core.Output{})
				synctest.Wait()
			}
			flush(r)
			synctest.Wait()
			if !slices.Equal(commits, []int{5}) {
				t.Errorf("after %s, the commits have stored %v outputs, want 5 in one", name, commits)
			}

			r.putLazily(core.Output{})
			if err := r.close(); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(commits, []int{5, 1}) {
				t.Errorf("at the end, the commits have stored %v outputs, want 5 and 1", commits)
			}
		})
	}
}
