package stack

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
)

// Engine is the deployment engine through which a stack reads, creates and deletes resources. [deploy.Engine]
// implements it.
type Engine interface {
	Deploy(ctx context.Context, q deploy.Request) (*deploy.Result, error)
	Preview(ctx context.Context, q deploy.Request) (*deploy.Result, error)
	Survey(ctx context.Context, q deploy.Request) (*deploy.Result, error)

	Apply(ctx context.Context, q applier.Request) (*applier.Result, error)
	Prune(ctx context.Context, q applier.PruneRequest) (*applier.Result, error)
	PreviewPrune(ctx context.Context, q applier.PruneRequest) (*applier.Result, error)
}

// Records stores the records of stacks.
type Records interface {
	// Read returns the current record, or a NotFound error.
	Read(ctx context.Context, id core.ID) (Record, error)
	// List returns all records, sorted by id.
	List(ctx context.Context) ([]Record, error)
	// Open locks a stack for one update. Until the session is closed, other calls fail with a Conflict that
	// names the holder. A new stack is opened with an empty record.
	Open(ctx context.Context, id core.ID) (Session, error)
}

// Session gives access to a locked stack. Every write is fenced: it fails with OperationFenced if the lock was
// lost to another holder.
type Session interface {
	// Context returns a context that is canceled when the lock is lost.
	Context() context.Context
	// Record returns the record that was read under the lock.
	Record() Record
	// Journal returns the current entries of the engine's journal.
	Journal() []core.Output
	// SaveOutputs atomically stores and removes journal entries.
	SaveOutputs(ctx context.Context, put []core.Output, drop []core.ID) error
	// Save replaces the record.
	Save(ctx context.Context, r Record) error
	// Remove deletes the record and the journal.
	Remove(ctx context.Context) error
	// Close unlocks the stack.
	Close() error
}
