package worker_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// With one worker, a thousand queued operations of one group do not delay another group's operation.
func TestBusyGroupDoesNotStarveOthers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	other := core.GroupID("other")
	_, err := f.s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: other, Properties: []byte("{}")}, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	const many = 1000
	for i := range many {
		f.put("Test.Things/t", fmt.Sprint(i), time.Hour)
	}
	id := other.Resource("Test.Things/t", "one")
	op := &core.Operation{ID: uuid.NewString(), ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Group: other.Key(),
		Created: time.Now(), Deadline: time.Now().Add(time.Hour)}
	if _, err := f.s.Accept(t.Context(), store.Write{
		Resource: core.Resource{ID: id, Properties: []byte("{}"), State: core.StateAccepted}, Operation: op, Now: time.Now(),
	}); err != nil {
		t.Fatal(err)
	}
	var before, started atomic.Int64
	f.startPool(worker.Options{Concurrency: 1}, worker.ControllerFunc(func(_ context.Context, job *worker.Job) (worker.Outcome, error) {
		n := started.Add(1)
		if job.Operation.ID == op.ID {
			before.Store(n - 1)
		}
		return worker.Outcome{}, nil
	}))
	f.await(op.ID)
	if n := before.Load(); n > 2 {
		t.Errorf("%d operations of the busy group ran first, want at most 2", n)
	}
}
