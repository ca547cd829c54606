package listwatch

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

// The callbacks of a [Loop] return these errors to direct it.
var (
	// ErrDone ends the loop without an error.
	ErrDone = errors.New("the watch is no longer needed")
	// ErrRelist starts another list, and counts as no failure.
	ErrRelist = errors.New("the objects must be listed again")
	// ErrNotServed is a failure for the reason [NotServed].
	ErrNotServed = errors.New("the cluster does not serve the kind")
	// ErrOverLimit is a failure for the reason [OverLimit].
	ErrOverLimit = errors.New("a limit is exceeded")
)

// Reason is the cause of a failure, which selects the backoff.
type Reason int

const (
	// Outage is any failure that has no other reason.
	Outage Reason = iota
	// NotServed means that the cluster does not have the kind.
	NotServed
	// Unsupported means that the kind cannot be listed or watched.
	Unsupported
	// Forbidden means that a permission is missing.
	Forbidden
	// OverLimit means that the caller cannot afford the objects or the watch.
	OverLimit
)

func reasonOf(err error) Reason {
	switch {
	case errors.Is(err, ErrNotServed), apierrors.IsNotFound(err):
		return NotServed
	case apierrors.IsMethodNotSupported(err):
		return Unsupported
	case apierrors.IsForbidden(err):
		return Forbidden
	case errors.Is(err, ErrOverLimit):
		return OverLimit
	}
	return Outage
}

// defaultBackoff is slower for a cluster that works, because its answer rarely changes.
var defaultBackoff = map[Reason]core.Backoff{
	Outage:      {Initial: 100 * time.Millisecond, Max: 5 * time.Second},
	NotServed:   {Initial: 500 * time.Millisecond, Max: 30 * time.Second},
	Unsupported: {Initial: 500 * time.Millisecond, Max: 30 * time.Second},
	Forbidden:   {Initial: 500 * time.Millisecond, Max: 30 * time.Second},
	OverLimit:   {Initial: 5 * time.Minute, Max: 5 * time.Minute},
}

// minWatch is the time that a watch must last to count as working. A shorter one is followed by a delay and a list.
const minWatch = time.Second

// Failure is a failed request, or the error or panic of a callback.
type Failure struct {
	Reason Reason
	Err    error
	// Repeated is true if the previous attempt has failed too, and no watch has worked since.
	Repeated bool
}

// FallsBack reports whether loops of single namespaces may work where one across the cluster has failed. They are needed until
// that loop calls List with success, which after a missing permission it does only once it may also watch.
func (f Failure) FallsBack() bool {
	return f.Reason == Forbidden || f.Reason == OverLimit || f.Reason == Unsupported
}

// Loop lists objects of type T and then watches them. A watch that the server ends is resumed without a list, and no request is
// sent while one is open. The callbacks run one at a time, and their context lasts until the next failure or list.
type Loop[T metav1.Object] struct {
	// List replaces what the caller knows, and returns the version to watch from. If it is nil or returns "", the watch begins
	// with an event for each existing object, and is never resumed.
	List func(context.Context) (version string, err error)
	// Watch opens a watch. After a missing permission it is also called before List, to probe the permission.
	Watch func(context.Context, metav1.ListOptions) (watch.Interface, error)
	// Changed receives each event.
	Changed func(ctx context.Context, object T, deleted bool) error
	// Failed, if set, receives each failure. The loop retries unless it returns an error.
	Failed func(Failure) error
	// Backoff replaces the default delays for some reasons.
	Backoff map[Reason]core.Backoff
	// Wake, if set, signals that a retry may succeed. It ends any delay except that after an outage or an exceeded limit.
	Wake <-chan struct{}
	// Woken, if set, is called when a watch has opened, and for each signal of Wake while it is open.
	Woken func(context.Context) error
}

// run is the state of [Loop.Run].
type run[T metav1.Object] struct {
	Loop[T]
	// retries counts the attempts since a watch last worked, and last is the failure of the previous one, if any.
	retries int
	last    Failure
	// rechecks is true if the next attempt is a recheck; see [IsRecheck].
	rechecks bool
}

