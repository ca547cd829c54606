// Package observe puts itself between a room and a contract of another, and
// measures and traces what passes: the store, the drivers of recipes, the
// targets. It changes nothing of what passes, but for the trace that an
// operation carries.
package observe

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
)

// Store is a store whose calls are measured.
type Store struct {
	store.Store
	m   *telemetry.Metrics
	now func() time.Time
	// probe is the name under which Writable writes.
	probe string

	mu sync.Mutex
	// written is when a write was last known to have reached the disk; failed
	// says that the last one did not.
	written time.Time
	failed  bool
}

// NewStore measures a store. replica names this process among those of the
// store.
func NewStore(s store.Store, m *telemetry.Metrics, replica string) *Store {
	return &Store{Store: s, m: m, now: time.Now, probe: "probe of " + replica}
}

// Now returns the time by the clock of the measured store; see [store.ClockOf].
func (s *Store) Now() time.Time { return store.ClockOf(s.Store)() }

// read and write measure one call, until the returned function is given its error, which it passes on.
func (s *Store) read(ctx context.Context, call string) (context.Context, func(error) error) {
	begun := s.now()
	ctx, span := telemetry.Step(ctx, "store "+call)
	return ctx, func(err error) error {
		span.End(unexpected(err))
		s.m.Store(call, err, s.now().Sub(begun))
		return err
	}
}

func (s *Store) write(ctx context.Context, call string) (context.Context, func(error) error) {
	ctx, done := s.read(ctx, call)
	return ctx, func(err error) error {
		s.wrote(ctx, err)
		return done(err)
	}
}

// wrote remembers whether the store could be written. A refusal says that it
// could be asked, which is not the same; a caller that went away says nothing.
func (s *Store) wrote(ctx context.Context, err error) {
	if err != nil && !core.IsCode(err, core.CodeUnavailable) || err != nil && ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed = err != nil; !s.failed {
		s.written = s.now()
	}
}

// wroteRows is wrote for a call that may find nothing to change, which proves nothing.
func (s *Store) wroteRows(ctx context.Context, rows int, err error) {
	if rows > 0 || err != nil {
		s.wrote(ctx, err)
	}
}

// unexpected leaves out the answers that are no fault of the store.
func unexpected(err error) error {
	for _, c := range []core.Code{core.CodeNotFound, core.CodeConflict, core.CodeNameConflict, store.Changed} {
		if core.IsCode(err, c) {
			return nil
		}
	}
	return err
}

// fresh is for how long a write that succeeded proves that the next one will.
const fresh = 5 * time.Second

// Writable reports whether the store can be written now. It writes only when
// no other write has shown that of late: a replica that is gone at once.
func (s *Store) Writable(ctx context.Context) error {
	if disk, ok := s.Store.(store.SpaceChecker); ok {
		if err := disk.CheckSpace(ctx); err != nil {
			return err
		}
	}
	s.mu.Lock()
	known := !s.failed && s.now().Sub(s.written) < fresh
	s.mu.Unlock()
	if known {
		return nil
	}
	// No rotation waits for a replica that has acknowledged every version.
	at := s.Now()
	err := s.Heartbeat(ctx, store.Replica{Name: s.probe, Started: at, Seen: at, Keyset: math.MaxInt64})
	if err == nil {
		err = s.RemoveReplica(ctx, s.probe)
	}
	return err
}

// Accept implements [store.Writer]. The operation carries the caller's trace to
// its worker.
func (s *Store) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	w.Operation = traced(ctx, w.Operation)
	ctx, done := s.write(ctx, "Accept")
	r, err := s.Store.Accept(ctx, w)
	if done(err) == nil && w.Operation != nil {
		s.m.Accepted(*w.Operation)
	}
	return r, err
}

// AcceptDelete implements [store.Writer].
func (s *Store) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	d.Operation = traced(ctx, d.Operation)
	ctx, done := s.write(ctx, "AcceptDelete")
	r, err := s.Store.AcceptDelete(ctx, d)
	if done(err) == nil && d.Operation != nil {
		s.m.Accepted(*d.Operation)
	}
	return r, err
}

func traced(ctx context.Context, op *core.Operation) *core.Operation {
	if op == nil || op.Trace != "" {
		return op
	}
	parent := telemetry.Traceparent(ctx)
	if parent == "" {
		return op
	}
	c := *op // the caller's own stays as it is
	c.Trace = parent
	return &c
}

// Get implements [store.Reader].
func (s *Store) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	ctx, done := s.read(ctx, "Get")
	r, op, err := s.Store.Get(ctx, id)
	return r, op, done(err)
}

