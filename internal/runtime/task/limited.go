package task

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// Limited runs a limited number of functions at a time. The first error or panic cancels the others.
type Limited struct{ group *errgroup.Group }

// WithLimit returns an empty set of functions, and the context for them.
func WithLimit(ctx context.Context, n int) (Limited, context.Context) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(n)
	return Limited{group}, ctx
}

// Go waits for a free place, and then runs work in a goroutine.
func (l Limited) Go(work func() error) { l.group.Go(func() error { return Catch(work) }) }

// Wait waits for all functions and returns the first error.
func (l Limited) Wait() error { return l.group.Wait() }
