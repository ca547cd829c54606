package listwatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

var (
	errForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
	errNotFound  = apierrors.NewNotFound(schema.GroupResource{}, "")
	errExpired   = apierrors.NewResourceExpired("too old")
	errOutage    = errors.New("connection refused")
)

// exchange is a request that a test expects, with its response. A watch ends after its events and the time that it lasts.
type exchange struct {
	request string
	err     error
	version string
	events  []watch.Event
	lasts   time.Duration
}

// cluster plays exchanges in order, and records what a loop reports. The watch of the last exchange stays open.
type cluster struct {
	t         *testing.T
	exchanges []exchange
	reports   []string
}

func (c *cluster) next(request string) (e exchange) {
	if len(c.exchanges) == 0 || c.exchanges[0].request != request {
		c.t.Errorf("got the request %q, want the first of %v", request, c.exchanges)
		return exchange{err: ErrDone}
	}
	e, c.exchanges = c.exchanges[0], c.exchanges[1:]
	return e
}

func (c *cluster) loop() Loop[*unstructured.Unstructured] {
	return Loop[*unstructured.Unstructured]{
		List: func(context.Context) (string, error) {
			e := c.next("list")
			return e.version, e.err
		},
		Watch: func(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
			request := strings.TrimSpace("watch " + o.ResourceVersion)
			if o.FieldSelector != "" {
				request = "probe"
			}
			e := c.next(request)
			events := make(chan watch.Event, len(e.events))
			for _, event := range e.events {
				events <- event
			}
			if len(c.exchanges) > 0 {
				time.AfterFunc(e.lasts, func() { close(events) })
			}
			return watch.NewProxyWatcher(events), e.err
		},
		Changed: func(_ context.Context, o *unstructured.Unstructured, deleted bool) error {
			c.reports = append(c.reports, map[bool]string{false: "changed ", true: "deleted "}[deleted]+o.GetResourceVersion())
			if o.GetResourceVersion() == "panic" {
				panic("a bug")
			}
			return map[string]error{"relist": ErrRelist, "too many": ErrOverLimit}[o.GetResourceVersion()]
		},
		Failed: func(f Failure) error {
			report := []string{"outage", "not served", "unsupported", "forbidden", "over limit"}[f.Reason]
			if f.FallsBack() {
				report += ", falls back"
			}
			if f.Repeated {
				report += ", again"
			}
			c.reports = append(c.reports, report)
			return nil
		},
	}
}

func TestLoopSendsOnlyTheRequestsThatItNeeds(t *testing.T) {
	task.SetLog(slog.New(slog.DiscardHandler))
	defer task.SetLog(nil)
	list, open := exchange{request: "list", version: "1"}, exchange{request: "watch 1"}
	event := func(kind watch.EventType, version string) watch.Event {
		return watch.Event{Type: kind, Object: at(version)}
	}
	long := func(request string, events ...watch.Event) exchange {
		return exchange{request: request, events: events, lasts: time.Minute}
	}
	for name, c := range map[string]struct {
		exchanges []exchange
		reports   []string
	}{
		"an idle watch costs nothing": {[]exchange{list, open}, nil},
		"a watch is resumed without a list": {
			[]exchange{
				list, long("watch 1", event(watch.Added, "2"), event(watch.Deleted, "3")), long("watch 3", event(watch.Bookmark, "4")),
				long("watch 4"), {request: "watch 4"},
			},
			[]string{"changed 2", "deleted 3"},
		},
		"a watch without a version is not resumed": {
			[]exchange{{request: "list"}, long("watch", event(watch.Added, "7")), {request: "list"}, {request: "watch"}}, []string{"changed 7"},
		},
		"a short watch is not resumed":   {[]exchange{list, open, list, open}, nil},
		"an expired version is no error": {[]exchange{list, {request: "watch 1", err: errExpired}, list, open}, nil},
		"an error event needs a list": {
			[]exchange{list, long("watch 1", watch.Event{Type: watch.Error, Object: &errExpired.ErrStatus}), list, open}, nil,
		},
		"a permission is probed before the next list": {
			[]exchange{list, {request: "watch 1", err: errForbidden}, {request: "probe", err: errForbidden}, {request: "probe"}, list, open},
			[]string{"forbidden, falls back", "forbidden, falls back, again"},
		},
		"a probe that fails otherwise does not hold back the list": {
			[]exchange{{request: "list", err: errForbidden}, {request: "probe", err: errOutage}, list, open}, []string{"forbidden, falls back"},
		},
		"each failure has its reason": {
			[]exchange{
				{request: "list", err: errOutage}, {request: "list", err: errNotFound}, {request: "list", err: fmt.Errorf("a: %w", ErrNotServed)},
				{request: "list", err: apierrors.NewMethodNotSupported(schema.GroupResource{}, "list")}, list, open,
			},
			[]string{"outage", "not served, again", "not served, again", "unsupported, falls back, again"},
		},
		"a watch that works ends a series of failures": {
			[]exchange{{request: "list", err: errOutage}, list, long("watch 1"), {request: "watch 1", err: errOutage}, list, open},
			[]string{"outage", "outage"},
		},
		"a callback asks for a list": {[]exchange{list, long("watch 1", event(watch.Added, "relist")), list, open}, []string{"changed relist"}},
		"a callback has too many objects": {
			[]exchange{list, long("watch 1", event(watch.Added, "too many")), list, open}, []string{"changed too many", "over limit, falls back"},
		},
		"a callback panics": {[]exchange{list, long("watch 1", event(watch.Added, "panic")), list, open}, []string{"changed panic", "outage"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				late, script := errors.New("late"), &cluster{t: t, exchanges: c.exchanges}
				ctx, cancel := context.WithTimeoutCause(t.Context(), 24*time.Hour, late)
				defer cancel()
				if err := script.loop().Run(ctx); err != late || len(script.exchanges) > 0 || !slices.Equal(script.reports, c.reports) {
					t.Errorf("got %v after %q and without the requests %v, want %q", err, script.reports, script.exchanges, c.reports)
				}
			})
		})
	}
}

