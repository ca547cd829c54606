package topology

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// A busy graph stream pauses for pausePerWork times as long as it has worked, within these bounds.
const (
	pausePerWork  = 4
	minGraphPause = 5 * time.Millisecond
	maxGraphPause = 5 * time.Second
)

// graphStream is the connection of one viewer of a graph. It has a graph of its own, because the edges to URLs and the
// health of the nodes depend on what the viewer may read.
type graphStream struct {
	output
	hub    *Hub
	root   core.ID
	rights rights
	live   *graph.Live
	// held is the stream's part of [Hub.graphNodes].
	held     int
	lastSent time.Time
}

// ServeGraph streams the graph of root until the client disconnects or may not read root, root is deleted, or the server
// stops. After the snapshot it reads only the resources that change.
func (h *Hub) ServeGraph(ctx context.Context, w http.ResponseWriter, root core.ID) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go h.cancelOnStop(ctx, cancel)
	feed := h.o.Feed.Subscribe(0)
	if _, err := feed.Next(ctx); err != nil { // The first batch is a reset.
		return err
	}
	s := &graphStream{hub: h, root: root}
	defer func() { _ = s.hold(0) }() // Holding nothing cannot fail.
	if err := s.updateRights(ctx); err != nil {
		return err
	}
	e, err := s.load(ctx)
	if err != nil {
		return err
	}
	s.output = newOutput(w)
	var pace pacer
	for err = s.sendEvent(e); err == nil; {
		var worked time.Duration
		worked, err = s.next(ctx, feed)
		pace.pause(ctx, min(max(pausePerWork*worked, minGraphPause), maxGraphPause))
	}
	return nil // The status has been sent, so the stream just ends and the client reconnects.
}

// next waits for changes and sends what they mean for the viewer, or else a heartbeat. It returns the time that it
// spent on the graph.
func (s *graphStream) next(ctx context.Context, feed *changefeed.Subscription) (worked time.Duration, err error) {
	wait, cancel := context.WithDeadline(ctx, s.lastSent.Add(heartbeat))
	defer cancel()
	batch, _ := feed.Next(wait) // It fails only when the time for a heartbeat has come, or ctx is done.
	began, before := time.Now(), s.rights
	if err := errors.Join(ctx.Err(), s.updateRights(ctx)); err != nil {
		return 0, err
	}
	var e arm.GraphEvent
	switch {
	case batch.Reset, before.plane != s.rights.plane, !s.rights.plane && slices.ContainsFunc(batch.Changes, changesRoles),
		slices.ContainsFunc(batch.Changes, func(c store.Change) bool { return c.Deleted && c.ID.Equal(s.root) }):
		e, err = s.load(ctx)
	default:
		e, err = s.update(ctx, batch.Changes)
	}
	worked = time.Since(began)
	if err == nil && (e.Reset || len(e.Resources)+len(e.Removed) > 0 || wait.Err() != nil) {
		err = s.sendEvent(e)
	}
	return worked, err
}

// updateRights fails if the caller may not read the root. Any role is enough for the graph of the installation.
func (s *graphStream) updateRights(ctx context.Context) (err error) {
	if s.rights, err = rightsOf(ctx); err != nil || s.rights.plane || s.root.IsScope() {
		return err
	}
	d, err := auth.From(ctx).May(ctx, auth.Access{Verb: auth.Read, ID: s.root})
	if err == nil && !d.Allowed {
		err = core.Errorf(core.CodeForbidden, "%s", d.Reason)
	}
	return err
}

// load reads the whole graph and returns it as a snapshot.
func (s *graphStream) load(ctx context.Context) (e arm.GraphEvent, err error) {
	s.live = nil
	root, _, err := s.hub.o.Store.Get(ctx, s.root)
	if err != nil {
		return e, err
	}
	if s.root.IsScope() {
		s.hub.loadingGraph.Lock()
		defer s.hub.loadingGraph.Unlock()
	}
	g, err := s.hub.o.Store.Graph(ctx, root.ID)
	if err == nil {
		err = s.hold(len(g.Nodes))
	}
	if err != nil {
		return e, err
	}
	s.live = graph.NewLive(root.ID)
	s.live.Load(g, graph.Filter(s.root, s.rights.mayRead))
	e, err = s.changes()
	e.Reset, e.Synced = true, true
	return e, err
}

// update reads the resources that have changed, and those that they newly lead to.
func (s *graphStream) update(ctx context.Context, changes []store.Change) (e arm.GraphEvent, err error) {
	var keys []string
	for _, c := range changes {
		if c.Kind == store.ChangeState {
			keys = append(keys, c.ID.Key())
		}
	}
	slices.Sort(keys)
	visible := graph.Filter(s.root, s.rights.mayRead)
	for keys = slices.Compact(keys); len(keys) > 0; {
		page := keys[:min(len(keys), pageSize)]
		g, err := s.hub.o.Store.GraphOf(ctx, s.root, page)
		if err != nil {
			return e, err
		}
		keys = append(keys[len(page):], s.live.Update(page, g, visible)...)
		if err := s.hold(s.live.Size()); err != nil {
			return e, err
		}
	}
	// The rights of a controller also depend on resources other than role assignments.
	e, err = s.changes()
	if visible != nil && slices.ContainsFunc(e.Resources, func(n arm.GraphResource) bool { return !visible(n.ID) }) {
		return s.load(ctx)
	}
	return e, err
}

func (s *graphStream) changes() (e arm.GraphEvent, err error) {
	if e.Resources, e.Removed, err = s.live.Changes(); err != nil {
		return e, err
	}
	return e, s.hold(s.live.Size())
}

// hold sets the number of nodes that the stream counts against the limit of all graph streams.
func (s *graphStream) hold(nodes int) error {
	more, limit := int64(nodes-s.held), s.hub.o.MaxNodes
	if s.hub.graphNodes.Add(more) > int64(limit) && more > 0 {
		s.hub.graphNodes.Add(-more)
		return core.Errorf(core.CodeQuotaExceeded, "the graph streams of this server would exceed their limit of %d resources: "+
			"watch a smaller graph, or call getGraph after each change in the change stream", limit)
	}
	s.held = nodes
	return nil
}

// sendEvent sends an event on as many lines as its resources need.
func (s *graphStream) sendEvent(e arm.GraphEvent) error {
	s.lastSent = time.Now()
	return s.send(func(out *bufio.Writer) {
		lines := json.NewEncoder(out) // Strings always encode, and the writer retains its first error until it is flushed.
		for len(e.Resources) > nodesPerEvent {
			_ = lines.Encode(arm.GraphEvent{Reset: e.Reset, Removed: e.Removed, Resources: e.Resources[:nodesPerEvent]})
			e.Reset, e.Removed, e.Resources = false, nil, e.Resources[nodesPerEvent:]
		}
		_ = lines.Encode(e)
	})
}
