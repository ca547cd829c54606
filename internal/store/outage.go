package store

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
)

// Outage is the cause of a ServiceUnavailable error that comes from the database rather than from the call. Its
// message is safe to show to clients; [Explain] adds the details that only operators may see.
type Outage struct {
	// Summary says what happened and what to do, without addresses or user names.
	Summary string
	// Location names the database or the file.
	Location string
	// Transient is true if the outage can end without a change of the configuration.
	Transient bool
	// Cause is the driver's error.
	Cause error
}

func (o *Outage) Error() string { return o.Summary }

// Unwrap returns the driver's error.
func (o *Outage) Unwrap() error { return o.Cause }

// Unavailable returns the ServiceUnavailable error for an outage.
func Unavailable(o Outage) error { return core.Errorf(core.CodeUnavailable, "%w", &o) }

// Explain adds the location and the driver's message to an error that an [Outage]
// caused, and returns other errors unchanged. The result is for logs, not for clients.
func Explain(err error) error {
	o, ok := errors.AsType[*Outage](err)
	if !ok {
		return err
	}
	return core.Errorf(core.CodeOf(err), "%w (%s: %v)", err, o.Location, o.Cause)
}

type outageKey struct{}

// OnOutage returns a context in which a store call that fails with an [Outage] calls notify before it returns.
// The owner of the context thus learns of the outage even if intermediate code rewords or redacts the error.
func OnOutage(ctx context.Context, notify func(error)) context.Context {
	return context.WithValue(ctx, outageKey{}, notify)
}

// ReportOutage calls the [OnOutage] callback of ctx if err is an [Outage] and ctx is not done. It returns err.
func ReportOutage(ctx context.Context, err error) error {
	if _, ok := errors.AsType[*Outage](err); ok && ctx.Err() == nil {
		if notify, ok := ctx.Value(outageKey{}).(func(error)); ok {
			notify(err)
		}
	}
	return err
}

// WatchOutages returns a context, and a function that returns the first [Outage] of a store call in it, or nil. The
// [OnOutage] callback of parent is still called.
//
// A preview or a check turns many errors into findings. After an outage these say nothing about its subject, so it
// must return the outage instead.
func WatchOutages(parent context.Context) (ctx context.Context, outage func() error) {
	var first atomic.Pointer[error]
	ctx = OnOutage(parent, func(err error) {
		first.CompareAndSwap(nil, &err)
		_ = ReportOutage(parent, err)
	})
	return ctx, func() error {
		if err := first.Load(); err != nil {
			return *err
		}
		return nil
	}
}

// ErrLocked indicates that another process has locked the store.
var ErrLocked = errors.New("only one process can use the file at a time")

// SpaceChecker is a store in which small writes can succeed although its disk is full.
type SpaceChecker interface {
	// CheckSpace returns an error if a write has found the disk full and it is still full.
	CheckSpace(ctx context.Context) error
}
