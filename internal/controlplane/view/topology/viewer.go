package topology

import (
	"bufio"
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

// sight is a node as one viewer sees it. It is zero if the viewer does not see the node.
type sight struct {
	node    *node
	view    *view
	overall *Health
	derived derived
}

// update replaces what a viewer sees of a node. It may change nothing.
type update struct{ before, after sight }

// encoder turns what a viewer sees into the events of a stream. Its methods return the function that writes them, or
// nil if there is nothing to send. An error ends the stream.
type encoder interface {
	snapshot(nodes []sight, n notices) (write func(*bufio.Writer), err error)
	update(updates []update, n notices) (write func(*bufio.Writer), err error)
}

// viewer follows a selection of the model for one caller. The readers of the plane all see the same, so it holds nothing
// for them. For any other caller it derives the overall health from the nodes that the caller may see.
type viewer struct {
	model *model
	sub   *subscription
	// root is a resource that the caller must be allowed to read, if it is set.
	root   core.ID
	rights rights
	// found is true if the caller has asked for found edges.
	found bool
	// tracker and seen, which holds the selected nodes by key, are nil for a reader of the plane.
	tracker *tracker
	seen    map[string]sight
	// held counts the nodes of the tracker.
	held *holding
}

// newViewer subscribes a request's caller to the model, until done is called.
func (h *Hub) newViewer(ctx context.Context, f filter, root core.ID, found bool) (v *viewer, done func(), err error) {
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, nil, err
	}
	sub, unsubscribe := m.subscribe(f)
	v = &viewer{model: m, sub: sub, root: root, found: found, held: h.viewedNodes.holdingFor(ctx)}
	stopFinding := func() {}
	if found {
		stopFinding = m.findEdges()
	}
	return v, func() {
		stopFinding()
		v.held.set(0)
		unsubscribe()
		release()
	}, nil
}

// stream sends a snapshot and then the changes, until the client disconnects, loses its rights or the server stops.
func (v *viewer) stream(ctx context.Context, w http.ResponseWriter, enc encoder) error {
	if err := v.updateRights(ctx); err != nil {
		return err
	}
	write, err := enc.snapshot(v.snapshot())
	if err = cmp.Or(err, v.hold()); err != nil {
		return err
	}
	out, beat := newOutput(w), time.NewTicker(heartbeat)
	defer beat.Stop()
	for err == nil && v.hold() == nil && (write == nil || out.send(write) == nil) {
		select {
		case b := <-v.sub.batches:
			write, err = v.continueWith(ctx, b, enc)
		case <-beat.C:
			write, err = v.continueWith(ctx, nil, enc)
		case <-ctx.Done():
			return nil
		case <-v.model.ended:
			return nil
		}
	}
	return nil // The status has been sent, so the stream just ends and the client reconnects.
}

// hold counts the nodes that the viewer holds against the share of its caller.
func (v *viewer) hold() error {
	nodes := 0
	if v.tracker != nil {
		nodes = len(v.tracker.subjects)
	}
	if !v.held.set(nodes) {
		return core.Errorf(core.CodeTooManyRequests, "the streams of the caller hold its share of the server's nodes: close some of them")
	}
	return nil
}

// continueWith encodes a batch, or a heartbeat if b is nil. It encodes a snapshot whenever the rights may have changed.
func (v *viewer) continueWith(ctx context.Context, b *batch, enc encoder) (func(*bufio.Writer), error) {
	before := v.rights
	switch err := v.updateRights(ctx); {
	case err != nil:
		return nil, err
	case v.sub.behind.Load(), before.plane != v.rights.plane, b != nil && b.rolesChanged && !v.rights.plane:
		return enc.snapshot(v.snapshot())
	case b == nil:
		return func(out *bufio.Writer) { out.WriteString("{}\n") }, nil
	}
	return enc.update(v.apply(b), v.readable(b.notices))
}

func (v *viewer) updateRights(ctx context.Context) (err error) {
	if v.rights, err = rightsOf(ctx); err != nil || v.rights.plane || !v.root.IsResource() {
		return err
	}
	d, err := auth.From(ctx).May(ctx, auth.Access{Verb: auth.Read, ID: v.root})
	if err == nil && !d.Allowed {
		err = core.Errorf(core.CodeForbidden, "%s", d.Reason)
	}
	return err
}

// snapshot returns the selected nodes that the caller may see, ordered by key.
func (v *viewer) snapshot() ([]sight, notices) {
	nodes, all, current := v.model.snapshot(v.sub, !v.rights.plane)
	if v.tracker, v.seen = nil, nil; !v.rights.plane {
		v.tracker, v.seen = v.rights.track(all), map[string]sight{}
	}
	sights := make([]sight, 0, len(nodes))
	for _, n := range nodes {
		if seen := v.see(n.key, n); seen.node != nil {
			sights = append(sights, seen)
		}
	}
	return sights, v.readable(current)
}

// apply returns what a batch changes for the caller.
func (v *viewer) apply(b *batch) []update {
	updates := make([]update, 0, len(b.changes))
	if v.rights.plane {
		for _, c := range b.changes {
			updates = append(updates, update{v.see(c.key(), c.before), v.see(c.key(), c.after)})
		}
		return updates
	}
	for _, c := range b.all {
		v.tracker.set(c.key(), v.rights.subjectOf(c.after))
	}
	affected := v.tracker.settle()
	for _, c := range b.changes {
		before := v.seen[c.key()]
		updates = append(updates, update{before, v.see(c.key(), c.after)})
	}
	for _, key := range affected {
		if before, selected := v.seen[key]; selected && *before.overall != v.tracker.healthOf(key) {
			updates = append(updates, update{before, v.see(key, before.node)})
		}
	}
	return updates
}

// see returns and records what the caller sees of a node, which may be nil.
func (v *viewer) see(key string, n *node) sight {
	switch form := v.rights.viewOf(n); {
	case form == nil:
		delete(v.seen, key)
		return sight{}
	case v.rights.plane:
		return sight{n, form, &n.overall, v.rights.derivedEdges(n, v.found)}
	default:
		v.seen[key] = sight{n, form, new(v.tracker.healthOf(key)), v.rights.derivedEdges(n, v.found)}
		return v.seen[key]
	}
}

// readable returns the notices that the caller may see.
func (v *viewer) readable(n notices) notices {
	if !v.rights.plane {
		n.forPlaneReaders = nil
	}
	return n
}
