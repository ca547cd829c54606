package recipe

import (
	"context"
	"maps"
	"sync"
)

// TagResetState accepts the loss of the state of a resource's recipe. Its value is the token that the driver's error
// names.
//
//radial:tag on resources; by users
const TagResetState = "radapp.io/reset-state"

// StateStore holds the values that a driver needs between the runs for one resource. They may contain secrets, and are
// deleted with the resource. An undeletion brings back only [GeneratedState], unless the driver saves others.
type StateStore interface {
	// Read returns a value, or nil if there is none.
	Read(ctx context.Context, name string) ([]byte, error)
	// Write stores the values atomically, and deletes those that are nil. It returns OperationFenced if another run has
	// taken over the resource.
	Write(ctx context.Context, values map[string][]byte) error
}

// NewMemoryState returns a StateStore for runs without a control plane.
func NewMemoryState() StateStore { return &memoryState{values: map[string][]byte{}} }

type memoryState struct {
	mu     sync.Mutex
	values map[string][]byte
}

func (m *memoryState) Read(_ context.Context, name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.values[name], nil
}

func (m *memoryState) Write(_ context.Context, values map[string][]byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.Copy(m.values, values)
	return nil
}
