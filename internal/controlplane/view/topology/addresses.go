package topology

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

const (
	// addressBytes estimates the memory of one edge or host in an answer.
	addressBytes = 600
	// maxPossibleCauses limits the possible causes of one failure.
	maxPossibleCauses = 5
)

// Addresses says where the addresses of an adopted workload, or of those in an application, lead for the request's caller. It includes the
// external hosts of a workload only if mayInspect allows that.
func (h *Hub) Addresses(ctx context.Context, subject store.Node, mayInspect func(OwnedObject) (bool, error)) (arm.AddressList, error) {
	list := arm.AddressList{Edges: []arm.FoundEdge{}, ExternalHosts: []arm.ExternalHost{}}
	r, err := rightsOf(ctx)
	if err != nil {
		return list, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return list, err
	}
	defer release()
	if err := m.catchUp(ctx, []store.Node{subject}); err != nil {
		return list, err
	}

	var keys []string
	for _, record := range m.recordsOf(strings.ToLower(subject.ID)) {
		if r.plane || r.mayRead(record.id) {
			keys = append(keys, record.key)
		}
	}

	for _, n := range m.adoptedWithFindings(ctx, keys) {
		if err := r.addAddresses(&list, n, mayInspect); err != nil {
			return list, err
		}
		if err := budget.From(ctx).Need((len(list.Edges) + len(list.ExternalHosts)) * addressBytes); err != nil {
			return list, err
		}
	}
	list.Incomplete = list.Incomplete[:min(len(list.Incomplete), maxWarnings)]
	return list, ctx.Err()
}

// adoptedWithFindings returns the adopted workloads among some nodes. It has their edges found first, unless there are none.
func (m *model) adoptedWithFindings(ctx context.Context, keys []string) []*node {
	if len(m.adoptedAt(keys)) == 0 {
		return nil
	}

	defer m.findEdges()()
	m.awaitFindings(ctx)
	return m.adoptedAt(keys)
}

func (m *model) adoptedAt(keys []string) []*node {
	return slices.DeleteFunc(m.nodesAt(keys), func(n *node) bool { return n == nil || !n.isAdopted() })
}

func (r rights) addAddresses(list *arm.AddressList, n *node, mayInspect func(OwnedObject) (bool, error)) error {
	from, seen := n.record.id.String(), r.findingsOf(n)
	for _, e := range r.derivedEdges(n, true).edges {
		if e.Kind == arm.EdgeFound {
			list.Edges = append(list.Edges, arm.FoundEdge{From: from, To: e.To, FoundIn: e.FoundIn})
		}
	}
	if seen.Incomplete != "" {
		list.Incomplete = append(list.Incomplete, fmt.Sprintf("%s %s: %s", n.record.owner.Kind, n.record.owner.Name, seen.Incomplete))
	}
	if len(seen.ExternalHosts) == 0 {
		return nil
	}

	allowed, err := mayInspect(n.record.ownedObjects()[0]) // The owner comes first, and the findings were read from it.
	if err != nil {
		return err
	}
	if !allowed {
		return nil
	}

	for _, host := range seen.ExternalHosts {
		host.From = from
		list.ExternalHosts = append(list.ExternalHosts, host)
	}
	return nil
}

// PossibleCauses returns the failed targets of the derived edges of an adopted workload, as far as the request's caller sees them.
func (h *Hub) PossibleCauses(ctx context.Context, id core.ID) (causes []arm.Cause, _ error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, err
	}
	if !r.plane && !r.mayRead(id) {
		return nil, nil
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := m.catchUp(ctx, nil); err != nil {
		return nil, err
	}

	var edges []arm.TopologyEdge
	for _, n := range m.adoptedWithFindings(ctx, []string{id.Key()}) {
		edges = append(edges, r.derivedEdges(n, true).edges...)
	}
	if len(edges) == 0 {
		return nil, ctx.Err()
	}

	targets := targetsOf(edges)
	m.awaitClusters(ctx, targets)
	nodes := m.nodesAt(targets)
	for i, health := range m.healthOf(r, targets) {
		if nodes[i] != nil && (health.Value == arm.HealthFailed || health.Value == arm.HealthDegraded) && len(causes) < maxPossibleCauses {
			causes = append(causes, possibleCause(nodes[i].record, edges[i], health))
		}
	}
	return causes, ctx.Err()
}

func possibleCause(target *record, e arm.TopologyEdge, h Health) arm.Cause {
	c := arm.Cause{ID: target.id.String(), Kind: target.id.Type(), Name: target.id.Name(), Reason: h.Value}
	if !target.owner.IsZero() {
		c.Kind = target.owner.Kind
		c.Namespace, c.Name = target.owner.Namespace, target.owner.Name
	}

	c.Message = fmt.Sprintf("connection %s leads to it, and it is %s", e.Name, h.Value)
	if e.Kind == arm.EdgeFound {
		c.Message = fmt.Sprintf("%s has its address, and it is %s", e.FoundIn, h.Value)
	}
	if h.Reason != "" {
		c.Message += ": " + strings.TrimSuffix(h.Reason, ".")
	}
	return c
}
