//go:build integration

package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// sessions runs the sessions of several workers on one database.
type sessions struct {
	*testing.T
	s store.Store
}

func newSessions(t *testing.T) sessions {
	s := openAt(t, pgtest.Database(t))
	write(t, s, core.ID{Plane: core.GroupID("g").Plane}, core.GroupID("g"))
	return sessions{t, s}
}

// hold opens a session. The channel signals its calls of Departed.
func (s sessions) hold(session store.Session) (departed <-chan struct{}, end func()) {
	opened, done, signals := make(chan struct{}), make(chan error), make(chan struct{}, 100)
	session.Opened, session.Departed = func() { close(opened) }, func() { signals <- struct{}{} }
	ctx, cancel := context.WithCancel(s.Context())
	go func() {
		done <- s.s.HoldSession(ctx, session)
		close(done)
	}()
	select {
	case <-opened:
	case err := <-done:
		s.Fatal(err)
	}
	end = func() { cancel(); <-done }
	s.Cleanup(end)
	return signals, end
}

// lease gives a worker an operation, whose id is the worker's name, for a day.
func (s sessions) lease(worker string) {
	w := put(resource("g", worker), worker)
	w.Lease = &store.FirstLease{Worker: worker, Until: time.Now().Add(24 * time.Hour)}
	if _, err := s.s.Accept(s.Context(), w); err != nil {
		s.Fatal(err)
	}
}

func (s sessions) wantShortened(want bool, workers ...string) {
	s.Helper()
	for _, worker := range workers {
		op, err := s.s.Operation(s.Context(), worker)
		if left := time.Until(op.LeaseUntil); err != nil || op.LeaseUntil.IsZero() || left <= store.SessionGrace != want {
			s.Errorf("the lease of %s lasts another %s (%v), want it shortened: %t", worker, left, err, want)
		}
	}
}

const (
	alive   = store.SessionPrefix + "alive"
	leaving = store.SessionPrefix + "leaving"
	watcher = store.SessionPrefix + "watcher"
)

func TestOnlyTheLeasesOfAnEndedSessionAreShortened(t *testing.T) {
	t.Parallel()
	s := newSessions(t)
	s.hold(store.Session{Worker: alive})
	_, end := s.hold(store.Session{Worker: leaving})
	departed, _ := s.hold(store.Session{Worker: watcher})
	for _, worker := range []string{alive, leaving, watcher, "without-session"} {
		s.lease(worker)
	}
	end()
	<-departed
	s.wantShortened(true, leaving)
	s.wantShortened(false, alive, watcher, "without-session")

	s.hold(store.Session{Worker: leaving, Restore: time.Now().Add(time.Hour)})
	s.wantShortened(false, leaving)
}

func TestOnlyAFirstSessionShortensTheLeasesOfWorkersThatItNeverSaw(t *testing.T) {
	t.Parallel()
	s := newSessions(t)
	s.lease(leaving)
	s.hold(store.Session{Worker: alive})
	s.wantShortened(false, leaving)
	s.hold(store.Session{Worker: watcher, First: true})
	s.wantShortened(true, leaving)
}

func TestTheEndOfASessionDoesNotShortenAProgramLease(t *testing.T) {
	t.Parallel()
	s := newSessions(t)
	s.lease(leaving)
	if err := s.s.RenewProgramLease(t.Context(), leaving, 1, time.Now().Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	s.hold(store.Session{Worker: watcher, First: true})
	s.wantShortened(false, leaving)
}

func TestProgramLeaseShowsWhetherItsWorkerHasASession(t *testing.T) {
	t.Parallel()
	s := newSessions(t)
	s.hold(store.Session{Worker: alive})
	s.hold(store.Session{Worker: watcher})
	for _, worker := range []string{alive, watcher, leaving} {
		s.lease(worker)
		if err := s.s.RenewProgramLease(t.Context(), worker, 1, time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	leases, err := s.s.ListProgramLeases(t.Context())
	if err != nil || len(leases) != 3 {
		t.Fatalf("got %v and error %v, want three leases", leases, err)
	}
	for _, l := range leases {
		if l.HasSession != (l.Operation != leaving) {
			t.Errorf("%s has a session: %t", l.Operation, l.HasSession)
		}
	}
}