// List implements [store.Reader].
func (s *Store) List(ctx context.Context, q store.Query) (store.Page, error) {
	ctx, done := s.read(ctx, "List")
	p, err := s.Store.List(ctx, q)
	return p, done(err)
}

// Graph implements [store.Reader].
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	ctx, done := s.read(ctx, "Graph")
	g, err := s.Store.Graph(ctx, root)
	return g, done(err)
}

// Lease implements [store.Queue]. It belongs to no trace: those of the
// operations that it answers begin elsewhere.
func (s *Store) Lease(ctx context.Context, l store.Lease) ([]store.Leased, error) {
	begun := s.now()
	leased, err := s.Store.Lease(ctx, l)
	s.wroteRows(ctx, len(leased), err)
	s.m.Store("Lease", err, s.now().Sub(begun))
	return leased, err
}

// Renew implements [store.Queue].
func (s *Store) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	begun := s.now()
	err := s.Store.Renew(ctx, op, fence, until)
	s.wrote(ctx, err)
	s.m.Store("Renew", err, s.now().Sub(begun))
	return err
}

// Progress implements [store.Queue].
func (s *Store) Progress(ctx context.Context, op string, fence int64, state core.State) error {
	ctx, done := s.write(ctx, "Progress")
	return done(s.Store.Progress(ctx, op, fence, state))
}

// Release implements [store.Queue].
func (s *Store) Release(ctx context.Context, op string, fence int64) error {
	ctx, done := s.write(ctx, "Release")
	return done(s.Store.Release(ctx, op, fence))
}

// SetBlame implements [store.Queue].
func (s *Store) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	ctx, done := s.write(ctx, "SetBlame")
	return done(s.Store.SetBlame(ctx, op, fence, blame))
}

// Park implements [store.Queue].
func (s *Store) Park(ctx context.Context, op string, fence int64) error {
	ctx, done := s.write(ctx, "Park")
	return done(s.Store.Park(ctx, op, fence))
}

// SaveOutputs implements [store.Queue].
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	ctx, done := s.write(ctx, "SaveOutputs")
	return done(s.Store.SaveOutputs(ctx, op, fence, put, drop))
}

// Append implements [store.Queue].
func (s *Store) Append(ctx context.Context, op string, fence int64, messages []store.Message) error {
	ctx, done := s.write(ctx, "Append")
	return done(s.Store.Append(ctx, op, fence, messages))
}

// End implements [store.Queue].
func (s *Store) End(ctx context.Context, e store.Ending) error {
	ctx, done := s.write(ctx, "End")
	return done(s.Store.End(ctx, e))
}

// Cancel implements [store.Queue]. What no worker held has ended by it.
func (s *Store) Cancel(ctx context.Context, c store.Cancel) (core.Operation, error) {
	ctx, done := s.write(ctx, "Cancel")
	op, err := s.Store.Cancel(ctx, c)
	if done(err) == nil && op.State.Terminal() {
		s.m.Ended(op, op.State, s.Now())
	}
	return op, err
}

// Expire implements [store.Queue].
func (s *Store) Expire(ctx context.Context, e store.Expiry) ([]core.Operation, error) {
	begun := s.now()
	ops, err := s.Store.Expire(ctx, e)
	s.wroteRows(ctx, len(ops), err)
	s.m.Store("Expire", err, s.now().Sub(begun))
	for _, op := range ops {
		s.m.Ended(op, op.State, s.Now())
	}
	return ops, err
}

// Sweep implements [store.History].
func (s *Store) Sweep(ctx context.Context, w store.Sweep) (int, error) {
	begun := s.now()
	n, err := s.Store.Sweep(ctx, w)
	s.wroteRows(ctx, n, err)
	s.m.Store("Sweep", err, s.now().Sub(begun))
	s.m.Swept(n)
	return n, err
}

// Reseal implements [store.Keysets].
func (s *Store) Reseal(ctx context.Context, r store.Resealing) error {
	begun := s.now()
	err := s.Store.Reseal(ctx, r)
	s.wrote(ctx, err)
	s.m.Store("Reseal", err, s.now().Sub(begun))
	s.m.Resealed(r.Unreadable, err)
	return err
}

// Heartbeat implements [store.Keysets].
func (s *Store) Heartbeat(ctx context.Context, r store.Replica) error {
	begun := s.now()
	err := s.Store.Heartbeat(ctx, r)
	s.wrote(ctx, err)
	s.m.Store("Heartbeat", err, s.now().Sub(begun))
	return err
}

// Purge implements [store.Purger] where the store does.
func (s *Store) Purge(ctx context.Context) error {
	p, ok := s.Store.(store.Purger)
	if !ok {
		return nil
	}
	ctx, done := s.read(ctx, "Purge")
	return done(p.Purge(ctx))
}
