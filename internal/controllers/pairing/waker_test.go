package pairing_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// script is a change stream that replays a list of changes, errors and callbacks.
type script []any

func (s script) Watch(_ context.Context, f func(arm.Change), o client.WatchOptions) error {
	for _, e := range s {
		switch e := e.(type) {
		case arm.Change:
			f(e)
		case client.StreamPosition:
			o.OnPosition(e)
		case error:
			o.OnDisconnect(e)
		case func():
			e()
		}
	}
	return context.Canceled
}

func (script) Prefetch(context.Context, [][]arm.BatchRead) ([]*client.Prefetched, error) {
	return nil, errors.New("the script has no batches")
}

func TestWakerRequeuesObjectsThatTrackChange(t *testing.T) {
	t.Parallel()
	a, b := pairing.Object{Kind: "Recipe", Namespace: "n", Name: "a"}, pairing.Object{Kind: "Recipe", Namespace: "n", Name: "b"}
	d := pairing.Object{Kind: "Deployment", Namespace: "n", Name: "d"}
	redis, env := core.MustParseID("/planes/radius/local/resourceGroups/g/providers/A.B/c/a"),
		core.MustParseID("/planes/radius/local/resourceGroups/g/providers/A.B/envs/e")
	var woken []string
	var w *pairing.Waker
	check := func(what string, want ...string) func() {
		return func() {
			t.Helper()
			slices.Sort(woken)
			if !slices.Equal(woken, want) {
				t.Errorf("%s woke %v, want %v", what, woken, want)
			}
			woken = nil
		}
	}
	out := errors.New("outage")
	w = pairing.NewWaker(script{
		arm.Change{Reset: true},
		check("a reset", "a", "b", "d"),
		arm.Change{ID: "/PLANES/radius/local/resourcegroups/G/providers/a.b/C/a"},
		check("a change with an id in another letter case", "a"),
		arm.Change{ID: env.String()},
		check("the change of an environment", "a", "d"),
		arm.Change{ID: "/planes/radius/local/resourceGroups/g/providers/A.B/c/other"},
		check("a change of an untracked resource"),
		arm.Change{ID: "no id"},
		check("a change with an invalid id"),
		func() { w.AwaitOperation(a, env) },
		arm.Change{ID: env.String(), Operation: "1", State: "Accepted"},
		check("the start of an operation that one object awaits", "d"),
		arm.Change{ID: redis.String(), Operation: "2", State: "Accepted"},
		check("the start of an operation on another resource", "a"),
		arm.Change{ID: env.String(), Operation: "1", State: "Failed"},
		check("the end of the awaited operation", "a", "d"),
		arm.Change{ID: env.String(), Operation: "3", State: "Deleting", Deleted: true},
		check("the deletion of the awaited resource", "a", "d"),
		func() { w.Track(a, false, redis) },
		arm.Change{ID: env.String()},
		check("a change of a resource that is no longer tracked", "d"),
		func() { w.Forget(d) },
		arm.Change{ID: env.String()},
		check("a change tracked by a forgotten object"),
		out,
		func() {
			if up, why := w.Connected(); up || !errors.Is(why, out) {
				t.Errorf("Connected after a disconnect = %v, %v; want false and the stream's error", up, why)
			}
			w.Track(a, true, redis)
		},
		arm.Change{Reset: true},
		func() {
			if up, _ := w.Connected(); !up || len(woken) != 2 || woken[0] != "a" {
				t.Errorf("a reconnect woke %v, want two objects with the pending one first", woken)
			}
		},
	}, slog.New(slog.DiscardHandler))
	for _, kind := range []string{"Recipe", "Deployment"} {
		w.Handle(kind, func(o pairing.Object) { woken = append(woken, o.Name) })
	}
	select {
	case <-w.FirstConnected():
		t.Error("FirstConnected is closed before Start")
	default:
	}
	w.Track(a, false, redis, env, core.ID{})
	w.Track(b, false)
	w.Track(d, false, env)
	if err := w.Start(t.Context()); err != nil {
		t.Error(err)
	}
	select {
	case <-w.FirstConnected():
	default:
		t.Error("FirstConnected is still open after the stream connected")
	}
}
