//go:build integration

package worker_test

import (
	"context"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func newPostgresFixture(t *testing.T, dsn string) *fixture {
	t.Helper()
	f := &fixture{t: t, feed: changefeed.New(), log: &syncBuffer{}}
	s, err := postgres.Open(t.Context(), dsn, postgres.Options{Listener: f.feed.Publish})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	f.s = s
	for _, scope := range []core.ID{{Plane: testGroup.Plane}, testGroup} {
		if _, err := s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: scope}, Expect: "*"}); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func TestOperationContinuesAfterDatabaseRestart(t *testing.T) {
	t.Parallel()
	database := pgtest.Start(t)
	f := newPostgresFixture(t, database.Database(t))
	s := f.s
	step := make(chan error)
	f.startPool(worker.Options{Reader: s, Lease: time.Hour},
		worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
			if len(job.Outputs) == 1 { // The second run sees what the first recorded.
				return worker.Outcome{}, nil
			}
			step <- job.SaveOutputs(ctx, []core.Output{{ID: testGroup.Resource("A.B/parts", "p"), State: core.OutputPlanned}}, nil)
			<-step
			_, _, err := s.Get(ctx, testGroup)
			step <- err
			return worker.Outcome{Failure: core.Errorf(core.CodeRecipeDeployment, "reworded: %v", err)}, nil
		}))
	id := f.put("A.B/things", "a", time.Hour)
	if err := <-step; err != nil {
		t.Error(err)
	}
	database.Stop(t)
	step <- nil
	if <-step == nil {
		t.Error("Get on the stopped database succeeded, want an error")
	}
	database.Restart(t)
	if op := f.await(id); op.State != core.StateSucceeded || op.Attempts != 1 {
		t.Errorf("the operation is %s after %d attempts (%v), want Succeeded after one", op.State, op.Attempts, op.Error)
	}
}