type recheckKey struct{}

// IsRecheck reports whether a request only checks again for a kind or a permission that has been missing for a while. Its transport may
// answer with a refusal or a discovery document that is some seconds old.
func IsRecheck(ctx context.Context) bool { return ctx.Value(recheckKey{}) != nil }

// Run returns nil after [ErrDone], and otherwise the error of Failed or the cause of ctx.
func (l Loop[T]) Run(ctx context.Context) error {
	for r := (run[T]{Loop: l}); ; r.retries++ {
		switch err := task.Catch(func() error { return r.attempt(ctx) }); {
		case errors.Is(err, ErrDone):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, ErrRelist):
			r.retries, r.last = 0, Failure{}
		case err == nil:
			r.last = Failure{}
		default:
			r.last = Failure{Reason: reasonOf(err), Err: err, Repeated: r.last.Err != nil}
			if l.Failed != nil {
				if err := l.Failed(r.last); err != nil {
					return err
				}
			}
		}
		if err := r.pause(ctx); err != nil {
			return err
		}
	}
}

func (r *run[T]) pause(ctx context.Context) error {
	backoff, replaced := r.Backoff[r.last.Reason]
	if !replaced {
		backoff = defaultBackoff[r.last.Reason]
	}
	delay, wake := backoff.Delay(r.retries), r.Wake
	isMissing := r.last.Reason == Forbidden || r.last.Reason == NotServed
	r.rechecks = isMissing && delay >= backoff.Max
	switch r.last.Reason {
	case Forbidden: // All loops try again at the same moments, so that they share the calls to a registered cluster.
		delay = time.Until(time.Now().Truncate(delay).Add(delay))
	case Outage, OverLimit:
		wake = nil
	}
	select {
	case <-time.After(delay):
	case <-wake:
		r.retries = -1 // The backoff starts again, because an API server serves a new kind only a moment after its CRD.
		r.rechecks = false
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// attempt lists once and watches for as long as that works. It returns nil if only another list is required.
func (r *run[T]) attempt(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opening := ctx
	if r.rechecks {
		opening = context.WithValue(ctx, recheckKey{}, true)
	}

	if r.last.Reason == Forbidden {
		if err := r.probe(opening); apierrors.IsForbidden(err) {
			return err
		}
	}
	var version string
	if r.List != nil {
		if version, err = r.List(opening); err != nil {
			return err
		}
	}
	for {
		events, err := r.Watch(ctx, metav1.ListOptions{ResourceVersion: version, AllowWatchBookmarks: version != ""})
		if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
			return nil
		} else if err != nil {
			return err
		}
		opened := time.Now()
		if version, err = r.consume(ctx, events, version); time.Since(opened) < minWatch {
			return err
		}
		if r.retries, r.last = 0, (Failure{}); err != nil || version == "" {
			return err
		}
	}
}

// probe opens and closes a watch. Unlike a list, that needs no call of its own in a registered cluster, and it does not make
// the objects appear for a moment if they may only be listed.
func (r *run[T]) probe(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	events, err := r.Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=radial-permission-check"})
	if err == nil {
		events.Stop()
	}
	return err
}

// consume reports the events of one watch, and returns the version to resume from, or "" if a list is needed.
func (r *run[T]) consume(ctx context.Context, events watch.Interface, version string) (_ string, err error) {
	defer events.Stop()
	var wake <-chan struct{}
	if r.Woken != nil {
		wake, err = r.Wake, r.Woken(ctx)
	}
	for err == nil {
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case <-wake:
			err = r.Woken(ctx)
		case event, open := <-events.ResultChan():
			if !open {
				return version, nil
			}
			object, ok := event.Object.(T)
			if !ok || event.Type == watch.Error {
				return "", nil // The version has expired or the connection broke. The next request recovers, or says why it cannot.
			}
			if version != "" { // The events for existing objects are not in the order of their versions.
				version = object.GetResourceVersion()
			}
			if event.Type != watch.Bookmark {
				err = r.Changed(ctx, object, event.Type == watch.Deleted)
			}
		}
	}
	return "", err
}
