package topology

import (
	"bufio"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// maxWarnings limits the warnings of one viewer.
const maxWarnings = 20

// Serve streams the topology until the client disconnects, loses its last role or the server stops.
func (h *Hub) Serve(w http.ResponseWriter, r *armhttp.Request) error {
	f, err := parseFilter(r)
	if err != nil {
		return err
	}
	ctx := r.Context()
	m, release, err := h.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	sub, unsubscribe := m.subscribe(f)
	defer unsubscribe()
	s := &stream{model: m, sub: sub}
	if s.rights, err = rightsOf(ctx); err != nil {
		return err
	}
	s.output = newOutput(w)
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for err = s.send(s.writeSnapshot); err == nil; {
		select {
		case b := <-sub.batches:
			err = s.continueWith(ctx, b)
		case <-beat.C:
			err = s.continueWith(ctx, nil)
		case <-ctx.Done():
			return nil
		case <-h.o.Stopping:
			return nil
		}
	}
	return nil // The status has been sent, so the stream just ends and the client reconnects.
}

func parseFilter(r *armhttp.Request) (f filter, err error) {
	for name, key := range map[string]*string{"application": &f.application, "environment": &f.environment} {
		text := r.Query(name)
		if text == "" {
			continue
		}
		id, err := core.ParseID(text)
		if err != nil || !id.IsResource() || len(text) > core.MaxIDBytes {
			return f, core.Errorf(core.CodeBadRequest, "invalid value %.80q for %s: must be the id of an %s", text, name, name).WithTarget(name)
		}
		*key = id.Key()
	}
	return f, nil
}

// stream is the connection of one viewer. It does not record which nodes it has sent, because that follows from its
// rights, and it sends a snapshot whenever those may have changed.
type stream struct {
	output
	model  *model
	sub    *subscription
	rights rights
	// warned counts the viewer's nodes by their warning, and warnings is the list that was sent last.
	warned   map[string]int
	warnings []string
}

// continueWith sends a batch, or a heartbeat if b is nil.
func (s *stream) continueWith(ctx context.Context, b *batch) (err error) {
	before := s.rights
	if s.rights, err = rightsOf(ctx); err != nil {
		return err
	}
	switch {
	case s.sub.behind.Load(), before.plane != s.rights.plane, b != nil && b.rolesChanged && !s.rights.plane:
		return s.send(s.writeSnapshot)
	case b == nil:
		return s.send(func(out *bufio.Writer) { writeEvent(out, event{}) })
	}
	e := s.filter(b)
	if len(e.nodes) == 0 && len(e.removed) == 0 && e.warnings == nil {
		return nil
	}
	return s.send(func(out *bufio.Writer) { writeEvents(out, e) })
}

// filter returns the part of a batch that changes something for the viewer.
func (s *stream) filter(b *batch) (e event) {
	for _, c := range b.changes {
		before, after := s.rights.viewOf(c.before), s.rights.viewOf(c.after)
		s.count(before, -1)
		s.count(after, 1)
		switch {
		case after != nil && (before == nil || !before.sameText(*after)):
			e.nodes = append(e.nodes, after)
		case after == nil && before != nil:
			e.removed = append(e.removed, before.id())
		}
	}
	e.warnings = s.changedWarnings(b.notices)
	return e
}

func (s *stream) writeSnapshot(out *bufio.Writer) {
	nodes, notices := s.model.snapshot(s.sub)
	e := event{reset: true, synced: true, nodes: make([]*view, 0, len(nodes))}
	s.warned, s.warnings = map[string]int{}, nil
	for _, n := range nodes {
		if v := s.rights.viewOf(n); v != nil {
			s.count(v, 1)
			e.nodes = append(e.nodes, v)
		}
	}
	if e.warnings = s.changedWarnings(notices); e.warnings == nil {
		e.warnings = []string{} // The list replaces that of the previous snapshot.
	}
	writeEvents(out, e)
}

func (s *stream) count(v *view, n int) {
	if v == nil || v.warning == "" {
		return
	}
	if s.warned[v.warning] += n; s.warned[v.warning] <= 0 {
		delete(s.warned, v.warning)
	}
}

// changedWarnings returns the viewer's warnings, or nil if it has them already.
func (s *stream) changedWarnings(n notices) []string {
	specific := slices.Collect(maps.Keys(s.warned))
	if s.rights.plane {
		specific = append(specific, n.forPlaneReaders...)
	}
	slices.Sort(specific)
	warnings := append(append([]string{}, n.forAll...), slices.Compact(specific)...)
	if warnings = warnings[:min(len(warnings), maxWarnings)]; slices.Equal(warnings, s.warnings) {
		return nil
	}
	s.warnings = warnings
	return warnings
}

// event is an arm.TopologyEvent whose nodes are already encoded.
type event struct {
	reset, synced     bool
	nodes             []*view
	removed, warnings []string
}

// writeEvents writes an event on as many lines as its nodes need.
func writeEvents(out *bufio.Writer, e event) {
	for len(e.nodes) > nodesPerEvent {
		writeEvent(out, event{reset: e.reset, nodes: e.nodes[:nodesPerEvent]})
		e.reset, e.nodes = false, e.nodes[nodesPerEvent:]
	}
	writeEvent(out, e)
}

// writeEvent writes one line. The writer retains its first error until it is flushed.
func writeEvent(out *bufio.Writer, e event) {
	separator := ""
	field := func(text string) {
		out.WriteString(separator)
		out.WriteString(text)
		separator = ","
	}
	list := func(name string, values []string) {
		if values != nil {
			encoded, _ := json.Marshal(values) // Strings always encode.
			field(name)
			out.Write(encoded)
		}
	}
	out.WriteByte('{')
	if e.reset {
		field(`"reset":true`)
	}
	if e.synced {
		field(`"synced":true`)
	}
	list(`"removed":`, e.removed)
	list(`"warnings":`, e.warnings)
	for i, v := range e.nodes {
		if i == 0 {
			field(`"nodes":[`)
		} else {
			out.WriteByte(',')
		}
		out.Write(v.head)
		out.WriteString(v.tail.Value())
	}
	if len(e.nodes) > 0 {
		out.WriteByte(']')
	}
	out.WriteString("}\n")
}
