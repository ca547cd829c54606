package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// watchHints tell --watch what the change stream alone does not.
type watchHints struct {
	// staleAfter, if not zero, is the time after which the view may differ although nothing was written.
	staleAfter time.Duration
	// lookUp returns the view of one item that has left a list without being deleted, or a NotFound error.
	lookUp func(ctx context.Context, name string) (view, error)
	// follow calls changed after each change until it fails. It serves users whom the change stream leaves out.
	follow func(ctx context.Context, changed func()) error
	// project, if set, owns what the view shows. Its members can read it, but need a role to see it in the change stream.
	project string
	// graph is set if the view is a graph, which has a stream of its own.
	graph *graphOptions
}

// addWatchFlag adds --watch, which runs the command again after changes and prints what differs.
func addWatchFlag(f *factory, c *cobra.Command) {
	watch := c.Flags().BoolP("watch", "w", false, "print changes as they happen, until interrupted or until --timeout")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !*watch {
			return run(c, args)
		}
		for _, name := range []string{"local", "wait"} {
			if set, _ := c.Flags().GetBool(name); set {
				return usagef("--watch and --%s cannot be used together", name)
			}
		}
		if commandPath(c) == "app graph" && isTemplateFile(args[0]) {
			return usagef("--watch needs the name of an application instead of the file %q", args[0])
		}
		cp, err := f.connect()
		if err != nil {
			return err
		}
		w := &watcher{
			cp: cp, run: func() error { return run(c, args) }, typeSuffix: watchedTypeSuffix(c),
			printer: watchPrinter{term: f.term}, changed: make(chan struct{}, 1),
		}
		return w.watch(c.Context())
	}
}

// watchedTypeSuffix returns the end, in lower case, of the types whose changes can affect a command. "" matches all types.
func watchedTypeSuffix(c *cobra.Command) string {
	if c.Name() == "graph" {
		return ""
	}
	return map[string]string{
		"app": "/applications", "cluster": "/clusters", "env": "/environments", "recipe": "/environments", "recipe-pack": "/recipepacks",
		"resource-provider": "/resourceproviders", "resource-type": "/resourceproviders", "stack": "/deploymentstacks",
	}[c.Parent().Name()]
}

// watcher runs a command whenever the change stream reports a change. Changes that arrive while it runs or pauses are
// combined into one further run.
type watcher struct {
	cp         *controlPlane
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
	if err == nil && first.watch.project != "" {
		err = w.checkRole(ctx, v1alpha1.Namespace(first.watch.project))
	}
	if first.watch.graph != nil {
		w.graph = &watchedGraph{graphOptions: *first.watch.graph}
	}
	if err == nil {
		err = w.print(ctx, first)
	}
	if err != nil {
		return err
	}
	watching, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	stopStream := background(watching, func(ctx context.Context) {
		if w.graph != nil {
			w.readGraphStream(ctx)
		}
		w.readStream(ctx, fail, first.watch.follow != nil)
	})
	stopFollowing := background(watching, func(ctx context.Context) { w.follow(ctx, first.watch.follow) })
	fail(w.refreshOnChange(watching, first.watch.staleAfter))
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

// checkRole fails if the change stream would leave out a resource group, so that the watch would stay silent.
func (w *watcher) checkRole(ctx context.Context, group string) error {
	if _, _, err := w.cp.api.Get(ctx, core.GroupID(group), setup.GroupVersion); core.IsCode(err, core.CodeForbidden) {
		return fmt.Errorf("--watch needs the role Reader in group %s: ask an administrator for it, "+
			"or watch one service with radial services get NAME --watch", group)
	}
	return nil
}

// read runs the command and returns the view that it would print.
func (w *watcher) read() (v view, err error) {
	w.cp.term.capture = &v
	defer func() { w.cp.term.capture = nil }()
	err = w.run()
	if core.IsCode(err, core.CodeNotFound) { // A type or a group may have gone between two requests of the command.
		w.cp.names.known = nil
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
			w.cp.names.known = nil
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
	return v.watch.staleAfter, err
}

func (w *watcher) print(ctx context.Context, v view) error {
	if g, ok := v.data.(arm.Graph); ok && w.graph != nil {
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
	_ = w.cp.api.Watch(ctx, func(change arm.Change) {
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
		w.cp.term.printLine("Warning: the connection was lost, so the output may be out of date. Reconnecting. Cause: " + err.Error())
	}
	w.outage = err
}

func (w *watcher) reportRecovery() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.outage != nil && !w.streamDown {
		w.outage = nil
		w.cp.term.printLine("Reconnected. The output is up to date.")
	}
}

// clusterHints makes --watch notice that a cluster became Disconnected or Expired. Those states come with time and not
// with a write. A connected cluster writes a heartbeat more often than this.
func clusterHints(all ...arm.Cluster) watchHints {
	if slices.ContainsFunc(all, func(c arm.Cluster) bool { return c.State == "Connected" || c.State == "Pending" }) {
		return watchHints{staleAfter: 31 * time.Second}
	}
	return watchHints{}
}

// serviceHints lets members of an organization watch a service. The change stream shows only what roles allow.
func serviceHints(f *factory, project, name string) watchHints {
	return watchHints{follow: func(ctx context.Context, changed func()) error {
		return f.connection.api.FollowService(ctx, project, name, func(json.RawMessage) (bool, error) {
			changed()
			return false, nil
		})
	}}
}
