package sqlite

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// A read that needed one more connection than its transactions hold could deadlock with other reads.
func TestFirstGraphsNeedNoSpareConnection(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	defer cancel()
	s := openStore(t, Options{})
	s.reads.SetMaxOpenConns(2)
	if _, err := s.Graph(ctx, planeID); err != nil {
		t.Errorf("Graph with two connections: %v", err)
	}
}
