// Package observe wraps the store, recipe drivers and targets with metrics and tracing. The wrappers pass calls
// through unchanged, except that they attach the caller's trace context to new operations.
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

// Store wraps a store with metrics and tracing.
type Store struct {
	store.Store
	m   *telemetry.Metrics
	now func() time.Time
	// probe is the replica name that Writable uses for its test write.
	probe string

	mu sync.Mutex
	// lastWrite is the time of the last successful write. lastWriteFailed is true if the most recent write
	// failed.
	lastWrite       time.Time
	lastWriteFailed bool
}

// NewStore instruments s. replica identifies this process among those that share the store.
func NewStore(s store.Store, m *telemetry.Metrics, replica string) *Store {
	return &Store{Store: s, m: m, now: time.Now, probe: "probe of " + replica}
}

// Now returns the time of the wrapped store's clock; see [store.ClockOf].
func (s *Store) Now() time.Time { return store.ClockOf(s.Store)() }

// startRead starts measuring a call. The returned function finishes the measurement and returns its argument.
func (s *Store) startRead(ctx context.Context, call string) (context.Context, func(error) error) {
	start := s.now()
	ctx, span := telemetry.StartIfRecording(ctx, "store "+call)
	return ctx, func(err error) error {
		span.End(ignoreExpected(err))
		s.m.ObserveStoreCall(call, err, s.now().Sub(start))
		return err
	}
}

func (s *Store) startWrite(ctx context.Context, call string) (context.Context, func(error) error) {
	ctx, done := s.startRead(ctx, call)
	return ctx, func(err error) error {
		s.recordWrite(ctx, err)
		return done(err)
	}
}

// recordWrite records whether the store is writable. It ignores rejected requests and canceled callers, because
// neither shows whether a write can succeed.
func (s *Store) recordWrite(ctx context.Context, err error) {
	if err != nil && !core.IsCode(err, core.CodeUnavailable) || err != nil && ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastWriteFailed = err != nil; !s.lastWriteFailed {
		s.lastWrite = s.now()
	}
}

// recordRowsWritten is like recordWrite, but also ignores successful calls that changed no rows.
func (s *Store) recordRowsWritten(ctx context.Context, rows int, err error) {
	if rows > 0 || err != nil {
		s.recordWrite(ctx, err)
	}
}

// ignoreExpected returns nil for errors that are normal responses rather than store failures.
func ignoreExpected(err error) error {
	for _, c := range []core.Code{core.CodeNotFound, core.CodeConflict, core.CodeNameConflict, store.CodeChanged} {
		if core.IsCode(err, c) {
			return nil
		}
	}
	return err
}

// writableTTL is how long the store is assumed to be writable after a successful write.
const writableTTL = 5 * time.Second

// Writable returns an error if the store cannot be written. Unless a write succeeded recently, it probes by
// adding and removing a replica row.
func (s *Store) Writable(ctx context.Context) error {
	if disk, ok := s.Store.(store.SpaceChecker); ok {
		if err := disk.CheckSpace(ctx); err != nil {
			return err
		}
	}
	s.mu.Lock()
	known := !s.lastWriteFailed && s.now().Sub(s.lastWrite) < writableTTL
	s.mu.Unlock()
	if known {
		return nil
	}
	// The probe acknowledges every keyset version, so that it never blocks a rotation.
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
	w.Operation = withTrace(ctx, w.Operation)
	ctx, done := s.startWrite(ctx, "Accept")
	r, err := s.Store.Accept(ctx, w)
	if done(err) == nil && w.Operation != nil {
		s.m.OperationAccepted(*w.Operation)
	}
	return r, err
}

// AcceptDelete implements [store.Writer].
func (s *Store) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	d.Operation = withTrace(ctx, d.Operation)
	ctx, done := s.startWrite(ctx, "AcceptDelete")
	r, err := s.Store.AcceptDelete(ctx, d)
	if done(err) == nil && d.Operation != nil {
		s.m.OperationAccepted(*d.Operation)
	}
	return r, err
}

func withTrace(ctx context.Context, op *core.Operation) *core.Operation {
	if op == nil || op.Trace != "" {
		return op
	}
	parent := telemetry.Traceparent(ctx)
	if parent == "" {
		return op
	}
	c := *op // Do not modify the caller's operation.
	c.Trace = parent
	return &c
}

// Get implements [store.Reader].
func (s *Store) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	ctx, done := s.startRead(ctx, "Get")
	r, op, err := s.Store.Get(ctx, id)
	return r, op, done(err)
}

// List implements [store.Reader].
func (s *Store) List(ctx context.Context, q store.Query) (store.Page, error) {
	ctx, done := s.startRead(ctx, "List")
	p, err := s.Store.List(ctx, q)
	return p, done(err)
}

// Graph implements [store.Reader].
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	ctx, done := s.startRead(ctx, "Graph")
	g, err := s.Store.Graph(ctx, root)
	return g, done(err)
}

