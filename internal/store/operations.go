package store

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// History queries and prunes current and past operations.
type History interface {
	// Operations returns a page of operations, most recently accepted first. Reading all pages returns each
	// matching operation that existed at the start exactly once.
	Operations(ctx context.Context, q OperationQuery) (OperationPage, error)
	// Messages returns, in order, up to limit messages of an operation whose Seq is greater than after. A limit
	// of 0 means no limit. It returns NotFound for an unknown operation.
	Messages(ctx context.Context, op string, after int64, limit int) ([]Message, error)
	// Counts returns the queue statistics at the given time. It does not scan finished operations.
	Counts(ctx context.Context, now time.Time) (Counts, error)
	// Sweep deletes up to s.Limit expired rows of each kind in one transaction and returns the total. If that
	// reaches the limit, more rows may remain.
	Sweep(ctx context.Context, s Sweep) (int, error)
}

// OperationQuery selects operations. Zero fields match everything.
type OperationQuery struct {
	Resource core.ID
	// Group matches [core.Operation.Group] exactly.
	Group string
	// Parent selects the children of this operation.
	Parent string
	// Live excludes finished operations.
	Live bool
	// Limit is the maximum page size; 0 means no limit.
	Limit int
	// After is the opaque Next token of the previous page.
	After string
}

// OperationPage is one page of operations. Next is empty on the last page.
type OperationPage struct {
	Operations []core.Operation
	Next       string
}

// Message is one line of an operation's log. It never contains a secret.
type Message struct {
	// Seq numbers the messages of an operation from 1, across all of its workers.
	Seq  int64
	Time time.Time
	Text string
}

// Counts holds statistics about live operations.
type Counts struct {
	// Waiting operations can be leased, Leased ones have a worker, and Parked ones wait for their children.
	Waiting, Leased, Parked int
	// States counts all live operations by state.
	States map[core.State]int
	// Oldest is the time at which the oldest waiting operation was accepted, or zero if none is waiting.
	Oldest time.Time
}

// These are the default retention periods of finished operations and audit records.
const (
	DefaultOperationRetention = 7 * 24 * time.Hour
	DefaultAuditRetention     = 90 * 24 * time.Hour
)

// Sweep selects the rows that [History.Sweep] deletes. A zero time selects nothing.
type Sweep struct {
	// Operations selects the operations that finished before this time, with their messages. Live operations
	// are never deleted.
	Operations time.Time
	// Audit selects the audit records from before this time.
	Audit time.Time
	Limit int
}

// Cancel is a request to cancel an operation.
type Cancel struct {
	Operation string
	// Error is stored in the canceled operation. It names the requester and must not contain a secret.
	Error *core.Error
	Now   time.Time
}

// Expiry is a request to cancel operations that are past their deadline.
type Expiry struct {
	// Error is stored in each expired operation.
	Error *core.Error
	Now   time.Time
	Limit int
}
