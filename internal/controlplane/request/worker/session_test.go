//go:build integration

package worker_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// sessionCounter signals each session that opens.
type sessionCounter struct {
	store.Store
	opened chan struct{}
}

func (c sessionCounter) HoldSession(ctx context.Context, s store.Session) error {
	opened := s.Opened
	s.Opened = func() { opened(); c.opened <- struct{}{} }
	return c.Store.HoldSession(ctx, s)
}

// startReplica runs a pool with a session and a lease that outlasts the test. It returns once the session is open.
func (f *fixture) startReplica(name string, c worker.ControllerFunc) {
	sessions := sessionCounter{f.s, make(chan struct{}, 100)}
	f.startPool(worker.Options{Queue: sessions, Reader: f.s, Worker: name, Lease: time.Hour, FastTakeover: true}, c)
	<-sessions.opened
}

// cutOff is a replica that can lose all of its connections to the database.
type cutOff struct {
	*fixture
	database *pgtest.Server
	dsn      string
}

func newCutOff(t *testing.T) cutOff {
	database := pgtest.Start(t)
	database.Exec(t, "postgres", `CREATE ROLE cut SUPERUSER LOGIN`)
	dsn := database.Database(t)
	return cutOff{newPostgresFixture(t, dsn+" user=cut"), database, dsn}
}

func (c cutOff) disconnect() {
	c.database.Exec(c.t, "postgres", `ALTER ROLE cut NOLOGIN`)
	c.database.Exec(c.t, "postgres", `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'cut'`)
}

func TestReplicaWithoutASessionStopsBeforeItIsTakenOver(t *testing.T) {
	t.Parallel()
	first := newCutOff(t)
	var running atomic.Bool
	started := make(chan struct{})
	first.startReplica("first", func(ctx context.Context, _ *worker.Job) (worker.Outcome, error) {
		running.Store(true)
		defer running.Store(false)
		close(started)
		<-ctx.Done()
		return worker.Outcome{}, ctx.Err()
	})
	id := first.put("A.B/things", "a", time.Hour)
	<-started
	second := newPostgresFixture(t, first.dsn)
	second.startReplica("second", func(context.Context, *worker.Job) (worker.Outcome, error) {
		if running.Load() {
			t.Error("the operation runs in both replicas")
		}
		return worker.Outcome{}, nil
	})
	first.disconnect()
	if op := second.await(id); op.State != core.StateSucceeded || op.Crashes != 1 {
		t.Errorf("the operation is %s after %d crashes, want Succeeded after one", op.State, op.Crashes)
	}
}

func TestOperationPausesWithoutASessionAndKeepsItsLease(t *testing.T) {
	t.Parallel()
	f := newCutOff(t)
	var runs atomic.Int64
	step := make(chan struct{})
	f.startReplica("only", func(ctx context.Context, _ *worker.Job) (worker.Outcome, error) {
		if runs.Add(1) > 1 {
			return worker.Outcome{}, nil
		}
		step <- struct{}{}
		<-ctx.Done()
		step <- struct{}{}
		return worker.Outcome{}, ctx.Err()
	})
	id := f.put("A.B/things", "a", time.Hour)
	<-step
	f.disconnect()
	<-step
	f.database.Exec(t, "postgres", `ALTER ROLE cut LOGIN`)
	if op := f.await(id); op.State != core.StateSucceeded || op.Attempts != 1 || runs.Load() != 2 {
		t.Errorf("the operation is %s after %d attempts and %d runs, want Succeeded after one and two", op.State, op.Attempts, runs.Load())
	}
}