// Lease implements [store.Queue]. It creates no span, because each leased operation belongs to its own trace.
func (s *Store) Lease(ctx context.Context, l store.Lease) ([]store.Leased, error) {
	start := s.now()
	leased, err := s.Store.Lease(ctx, l)
	s.recordRowsWritten(ctx, len(leased), err)
	s.m.ObserveStoreCall("Lease", err, s.now().Sub(start))
	return leased, err
}

// Renew implements [store.Queue].
func (s *Store) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	start := s.now()
	err := s.Store.Renew(ctx, op, fence, until)
	s.recordWrite(ctx, err)
	s.m.ObserveStoreCall("Renew", err, s.now().Sub(start))
	return err
}

// RenewProgramLease implements [store.ProgramLeases]. It is counted as a call of Renew.
func (s *Store) RenewProgramLease(ctx context.Context, op string, fence int64, until time.Time) error {
	start := s.now()
	err := s.Store.RenewProgramLease(ctx, op, fence, until)
	s.recordWrite(ctx, err)
	s.m.ObserveStoreCall("Renew", err, s.now().Sub(start))
	return err
}

// Progress implements [store.Queue].
func (s *Store) Progress(ctx context.Context, op string, fence int64, state core.State) error {
	ctx, done := s.startWrite(ctx, "Progress")
	return done(s.Store.Progress(ctx, op, fence, state))
}

// Release implements [store.Queue].
func (s *Store) Release(ctx context.Context, op string, fence int64) error {
	ctx, done := s.startWrite(ctx, "Release")
	return done(s.Store.Release(ctx, op, fence))
}

// SetBlame implements [store.Queue].
func (s *Store) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	ctx, done := s.startWrite(ctx, "SetBlame")
	return done(s.Store.SetBlame(ctx, op, fence, blame))
}

// Park implements [store.Queue].
func (s *Store) Park(ctx context.Context, op string, fence int64) error {
	ctx, done := s.startWrite(ctx, "Park")
	return done(s.Store.Park(ctx, op, fence))
}

// SaveOutputs implements [store.Queue].
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	ctx, done := s.startWrite(ctx, "SaveOutputs")
	return done(s.Store.SaveOutputs(ctx, op, fence, put, drop))
}

// Append implements [store.Queue].
func (s *Store) Append(ctx context.Context, op string, fence int64, messages []store.Message) error {
	ctx, done := s.startWrite(ctx, "Append")
	return done(s.Store.Append(ctx, op, fence, messages))
}

// End implements [store.Queue].
func (s *Store) End(ctx context.Context, e store.Ending) error {
	ctx, done := s.startWrite(ctx, "End")
	return done(s.Store.End(ctx, e))
}

// Cancel implements [store.Queue]. An unleased operation finishes immediately, so it is counted here.
func (s *Store) Cancel(ctx context.Context, c store.Cancel) (core.Operation, error) {
	ctx, done := s.startWrite(ctx, "Cancel")
	op, err := s.Store.Cancel(ctx, c)
	if done(err) == nil && op.State.Terminal() {
		s.m.OperationCompleted(op, op.State, s.Now())
	}
	return op, err
}

// Expire implements [store.Queue].
func (s *Store) Expire(ctx context.Context, e store.Expiry) ([]core.Operation, error) {
	start := s.now()
	ops, err := s.Store.Expire(ctx, e)
	s.recordRowsWritten(ctx, len(ops), err)
	s.m.ObserveStoreCall("Expire", err, s.now().Sub(start))
	for _, op := range ops {
		s.m.OperationCompleted(op, op.State, s.Now())
	}
	return ops, err
}

// Sweep implements [store.History].
func (s *Store) Sweep(ctx context.Context, w store.Sweep) (int, error) {
	start := s.now()
	n, err := s.Store.Sweep(ctx, w)
	s.recordRowsWritten(ctx, n, err)
	s.m.ObserveStoreCall("Sweep", err, s.now().Sub(start))
	s.m.CountSwept(n)
	return n, err
}

// Reseal implements [store.Keysets].
func (s *Store) Reseal(ctx context.Context, r store.ResealRequest) error {
	start := s.now()
	err := s.Store.Reseal(ctx, r)
	s.recordWrite(ctx, err)
	s.m.ObserveStoreCall("Reseal", err, s.now().Sub(start))
	s.m.CountReseal(r.Unreadable, err)
	return err
}

// Heartbeat implements [store.Keysets].
func (s *Store) Heartbeat(ctx context.Context, r store.Replica) error {
	start := s.now()
	err := s.Store.Heartbeat(ctx, r)
	s.recordWrite(ctx, err)
	s.m.ObserveStoreCall("Heartbeat", err, s.now().Sub(start))
	return err
}

// Purge implements [store.Purger]. It does nothing if the wrapped store cannot purge.
func (s *Store) Purge(ctx context.Context) error {
	p, ok := s.Store.(store.Purger)
	if !ok {
		return nil
	}
	ctx, done := s.startRead(ctx, "Purge")
	return done(p.Purge(ctx))
}
