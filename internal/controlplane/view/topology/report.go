package topology

import (
	"cmp"
	"context"
	"encoding/json"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

const (
	// minReportPause is the least time between two evaluations of one long poll.
	minReportPause = 50 * time.Millisecond
	// trackedBytes estimates the memory that a caller below the plane needs for the health of one node.
	trackedBytes = 200
)

// Question selects the content of an [arm.HealthList].
type Question struct {
	// Subject is an application or a resource as it was read from the store. If it is zero, the list has all applications,
	// or those with Name.
	Subject store.Node
	Name    string
	// Group, Environment and Namespace, if set, narrow the pending objects of a question by name.
	Group, Environment, Namespace string
	// Wait is how long the answer is delayed while it has the revision After.
	After string
	Wait  time.Duration
}

// answer is what the model says to a [Question] at one moment.
type answer struct {
	arm.HealthList
	// cause is the id of the member that decides the health of the subject.
	cause string
	// advanced is closed when the answer may have changed.
	advanced <-chan struct{}
	// defaults are those of the subject's members.
	defaults supplied
}

// Report answers a question for the request's caller.
func (h *Hub) Report(ctx context.Context, q Question) (arm.HealthList, error) {
	m, release, err := h.acquireFor(ctx, q)
	if err != nil {
		return arm.HealthList{}, err
	}
	defer release()
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	for {
		began := time.Now()
		a, err := m.confirmedAnswer(ctx, q)
		if err != nil || a.Revision != q.After || core.Sleep(waiting, max(4*time.Since(began), minReportPause)) != nil {
			return a.HealthList, err
		}
		select {
		case <-a.advanced:
		case <-waiting.Done():
			return a.HealthList, nil
		case <-m.ended:
			return a.HealthList, nil
		}
	}
}

// WorstMember returns the id of the member that decides the health of an application, or "" if there is none.
func (h *Hub) WorstMember(ctx context.Context, application core.ID) (string, error) {
	q := Question{Subject: store.Node{ID: application.String(), State: core.StateSucceeded}}
	m, release, err := h.acquireFor(ctx, q)
	if err != nil {
		return "", err
	}
	defer release()
	a, err := m.answer(ctx, q)
	return a.cause, err
}

// acquireFor returns the model once it has read what the answer to a question depends on.
func (h *Hub) acquireFor(ctx context.Context, q Question) (m *model, release func(), err error) {
	if m, release, err = h.acquire(ctx); err != nil {
		return nil, nil, err
	}
	var read []store.Node
	if q.Subject.ID != "" {
		read = append(read, q.Subject)
	}
	if err := m.catchUp(ctx, read); err != nil {
		release()
		return nil, nil, err
	}
	m.awaitClusters(ctx, m.keysFor(q))
	return m, release, nil
}

// keysFor returns the keys of the nodes whose watches a question waits for.
func (m *model) keysFor(q Question) (keys []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, key := range m.subjectsOf(q) {
		keys = m.appendWithMembers(keys, key)
	}
	if q.Subject.ID == "" { // The application may not exist yet.
		keys = slices.AppendSeq(keys, maps.Keys(m.lookups.unregistered))
	}
	return keys
}

// answer evaluates a question on the published nodes.
func (m *model) answer(ctx context.Context, q Question) (a answer, _ error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return a, err
	}
	m.mu.Lock()
	nodes, unregistered := m.nodesAround(m.subjectsOf(q)), m.unregisteredNodes()
	t := m.tracker
	a.defaults = m.suppliedTo(q.Subject.ID, nodes)
	if a.advanced = m.progress.advanced; r.plane {
		defer m.mu.Unlock()
	} else {
		m.mu.Unlock() // A check of rights may read the store.
		if err := budget.From(ctx).Need(len(nodes) * trackedBytes); err != nil {
			return a, err
		}
		t = r.track(nodes)
	}
	if a.Value = []arm.HealthReport{}; q.Subject.ID == "" {
		a.addApplications(nodes, t, q.Name)
	} else {
		a.addSubject(nodes, t, r, q.Subject.ID)
	}
	a.addPending(pendingIn(unregistered, r, q, a.defaults))
	if len(a.Value) > 0 {
		a.addPending(hiddenReadersIn(nodes, r, q))
	}
	return a, nil
}

