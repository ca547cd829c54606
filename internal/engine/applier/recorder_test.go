package applier

import (
	"context"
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
