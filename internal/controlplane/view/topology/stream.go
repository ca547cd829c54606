package topology

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// maxWarnings limits the warnings of one viewer.
const maxWarnings = 20

// Serve streams the topology until the client disconnects, loses its last role or the server stops.
func (h *Hub) Serve(w http.ResponseWriter, r *armhttp.Request) error {
	f, err := parseFilter(r)
	if err != nil {
		return err
	}
	summary, err := parseSwitch(r, "summary")
	if err != nil {
		return err
	}
	found, err := AsksForFound(r)
	if err != nil {
		return err
	}
	first, _ := core.ParseID(r.Query("first")) // It only changes the order, so a value that names nothing is no error.

	stream := func(enc encoder) error {
		v, done, err := h.newViewer(r.Context(), f, core.ID{}, found)
		if err != nil {
			return err
		}
		defer done()
		return v.stream(r.Context(), w, enc)
	}
	if !h.streamEarly(r.Context(), w, first, found) {
		return stream(&topologyEncoder{summary: summary, first: first})
	}
	_ = stream(&topologyEncoder{summary: summary}) // The status has been sent, so the stream just ends and the client reconnects.
	return nil
}

// AsksForFound reports whether a request asks for found edges.
func AsksForFound(r *armhttp.Request) (bool, error) { return parseSwitch(r, arm.FoundParameter) }

func parseSwitch(r *armhttp.Request, name string) (bool, error) {
	on, err := strconv.ParseBool(cmp.Or(r.Query(name), "false"))
	if err != nil {
		return false, core.Errorf(core.CodeBadRequest, "invalid value %.80q for %s: must be true or false", r.Query(name), name)
	}
	return on, nil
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

// topologyEncoder writes the events of one topology stream.
type topologyEncoder struct {
	// warned counts the viewer's nodes by their warning, and warnings is the list that was sent last.
	warned   map[string]int
	warnings []string
	// summary omits the recipes and objects that are neither failed nor progressing, which are most of the nodes.
	summary bool
	// partial marks all snapshots as those of one application. first is an application whose nodes precede the next snapshot.
	partial bool
	first   core.ID
}

// includes reports whether the stream has a node.
func (s *topologyEncoder) includes(seen sight) bool {
	if !seen.node.isCounted() {
		return false
	}
	layer, own := seen.view.subject.layer, seen.view.subject.own.value
	return !s.summary || isSummary(layer) || layer == arm.LayerWorkload || layer == arm.LayerResource ||
		own == arm.HealthFailed || own == arm.HealthProgressing
}

func (s *topologyEncoder) snapshot(nodes []sight, n notices) (func(*bufio.Writer), error) {
	e := event{reset: true, synced: true, partial: s.partial}
	e.nodes = slices.DeleteFunc(nodes, func(seen sight) bool { return seen.node.omitted })
	s.warned, s.warnings = map[string]int{}, nil
	for _, seen := range e.nodes {
		s.count(seen.view, 1)
	}
	e.nodes = slices.DeleteFunc(e.nodes, func(seen sight) bool { return !s.includes(seen) })
	if e.warnings = s.changedWarnings(n); e.warnings == nil {
		e.warnings = []string{} // The list replaces that of the previous snapshot.
	}

	events := []event{e}
	if s.first.IsResource() && len(e.nodes) > nodesPerEvent { // A single line arrives as soon as a part of it would.
		part := e
		part.partial, part.nodes = true, aroundApplication(e.nodes, s.first)
		events = []event{part, e}
	}
	s.first = core.ID{}
	return func(out *bufio.Writer) {
		for _, e := range events {
			writeEvents(out, e)
		}
	}, nil
}

func (s *topologyEncoder) update(updates []update, n notices) (func(*bufio.Writer), error) {
	var e event
	for _, u := range updates {
		before, after := u.before, u.after
		s.count(before.view, -1)
		s.count(after.view, 1)
		switch was, is := s.includes(before), s.includes(after); {
		case is && (!was || !before.view.sameText(*after.view) || *before.overall != *after.overall || !before.derived.equal(after.derived)):
			e.nodes = append(e.nodes, after)
		case was && !is:
			e.removed = append(e.removed, before.view.id())
		}
	}
	if e.warnings = s.changedWarnings(n); len(e.nodes) == 0 && len(e.removed) == 0 && e.warnings == nil {
		return nil, nil
	}
	return func(out *bufio.Writer) { writeEvents(out, e) }, nil
}

func (s *topologyEncoder) count(v *view, n int) {
	if v == nil || v.warning == "" {
		return
	}
	if s.warned[v.warning] += n; s.warned[v.warning] <= 0 {
		delete(s.warned, v.warning)
	}
}

// changedWarnings returns the viewer's warnings, or nil if it has them already.
func (s *topologyEncoder) changedWarnings(n notices) []string {
	specific := append(slices.Collect(maps.Keys(s.warned)), n.forPlaneReaders...)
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
	reset, synced, partial bool
	nodes                  []sight
	removed, warnings      []string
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
	if e.partial {
		field(`"partial":true`)
	}
	list(`"removed":`, e.removed)
	list(`"warnings":`, e.warnings)
	for i, seen := range e.nodes {
		if i == 0 {
			field(`"nodes":[`)
		} else {
			out.WriteByte(',')
		}
		writeNode(out, seen)
	}
	if len(e.nodes) > 0 {
		out.WriteByte(']')
	}
	out.WriteString("}\n")
}

func writeNode(out *bufio.Writer, seen sight) {
	writeHead(out, seen.view.head, seen.derived.edges)
	if seen.derived.incomplete != "" {
		out.WriteString(`,"incomplete":`)
		out.Write(jsonvalue.MustEncode(seen.derived.incomplete))
	}
	if len(seen.derived.entryPoints) > 0 {
		list, _ := json.Marshal(seen.derived.entryPoints) // Strings always encode.
		out.WriteString(`,"entryPoints":`)
		out.Write(list)
	}
	out.WriteString(`,"overallHealth":`)
	out.Write(jsonvalue.MustEncode(seen.overall.Value))
	if seen.overall.Reason != "" {
		out.WriteString(`,"overallReason":`)
		out.Write(jsonvalue.MustEncode(seen.overall.Reason))
	}
	out.WriteString(seen.view.tail.Value())
}

// writeHead writes the head of a view, with more edges after its own.
func writeHead(out *bufio.Writer, head []byte, more []arm.TopologyEdge) {
	if len(more) == 0 {
		out.Write(head)
		return
	}

	list, _ := json.Marshal(more) // Strings always encode.
	if bytes.Contains(head, []byte(edgesField)) {
		out.Write(head[:len(head)-len("]")])
		list[0] = ','
	} else {
		out.Write(head)
		out.WriteString(edgesField)
	}
	out.Write(list)
}
