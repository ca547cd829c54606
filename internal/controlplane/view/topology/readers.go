package topology

// A reader is a workload without annotations that refers to the Secret of a Recipe. It is a member of the Recipe's application, and a
// client of the Recipes whose keys it reads. It has a node but no resource, so nothing is stored, held or changed for it. Like a workload
// that is not registered, it is seen only by the readers of the plane and by the team of its namespace. A GraphReader
// sees its outline while it fails.

import (
	"cmp"
	"slices"
	"strings"
	"unique"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// reader builds the node of a reader, or returns nil if there is none with that id.
func (b builder) reader(id core.ID) *node {
	s, ok := watchKeyOf(id)
	kind := workload.KindOf(s.group, s.kind)
	if !ok || kind == nil {
		return nil
	}
	o := b.m.owner(s, b.node.key)
	if o == nil || o.registration != nil || b.m.recordOwnedBy(b.node.key, o) != nil {
		return nil
	}
	writers := b.writersOf(s.cluster, s.namespace, o.secrets)
	if len(writers) == 0 {
		return nil
	}

	var memberships []filter
	var first writer
	if !o.optedOut {
		memberships, first = membershipsOf(writers)
	}
	owner := core.Owner{Cluster: s.cluster, Namespace: s.namespace, Kind: kind.Name, Name: id.Name(), UID: o.uid}
	r := &record{
		id: workload.OwnerID(owner), key: b.node.key, owner: owner, ownerKey: b.node.key, layer: arm.LayerWorkload,
		application: unique.Make(first.application), environment: unique.Make(first.environment),
	}
	b.node.tenant, b.node.reader = o.tenant, r
	b.node.reads = edgesTo(writers, nil)

	state := b.live(s, b.node.key, true)
	n := arm.TopologyNode{
		ID: r.id.String(), Name: owner.Name, Type: r.id.Type(), Layer: r.layer, Application: first.application, Environment: first.environment,
		Group: first.group, Cluster: s.cluster, Namespace: s.namespace, Owner: kind.Name + "/" + owner.Name, Edges: b.node.reads,
	}
	b.node.findings, b.node.owner = b.m.findings[r.key], stateOfOwner(state)
	b.node.owner.FindingOff = o.findingOff || o.optedOut // Neither wants the advice to adopt it.
	b.describeWorkload(&n, state)
	setRevision(&n, state.version)
	h := readerHealth(state.health, writers)
	if o.stopped {
		h.stopped, h.detail = true, detailStopped
		n.Stopped = true
	}

	node := b.node.finish(n, h, state.warning)
	if len(memberships) > 1 {
		node.full.subject.alsoMemberOf = memberships[1:]
	}
	return node
}

// membershipsOf returns the applications of a reader, and the writer whose application its node names. The Recipes whose keys it reads
// decide. If there are none, it has probably asked for a key that they lack, so the others must not pass for the whole application.
func membershipsOf(writers []writer) (memberships []filter, first writer) {
	readsAny := slices.ContainsFunc(writers, func(w writer) bool { return w.isRead })
	for _, w := range writers {
		of := filter{application: strings.ToLower(w.application), environment: strings.ToLower(w.environment)}
		if w.isRead != readsAny || of == (filter{}) || slices.Contains(memberships, of) {
			continue
		}
		memberships = append(memberships, of)
		if len(memberships) == 1 {
			first = w
		}
	}
	return memberships, first
}

// edgesTo returns the edges to the Recipes whose keys a workload reads, and to which none of its declared edges leads.
func edgesTo(writers []writer, declared []arm.TopologyEdge) (edges []arm.TopologyEdge) {
	known := targetsOf(declared)
	for _, w := range writers {
		if w.isRead && !slices.Contains(known, w.id.Key()) {
			edges = append(edges, arm.TopologyEdge{To: w.id.String(), Kind: string(core.EdgeReference), Name: "Secret " + w.secret})
		}
	}
	return edges
}

// addReads adds the edges of an annotated workload to the Recipes whose Secrets it reads. o may also be nil or a Recipe.
func (b builder) addReads(n *arm.TopologyNode, o *object) {
	if o == nil || n.Layer != arm.LayerWorkload {
		return
	}
	b.node.reads = edgesTo(b.writersOf(strings.ToLower(n.Cluster), o.namespace, o.secrets), n.Edges)
	n.Edges = append(n.Edges, b.node.reads...)
}

// watchReaders has the workloads beside a Recipe watched if it writes a Secret, and returns the Recipe's state. That is unknown while a
// reader may be missing. It begins before the Recipe has been read, so that the first list of each kind has all that is needed.
func (b builder) watchReaders(recipes watchKey, state liveState) liveState {
	if !state.awaited && (state.object == nil || len(state.object.secrets) == 0) {
		return state
	}

	b.useWorkloads(recipes)
	if warning, known := b.m.knowsWorkloads(recipes); !known {
		state.health, state.warning = worse(unknownReaders(warning), state.health), cmp.Or(state.warning, warning)
	}
	return state
}

// useWorkloads has all workloads in the namespace of a scope watched, whether they have annotations or not.
func (b builder) useWorkloads(near watchKey) {
	for _, s := range workloadWatchKeys(near.cluster, near.namespace) {
		b.discover(s)
		b.use(s, true)
	}
}

// knowsWorkloads reports whether the watches have all workloads in the namespace of a scope. If not, the warning may say why.
func (m *model) knowsWorkloads(near watchKey) (warning string, known bool) {
	for _, s := range workloadWatchKeys(near.cluster, near.namespace) {
		switch w := m.watches[s]; {
		case w == nil:
			return "", false
		case w.state != synced:
			return w.warning(), false
		case w.mayLack(s.namespace):
			return overLimitWarning, false
		}
	}
	return "", true
}

// described returns the record of a resource, or the partial record of a reader. It is nil for any other node.
func (n *node) described() *record { return cmp.Or(n.record, n.reader) }

// seesReader reports whether a node is a reader that the caller may see.
func (r rights) seesReader(n *node) bool {
	return n.reader != nil && (r.plane || r.hasNamespace(n.reader.owner.ClusterNamespace()))
}
