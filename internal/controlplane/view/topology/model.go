package topology

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/view/discovery"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
)

// Between the publications of a series, changes accumulate for pausePerViewer times the number of viewers, within these
// bounds. The number of writes to all connections together is therefore about the same for any number of viewers.
const (
	pausePerViewer = time.Millisecond
	minPause       = 5 * time.Millisecond
	maxPause       = 250 * time.Millisecond
)

// model derives nodes from the records of the store and the objects of the clusters. A change of either marks the
// keys of the nodes that depend on it as dirty, and the next publication builds only those. A key is an id in lower case.
type model struct {
	// ended is closed when the model is no longer kept up to date.
	ended <-chan struct{}

	o Options
	// application is set for an early model, which has only that application and what it uses. See early.go.
	application core.ID
	// settled is true once the nodes have reflected the first result of all watches.
	settled atomic.Bool
	// wake signals that there is something to publish.
	wake chan struct{}
	// pause is the duration between the publications of the last series.
	pause atomic.Int64
	// reading is held from a read of the store until its records are set, so that an older read cannot replace a newer one.
	reading sync.Mutex

	mu      sync.Mutex
	records map[string]*record
	// owned, linked, hosts and inApplication index the keys of records by their owner, their links, their host name and their application.
	owned, linked, hosts, inApplication index
	// clients indexes the keys of the records with an origin by the resources that they need.
	clients      index
	roster       *auth.Roster
	storeFailed  bool
	rolesChanged bool
	progress     progress

	watches map[watchKey]*watch
	// watchesChanged is true if a watch may have to be started or stopped.
	watchesChanged bool
	// events holds the version of the newest event of the objects that nodes show.
	events map[string]string

	// search is nil unless edges are being found. newFindings holds the keys of the findings that the nodes do not reflect yet.
	search      *search
	findings    map[string]*discovery.Findings
	newFindings keySet

	nodes   map[string]*node
	lookups lookups
	// shown counts the nodes that the topology shows, and objectBytes the objects of the watches.
	shown, objectBytes *share.Usage
	// tracker derives the overall health for the readers of the plane.
	tracker *tracker
	// readers indexes the keys of nodes by the other keys that they were built from.
	readers index
	dirty   keySet
	// omitted holds the tenants of the nodes that exceed their shares, by the keys of the nodes.
	omitted map[string]string
	// freed is true if the share of a tenant may have grown since omitted nodes were last considered.
	freed      bool
	notices    notices
	selections map[filter]*selection
}

type keySet map[string]struct{}

// set adds a key, or removes it.
func (s keySet) set(key string, present bool) {
	if present {
		s[key] = struct{}{}
	} else {
		delete(s, key)
	}
}

// index maps a key to a sorted list of keys.
type index map[string][]string

// set adds value to the list of key, or removes it.
func (x index) set(key, value string, present bool) {
	list := x[key]
	switch i, found := slices.BinarySearch(list, value); {
	case present && !found:
		x[key] = slices.Insert(list, i, value)
	case !present && found && len(list) == 1:
		delete(x, key)
	case !present && found:
		x[key] = slices.Delete(list, i, i+1)
	}
}

// change replaces a node. One of its fields is nil if the node was added or removed.
type change struct{ before, after *node }

func (c change) key() string { return cmp.Or(c.before, c.after).key }

// notices are the warnings that concern no particular node.
type notices struct {
	forAll, forPlaneReaders []string
	// outdated is true while the store cannot be read.
	outdated bool
}

