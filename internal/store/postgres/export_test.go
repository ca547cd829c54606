package postgres

import (
	"context"
	"net"

	"github.com/radial-project/radial/internal/core"
)

// WithDial returns options that open connections with dial.
func (o Options) WithDial(dial func(ctx context.Context, network, address string) (net.Conn, error)) Options {
	o.dial = dial
	return o
}

// Trace calls f for every statement of subsequent writes.
func (s *Store) Trace(f func(string)) { s.trace = f }

// InsertChanges lets tests write to the feed directly.
const InsertChanges = insertChanges

// Transact runs fn in a transaction. flush sends the statements that exec has queued.
func (s *Store) Transact(ctx context.Context, fn func(exec func(string, ...any), flush func() error) error) error {
	return s.write(ctx, func(t *tx) error { return fn(t.Exec, t.Flush) })
}

const SeqsPerXID = seqsPerXID

// HoldGets makes calls of Get wait as if another were in progress.
func (s *Store) HoldGets() { s.gets.join(core.ID{}) }

// GetBatch queues calls of Get behind another, and returns the results of their batches.
func (s *Store) GetBatch(ids []core.ID) (resources []core.Resource, live []*core.Operation) {
	s.HoldGets()
	var calls []*getCall
	for _, id := range ids {
		calls = append(calls, s.gets.join(id))
	}
	s.startGets()
	for _, c := range calls {
		<-c.done
		resources, live = append(resources, c.resource), append(live, c.live)
	}
	return resources, live
}
