package worker_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// One worker runs a tree of operations three levels deep. Each parent creates two children and parks, so no
// child waits for a worker that its parent occupies.
func TestParkedParentsFreeTheirWorker(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var running, peak, finished atomic.Int64
	f.startPool(worker.Options{Concurrency: 1}, worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		if n := running.Add(1); n > peak.Load() {
			peak.Store(n)
		}
		defer running.Add(-1)
		name := job.Operation.ResourceID.Name()
		done, err := f.s.Operations(ctx, store.OperationQuery{Parent: job.Operation.ID})
		if err != nil {
			return worker.Outcome{}, err
		}
		depth := strings.Count(name, "-")
		if depth == 3 || len(done.Operations) > 0 {
			for _, child := range done.Operations {
				if !child.State.Terminal() {
					return worker.Outcome{}, fmt.Errorf("woken while %s is %s", child.ResourceID, child.State)
				}
			}
			finished.Add(1)
			return worker.Outcome{}, nil
		}
		for i := range 2 {
			id := testGroup.Resource("Test.Things/t", fmt.Sprintf("%s-%d", name, i))
			now := time.Now()
			_, err := f.s.Accept(ctx, store.Write{
				Resource: core.Resource{ID: id, Properties: []byte("{}"), State: core.StateAccepted}, Now: now,
				Operation: &core.Operation{ID: uuid.NewString(), ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted,
					Group: testGroup.Key(), Parent: job.Operation.ID, Created: now, Deadline: now.Add(time.Hour)},
			})
			if err != nil {
				return worker.Outcome{}, err
			}
		}
		return worker.Outcome{Park: true}, nil
	}))
	op := f.await(f.put("Test.Things/t", "root", time.Hour))
	if op.State != core.StateSucceeded {
		t.Fatalf("the root is %s (%+v), want Succeeded", op.State, op.Error)
	}
	if peak.Load() != 1 || finished.Load() != 1+2+4+8 {
		t.Errorf("peak concurrency is %d and %d operations finished, want 1 and 15", peak.Load(), finished.Load())
	}
}