func newModel(o Options) *model {
	m := &model{
		o: o, wake: make(chan struct{}, 1), records: map[string]*record{}, owned: index{}, linked: index{}, hosts: index{},
		watches: map[watchKey]*watch{}, events: map[string]string{}, findings: map[string]*discovery.Findings{}, newFindings: keySet{},
		nodes: map[string]*node{}, readers: index{}, dirty: keySet{}, omitted: map[string]string{}, selections: map[filter]*selection{},
		shown: share.NewUsage("nodes of the topology", share.SizeFor(o.MaxNodes)), objectBytes: newObjectUsage(maxObjectBytes),
		tracker: newTracker(), progress: newProgress(), clients: index{}, roster: auth.NewRoster(), inApplication: index{},
		lookups: newLookups(),
	}
	m.pause.Store(int64(maxReadPause))
	for _, s := range ownerWatchKeys(o.Cluster, "") {
		m.watchOf(s, true).permanent = true
	}
	return m
}

// update changes the model under its lock and schedules a publication.
func (m *model) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
	m.progress.updates++
	m.signal()
}

func (m *model) signal() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// touch marks the node with a key, and all nodes that were built from that key, as dirty.
func (m *model) touch(key string) {
	m.dirty[key] = struct{}{}
	for _, reader := range m.readers[key] {
		m.dirty[reader] = struct{}{}
	}
}

// setRecord replaces a record, or removes it if r is nil.
func (m *model) setRecord(key string, r *record) {
	if old := m.records[key]; old != nil {
		m.indexRecord(old, false)
		delete(m.records, key)
	}
	if r != nil {
		m.records[key] = r
		m.indexRecord(r, true)
	}
}

func (m *model) indexRecord(r *record, present bool) {
	set := func(x index, key string) {
		x.set(key, r.key, present)
		m.touch(key)
	}
	m.touch(r.key)
	if r.recipe != nil {
		m.touch(r.key + recipeSuffix)
	}
	if r.ownerKey != "" {
		set(m.owned, r.ownerKey)
	}
	if graph.IsContainer(r.id.Type()) {
		for _, key := range r.location().Keys(r.id.Name()) {
			set(m.hosts, key)
		}
	}
	for _, l := range r.links {
		set(m.linked, l.key)
	}
	if application := r.application.Value(); application != "" {
		m.inApplication.set(strings.ToLower(application), r.key, present)
	}
	m.indexClient(r, present)
}

// claim is a link from a resource to an object, seen from the object: which resource has the link, and in what relation.
type claim struct {
	by       *record
	link     *link
	relation relation
}

// claimsOn returns the claims on an object, the strongest first.
func (m *model) claimsOn(key string) (claims []claim) {
	for _, by := range m.linked[key] {
		r := m.records[by]
		l := &r.links[slices.IndexFunc(r.links, func(l link) bool { return l.key == key })]
		claims = append(claims, claim{r, l, l.relation})
	}
	slices.SortStableFunc(claims, func(a, b claim) int { return cmp.Compare(a.relation, b.relation) })
	return claims
}

// publishChanges publishes a lone change at once, and a series of changes in batches.
func (m *model) publishChanges(ctx context.Context) {
	var pace pacer
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		}
		if viewers := m.publish(ctx); viewers > 0 {
			pause := min(max(time.Duration(viewers)*pausePerViewer, minPause), maxPause)
			m.pause.Store(int64(pause))
			pace.pause(ctx, pause)
		}
	}
}

// publish builds the dirty nodes and hands the changes to the viewers. It returns how many viewers got something.
func (m *model) publish(ctx context.Context) (viewers int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// Resources sort after Kubernetes objects, and the reverse order gives them precedence at the limit.
	keys := slices.SortedFunc(maps.Keys(m.dirty), func(a, b string) int { return strings.Compare(b, a) })
	m.dirty = keySet{}
	var changes []change
	for _, key := range keys {
		if c, changed := m.rebuild(key); changed {
			changes = append(changes, c)
		}
	}
	changes = m.updateHealth(m.updateFindings(changes))
	for _, key := range keys {
		if !m.shows(key) {
			delete(m.events, key)
		}
	}
	if m.freed {
		m.readmit()
	}
	if m.watchesChanged {
		m.syncWatches(ctx)
	}
	before := m.notices
	m.notices = m.currentNotices()
	urgent := m.rolesChanged || !slices.Equal(before.forAll, m.notices.forAll) ||
		!slices.Equal(before.forPlaneReaders, m.notices.forPlaneReaders)
	for _, s := range m.selections {
		b := &batch{changes: s.apply(m.nodes, changes), all: changes, notices: m.notices, rolesChanged: m.rolesChanged}
		viewers += s.send(b, urgent)
	}
	m.rolesChanged = false
	m.markPublished()
	return viewers
}