func TestRetriesSlowDown(t *testing.T) {
	for name, err := range map[string]error{
		"an outage": errOutage, "an absent kind": errNotFound, "a missing permission": errForbidden, "watches that end at once": nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			requests := 0
			_ = Loop[*unstructured.Unstructured]{Watch: func(context.Context, metav1.ListOptions) (watch.Interface, error) {
				requests++
				return watch.NewEmptyWatch(), err
			}}.Run(ctx)
			if requests < 5 || requests > 20 {
				t.Errorf("%s: got %d requests in a simulated minute, want 5 to 20", name, requests)
			}
		})
	}
}

func TestSignalEndsADelayUnlessARetryWouldBurdenTheCluster(t *testing.T) {
	for err, want := range map[error]int{errNotFound: 2, errForbidden: 2, errOutage: 1, ErrOverLimit: 1} {
		synctest.Test(t, func(t *testing.T) {
			requests, wake := 0, make(chan struct{}, 1)
			go Loop[*unstructured.Unstructured]{Wake: wake, Watch: func(context.Context, metav1.ListOptions) (watch.Interface, error) {
				requests++
				return nil, err
			}}.Run(t.Context())
			synctest.Wait()
			wake <- struct{}{}
			if synctest.Wait(); requests != want {
				t.Errorf("after %q: got %d requests, want %d", err, requests, want)
			}
		})
	}
}

func TestSignalsReachAnOpenWatchAndContextsEndWithTheirAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		script := &cluster{t: t, exchanges: []exchange{{request: "list", version: "1"}, {request: "watch 1"}}}
		loop, wake := script.loop(), make(chan struct{}, 1)
		var contexts []context.Context
		loop.Wake, loop.Woken = wake, func(ctx context.Context) error {
			if contexts = append(contexts, ctx); len(contexts) == 2 {
				return ErrDone
			}
			return nil
		}
		wake <- struct{}{}
		if err := loop.Run(t.Context()); err != nil || contexts[0].Err() == nil {
			t.Errorf("got %v and a context with the error %v, want no error and a context that has ended", err, contexts[0].Err())
		}
	})
}

func TestOnlyRetriesAtTheSlowestPaceAreRechecks(t *testing.T) {
	for err, want := range map[error][]bool{
		errNotFound: {false, false, true, true, false},
		errOutage:   {false, false, false, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got []bool
			wake, backoff := make(chan struct{}, 1), core.Backoff{Initial: time.Second, Max: 2 * time.Second}
			_ = Loop[*unstructured.Unstructured]{
				List: func(ctx context.Context) (string, error) {
					got = append(got, IsRecheck(ctx))
					switch len(got) {
					case len(want) - 1:
						wake <- struct{}{}
					case len(want):
						return "", ErrDone
					}
					return "", err
				},
				Backoff: map[Reason]core.Backoff{NotServed: backoff, Outage: backoff},
				Wake:    wake,
			}.Run(t.Context())
			if !slices.Equal(got, want) {
				t.Errorf("%v: the attempts were rechecks: %v, want %v", err, got, want)
			}
		})
	}
}
