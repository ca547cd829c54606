package core

import (
	"context"
	"time"
)

// Activity counts the goroutines of one operation that have work to do. While
// there are none, the operation needs no worker.
type Activity interface {
	// Begin increments the count. It blocks until the operation has a worker or is being stopped.
	Begin()
	// End decrements the count.
	End()
}

type activityKey struct{}

// WithActivity returns a context in which [Wait], [Pause] and [Begin] report to a.
// The calling goroutine must already be counted.
func WithActivity(ctx context.Context, a Activity) context.Context {
	return context.WithValue(ctx, activityKey{}, a)
}

// Wait calls wait, which blocks until something happens elsewhere and does little
// work of its own. Meanwhile the calling goroutine needs no worker. The caller
// must hold no lock that another operation may need: that operation could hold
// the worker which Wait needs in order to return.
func Wait(ctx context.Context, wait func(context.Context) error) error {
	a, ok := ctx.Value(activityKey{}).(Activity)
	if !ok {
		return wait(ctx)
	}
	a.End()
	defer a.Begin()
	return wait(WithActivity(ctx, nil))
}

// Begin counts a goroutine that is about to start as active work of the operation of ctx, so that the operation keeps its
// worker while its other goroutines wait. That goroutine calls end when it has finished.
func Begin(ctx context.Context) (end func()) {
	a, ok := ctx.Value(activityKey{}).(Activity)
	if !ok {
		return func() {}
	}
	a.Begin()
	return a.End
}

// Pause sleeps for d inside a [Wait]. If ctx is done first, it returns the context's cause.
func Pause(ctx context.Context, d time.Duration) error {
	return Wait(ctx, func(ctx context.Context) error { return Sleep(ctx, d) })
}