// updateHealth sets the overall health of the nodes that changes affect, and adds those to the changes.
func (m *model) updateHealth(changes []change) []change {
	unpublished := make(map[*node]bool, len(changes))
	for _, c := range changes {
		unpublished[c.after] = true
	}
	for _, key := range m.tracker.settle() {
		n := m.nodes[key]
		if !unpublished[n] {
			before := n
			n = new(*before)
			m.nodes[key], changes = n, append(changes, change{before, n})
		}
		n.overall = m.tracker.healthOf(key)
	}
	return changes
}

// shows reports whether there is a node with the given key, or one that was built from that key.
func (m *model) shows(key string) bool { return m.nodes[key] != nil || m.readers[key] != nil }

// readmit schedules as many omitted nodes as the shares of their tenants allow.
func (m *model) readmit() {
	m.freed = false
	scheduled := map[string]int{}
	for key, tenant := range m.omitted {
		if scheduled[tenant] < m.shown.Left(tenant) {
			scheduled[tenant]++
			m.dirty[key] = struct{}{}
			m.signal()
		}
	}
}

// rebuild replaces the node with a key, and reports whether any viewer would see a difference.
func (m *model) rebuild(key string) (c change, changed bool) {
	c = change{m.nodes[key], m.build(key)}
	delete(m.omitted, key)
	// A node that changes its tenant needs the new tenant's share, or tenants could pool their shares.
	stays := c.before.isCounted() && c.after != nil && c.before.tenant == c.after.tenant
	m.indexNode(c.before, false)
	m.freed = m.freed || c.before.isCounted() && !stays
	if !stays && c.after != nil && m.shown.Left(c.after.tenant) == 0 {
		m.omitted[key], c.after = c.after.tenant, nil
		if r := m.records[key]; r != nil {
			c.after = m.placeholder(r)
		}
	}
	m.indexNode(c.after, true)
	if c.before != nil && slices.ContainsFunc(c.before.watches, func(w *watch) bool { return len(w.users) == 0 }) {
		m.watchesChanged = true
	}
	if c.after == nil {
		delete(m.nodes, key)
		m.tracker.set(key, nil)
		return c, c.before != nil
	}
	m.tracker.set(key, c.after.full.subject)
	m.nodes[key], c.after.overall = c.after, m.tracker.healthOf(key)
	return c, c.before == nil || !c.before.equal(c.after)
}

func (m *model) indexNode(n *node, present bool) {
	if n == nil {
		return
	}
	if n.isCounted() && present {
		m.shown.Add(n.tenant, 1)
	} else if n.isCounted() {
		m.shown.Add(n.tenant, -1)
	}
	for _, input := range n.inputs {
		m.readers.set(input, n.key, present)
	}
	for _, w := range n.watches {
		w.users.set(n.key, present)
	}
	m.lookups.set(n, present)
}

func (m *model) currentNotices() (n notices) {
	if n.outdated = m.storeFailed; n.outdated {
		n.forAll = append(n.forAll, "The server cannot read its database, so the topology may be out of date. It keeps trying.")
	}
	if len(m.omitted) > 0 {
		n.forAll = append(n.forAll,
			fmt.Sprintf("A tenant has more than %d nodes or more than its share, and the topology omits the rest of them.", m.o.MaxNodes))
	}
	for _, s := range ownerWatchKeys(m.o.Cluster, "") {
		if m.watches[s].isRefused() && !m.isEarly() {
			n.forPlaneReaders = append(n.forPlaneReaders, m.watches[s].warning())
		}
	}
	return n
}
