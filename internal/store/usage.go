package store

import (
	"context"
	"time"
)

// Usage reports how much of the store each tenant occupies. It is read in pages,
// so that no statement takes long, however large the store is.
type Usage interface {
	// ResourceSizes returns up to limit resources whose keys come after the given
	// one, in the order of their keys.
	ResourceSizes(ctx context.Context, after string, limit int) ([]ResourceSize, error)
	// OperationSizes returns up to limit operations whose Seq is less than before, most recently accepted
	// first.
	OperationSizes(ctx context.Context, before int64, limit int) ([]OperationSize, error)
	// DeleteOperations deletes operations with their messages. It skips those
	// that are live or unknown.
	DeleteOperations(ctx context.Context, ids []string) error
}

// These constants estimate the size of a row in bytes, excluding its long strings.
const (
	// RowOverhead is added for each resource and each operation.
	RowOverhead = 512
	// DetailOverhead is added for each edge, output and message.
	DetailOverhead = 64
)

// ResourceSize is the estimated size of a resource with its edges and outputs.
type ResourceSize struct {
	Key    string
	Tenant string
	Bytes  int64
}

// OperationSize is the estimated size of an operation with its messages.
type OperationSize struct {
	Seq    int64
	ID     string
	Tenant string
	Bytes  int64
	// Ended is zero while the operation is live.
	Ended time.Time
	// ParentLive is true if the parent operation has not finished.
	ParentLive bool
}
