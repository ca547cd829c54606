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

type readinessKey struct{}

// WithReadiness returns a context in which [AwaitReadiness] reports to count. That receives 1 when a wait begins, and -1 when it ends.
func WithReadiness(ctx context.Context, count func(delta int)) context.Context {
	return context.WithValue(ctx, readinessKey{}, count)
}

// AwaitReadiness tells the operation of ctx that it waits for a written object to become ready, until the caller calls end. Nothing is
// lost if such a wait is canceled, so a newer request may supersede an operation that has nothing else to do.
func AwaitReadiness(ctx context.Context) (end func()) {
	count, ok := ctx.Value(readinessKey{}).(func(int))
	if !ok {
		return func() {}
	}
	count(1)
	return func() { count(-1) }
}
