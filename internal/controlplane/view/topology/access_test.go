package topology_test

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/server"
)

// newServer returns another API server on a store, which stops with the test.
func newServer(t *testing.T, o server.Options) (*server.Server, error) {
	s, err := server.New(t.Context(), o)
	if err == nil {
		context.AfterFunc(t.Context(), s.Stop)
	}
	return s, err
}