func (a *answer) addApplications(nodes []*node, t *tracker, name string) {
	for _, n := range nodes {
		if s := t.subjects[n.key]; s != nil && s.layer == arm.LayerApplication && (name == "" || strings.EqualFold(s.name, name)) {
			h := t.healthOf(n.key)
			a.Value = append(a.Value, arm.HealthReport{ID: n.record.id.String(), Health: h.Value, Reason: h.Reason})
		}
	}
	slices.SortFunc(a.Value, func(x, y arm.HealthReport) int { return cmp.Compare(x.ID, y.ID) })
}

func (a *answer) addSubject(nodes []*node, t *tracker, r rights, id string) {
	key := strings.ToLower(id)
	s, h := t.subjects[key], t.healthOf(key)
	if s == nil {
		return
	}
	report, worst := arm.HealthReport{ID: id, Health: h.Value, Reason: h.Reason, Stopped: s.own.stopped}, t.surroundingsOf(s).worst
	for _, n := range nodes {
		member := t.subjects[n.key]
		if member == nil || n.key == key || !member.isMemberOf(key) {
			continue
		}
		d, h := n.describe(r), t.healthOf(n.key)
		if n.reader != nil && member == n.full.subject { // Any other form is that of an object which a resource lists.
			d = n.describe(rights{plane: true})
		}
		if member == worst {
			a.cause = strings.TrimSuffix(cmp.Or(d.Resource, n.resourceFor(member), d.ID), recipeSuffix)
		}
		if member.layer == arm.LayerWorkload || member.layer == arm.LayerResource {
			report.Members = append(report.Members, arm.MemberHealth{
				ID: d.ID, Name: member.name, Type: member.kind, Layer: member.layer, Cluster: d.Cluster, Namespace: d.Namespace, Owner: d.Owner,
				Health: h.Value, Reason: h.Reason, Detail: member.own.detail, Stopped: member.own.stopped, Image: mainImageOf(d),
			})
		}
	}
	slices.SortFunc(report.Members, func(x, y arm.MemberHealth) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.ID, y.ID)) })
	a.Value = append(a.Value, report)
}

// resourceFor returns the id of the resource through which a caller below the plane sees a node as a subject, or "".
func (n *node) resourceFor(s *subject) string {
	for _, v := range n.views {
		if v.subject == s && n.record == nil {
			return v.requires.String()
		}
	}
	return ""
}

// describe decodes the form in which the readers of the plane see a node. Other callers get only its id, unless it is a
// resource, whose forms differ only in their edges, or unregistered, which has one form. It checks no rights, so it may be called under
// the lock of the model.
func (n *node) describe(r rights) (d arm.TopologyNode) {
	if n.omitted {
		return arm.TopologyNode{ID: n.record.id.String()}
	}
	_ = json.Unmarshal([]byte(string(n.full.head)+n.full.tail.Value()), &d) // The model has encoded it.
	if !r.plane && n.record == nil && n.unregistered == nil {
		return arm.TopologyNode{ID: d.ID}
	}
	return d
}

// addPending adds to the pending objects, and sets the revision.
func (a *answer) addPending(pending, failures []string) {
	a.Pending, a.Failures = firstDistinct(append(a.Pending, pending...)), firstDistinct(append(a.Failures, failures...))
	a.Revision = ""
	sum := fnv.New64a()
	_ = json.NewEncoder(sum).Encode(a.HealthList) // Strings always encode.
	a.Revision = strconv.FormatUint(sum.Sum64(), 36)
}
