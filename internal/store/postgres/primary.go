package postgres

import (
	"context"
	"sync"
	"sync/atomic"
)

// isReadOnly is true on a standby, and on a former primary that was made read-only.
const isReadOnly = `current_setting('transaction_read_only')::boolean`

// primary follows a switchover in which the former primary keeps its connections open. Reads on those would succeed with stale
// data for ever, so the feed's reader replaces all connections as long as any leads to a read-only server.
type primary struct {
	// lost is set when a connection is found to be read-only, and cleared when the connections are replaced.
	lost atomic.Bool
	// holders has the cancel functions of the callers that hold a connection outside the pools.
	holders sync.Map
}

// untilLost returns a context that also ends when the connections must be replaced.
func (p *primary) untilLost(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	p.holders.Store(&cancel, nil)
	return ctx, func() {
		p.holders.Delete(&cancel)
		cancel(nil)
	}
}

// interrupt ends the contexts of untilLost.
func (p *primary) interrupt(cause error) {
	for cancel := range p.holders.Range {
		(*cancel.(*context.CancelCauseFunc))(cause)
	}
}
