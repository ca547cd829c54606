// Package watch implements --watch for the commands that only read.
package watch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// AnyType makes a command run again after the change of any resource.
const AnyType = ""

// AddFlag adds --watch, which runs the command again after changes and prints what differs. The command must only
// read, and its RunE must be set. typeSuffix is the end, in lower case, of the types whose changes can affect it.
// conflicts are its boolean flags that cannot be used with --watch.
func AddFlag(f *cmdutil.Factory, c *cobra.Command, typeSuffix string, conflicts ...string) {
	watch := c.Flags().BoolP("watch", "w", false, "print changes as they happen, until interrupted or until --timeout")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !*watch {
			return run(c, args)
		}
		for _, name := range conflicts {
			if set, _ := c.Flags().GetBool(name); set {
				return exit.Usagef("--watch and --%s cannot be used together", name)
			}
		}
		cp, err := f.Connect()
		if err != nil {
			return err
		}
		w := &watcher{
			cp: cp, run: func() error { return run(c, args) }, typeSuffix: typeSuffix,
			printer: watchPrinter{term: f.Term}, changed: make(chan struct{}, 1),
		}
		return w.watch(c.Context())
	}
}

// watcher runs a command whenever the change stream reports a change. Changes that arrive while it runs or pauses are
// combined into one further run.
type watcher struct {
	cp         *cmdutil.ControlPlane
	run        func() error
	typeSuffix string
	printer    watchPrinter
	changed    chan struct{}
	// graph is set if the command shows a graph.
	graph *watchedGraph

	mu sync.Mutex
	// outage is why the output may be stale, or nil. streamDown is set while the change stream is disconnected.
	outage     error
	streamDown bool
}

// The pause between two runs is four times the duration of the last one, within these limits. A busy server thus spends
// about a fifth of its time at most on one watch.
const minWatchPause, maxWatchPause = 100 * time.Millisecond, 5 * time.Second

var watchBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: 10 * time.Second}

// watch returns nil when it is interrupted, and when the timeout expires while the output is current.
func (w *watcher) watch(ctx context.Context) error {
	first, err := w.read() // A missing object or an unreachable server is reported at once.
	if first.Watch.Graph != nil {
		w.graph = &watchedGraph{GraphOptions: *first.Watch.Graph}
		w.graph.Unresolved = nil // The stream does not say when they change.
	}
	if err == nil {
		err = w.print(ctx, first)
	}
	if err != nil {
		return err
	}
	watching, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	stopStream := ui.Background(watching, func(ctx context.Context) {
		if w.graph != nil {
			w.readGraphStream(ctx)
		}
		w.readStream(ctx, fail, first.Watch.Follow != nil)
	})
	stopFollowing := ui.Background(watching, func(ctx context.Context) { w.follow(ctx, first.Watch.Follow) })
	fail(w.refreshOnChange(watching, first.Watch.StaleAfter))
	stopStream()
	stopFollowing()
	switch {
	case ctx.Err() == nil:
		return context.Cause(watching)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return w.outage
	}
	return nil
}

// read runs the command and returns the view that it would print.
func (w *watcher) read() (v ui.View, err error) {
	w.cp.Term.Capture = &v
	defer func() { w.cp.Term.Capture = nil }()
	err = w.run()
	if core.IsCode(err, core.CodeNotFound) { // A type or a group may have gone between two requests of the command.
		w.cp.Names.ForgetTypes()
		err = w.run()
	}
	return v, err
}

// refreshOnChange prints the changes until it fails or the context is done.
func (w *watcher) refreshOnChange(ctx context.Context, delay time.Duration) error {
	for failures := 0; ; {
		var expired <-chan time.Time
		if delay > 0 {
			expired = time.After(delay)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.changed:
		case <-expired:
		}
		if w.typeSuffix == "/resourceproviders" {
			w.cp.Names.ForgetTypes()
		}
		began := time.Now()
		staleAfter, err := w.refresh(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case isTransient(err):
			w.reportOutage(err)
			delay, failures = watchBackoff.Delay(failures), failures+1
		case err != nil:
			return err
		default:
			w.reportRecovery()
			delay, failures = staleAfter, 0
		}
		if err := core.Sleep(ctx, min(max(4*time.Since(began), minWatchPause), maxWatchPause)); err != nil {
			return err
		}
	}
}

// refresh prints what has changed, and returns the time after which the output may be stale.
func (w *watcher) refresh(ctx context.Context) (staleAfter time.Duration, err error) {
	if w.graph != nil && !w.graph.refused.Load() {
		return 0, w.printGraph(ctx)
	}
	v, err := w.read()
	if core.IsCode(err, core.CodeNotFound) {
		err = w.printer.printGone()
	} else if err == nil {
		err = w.print(ctx, v)
	}
	return v.Watch.StaleAfter, err
}

func (w *watcher) print(ctx context.Context, v ui.View) error {
	if g, ok := v.Data.(arm.Graph); ok && w.graph != nil {
		w.graph.apply(arm.GraphEvent{Reset: true, Synced: true, Resources: g.Resources})
		return w.printGraph(ctx)
	}
	return w.printer.print(ctx, v)
}

func (w *watcher) notify() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// readStream notifies the watcher of relevant changes. It calls fail if the server refuses the stream, unless the
// stream is optional.
func (w *watcher) readStream(ctx context.Context, fail context.CancelCauseFunc, optional bool) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	connected := false
	_ = w.cp.API.Watch(ctx, func(change arm.Change) {
		if change.Reset {
			connected = true
			w.setStreamDown(false)
		}
		if id, _ := core.ParseID(change.ID); change.Reset || strings.HasSuffix(strings.ToLower(id.Type()), w.typeSuffix) {
			w.notify()
		}
	}, client.WatchOptions{OnDisconnect: func(err error) {
		switch {
		case connected && errors.Is(err, io.EOF): // The server ends streams regularly, so only a failure to reconnect is news.
		case isTransient(err):
			w.setStreamDown(true)
			w.reportOutage(err)
		case optional:
			w.setStreamDown(false)
			w.notify()
			stop()
		default:
			fail(fmt.Errorf("cannot watch for changes: %w", err))
		}
		connected = false
	}})
}

// follow notifies the watcher of the changes that source reports, and restarts source when it fails.
func (w *watcher) follow(ctx context.Context, source func(context.Context, func()) error) {
	for failures := 0; source != nil && ctx.Err() == nil; failures++ {
		_ = source(ctx, func() { failures = 0; w.notify() })
		w.notify() // The command meets the same error, and the watcher reports it.
		_ = core.Sleep(ctx, watchBackoff.Delay(failures))
	}
}

func isTransient(err error) bool {
	return core.IsCode(err, core.CodeUnavailable) || core.IsCode(err, core.CodeTooManyRequests)
}

func (w *watcher) setStreamDown(down bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.streamDown = down
}

func (w *watcher) reportOutage(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.outage == nil {
		w.cp.Term.PrintLine("Warning: the connection was lost, so the output may be out of date. Reconnecting. Cause: " + err.Error())
	}
	w.outage = err
}

func (w *watcher) reportRecovery() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.outage != nil && !w.streamDown {
		w.outage = nil
		w.cp.Term.PrintLine("Reconnected. The output is up to date.")
	}
}
