package topology

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/owner"
)

// builder builds one node and records what it reads, so that the node is built again when any of that changes.
type builder struct {
	m    *model
	node *node
}

// build returns the node with a key, or nil if there is none.
func (m *model) build(key string) *node {
	b := builder{m, &node{key: key}}
	if r := m.records[key]; r != nil {
		return b.resource(r)
	}
	if r := m.records[strings.TrimSuffix(key, recipeSuffix)]; r != nil && r.recipe != nil {
		return b.recipe(r)
	}
	id, err := core.ParseID(key)
	if err != nil || isResource(id) {
		return nil
	}
	if claims := m.claimsOn(key); len(claims) > 0 {
		return b.object(claims)
	}
	return b.unregistered(id)
}

// partOf returns a node that belongs to a resource.
func partOf(r *record, id, name, resourceType, layer string) arm.TopologyNode {
	return arm.TopologyNode{
		ID: id, Name: name, Type: resourceType, Layer: layer, Resource: r.id.String(), APIVersion: r.apiVersion,
		Application: r.application.Value(), Environment: r.environment.Value(), Group: r.id.Group(),
	}
}

// setState sets the health of a node, and derives its revision from the versions of its sources.
func setState(n *arm.TopologyNode, h health, versions ...string) {
	n.Health, n.Reason, n.Detail = h.value, h.reason, h.detail
	sum := fnv.New64a()
	sum.Write([]byte(strings.Join(versions, "\x00")))
	n.Revision = strconv.FormatUint(sum.Sum64(), 36)
}

func (b builder) resource(r *record) *node {
	n := partOf(r, r.id.String(), r.id.Name(), r.id.Type(), r.layer)
	n.Edges = slices.Clone(r.edges)
	state := liveState{health: ready}
	if r.ownerKey != "" {
		n.Cluster, n.Namespace, n.Owner = r.owner.Cluster, r.owner.Namespace, r.owner.Kind+"/"+r.owner.Name
		state = b.ownerState(r)
		n.Edges = b.addConnections(n.Edges, state.object)
	}
	if r.recipe != nil {
		n.Edges = append(n.Edges, arm.TopologyEdge{To: n.ID + recipeSuffix, Kind: arm.EdgeRecipe})
	} else {
		n.Edges = append(n.Edges, outputEdges(r)...)
	}
	if r.truncated {
		state.warning = fmt.Sprintf("%s has more than %d connections or objects, and the topology omits the rest.", n.Name, maxEdges)
	}
	setState(&n, worse(r.status, state.health), r.etag, state.version)
	declared := len(n.Edges)
	n.Edges = append(n.Edges, b.urlEdges(r)...)
	node := b.node.finish(n, state.warning)
	if len(n.Edges) == declared {
		node.offer(node.full, &r.id)
		return node
	}
	// A URL must not reveal a container to a viewer who may read only this resource.
	node.offer(node.full, new(r.id.Scope()))
	n.Edges = n.Edges[:declared]
	node.offer(newView(n, state.warning), &r.id)
	return node
}

// ownerState returns the state of a resource's owner. An object with another uid is not the owner.
func (b builder) ownerState(r *record) liveState {
	id := owner.ID(r.owner)
	s, ok := scopeOf(id)
	if !ok || !s.isOwners() {
		return liveState{health: ready}
	}
	// The objects that are not registered yet are likely to be near those that are.
	for _, other := range ownerScopes(s.cluster, s.namespace) {
		b.use(other, true)
	}
	b.read(r.ownerKey)
	state := b.live(s, r.ownerKey, true)
	switch {
	case !state.known, state.object != nil && state.object.uid == r.owner.UID:
		return state
	case s.isRecipes(): // A deletion policy can retain the resource.
		return liveState{health: health{value: arm.HealthReady, detail: "Recipe deleted"}}
	case r.state == core.StateDeleting:
		return liveState{health: ready}
	}
	return liveState{health: failed(fmt.Sprintf("%s %s no longer exists in the cluster.", r.owner.Kind, r.owner.Name))}
}

// addConnections adds the connections in a workload's annotations that edges lacks, because their Recipes are
// missing or not registered.
func (b builder) addConnections(edges []arm.TopologyEdge, workload *object) []arm.TopologyEdge {
	if workload == nil || workload.registration == nil {
		return edges
	}
	for _, c := range workload.registration.connections {
		if slices.ContainsFunc(edges, func(e arm.TopologyEdge) bool { return e.Name == c.name }) {
			continue
		}
		to := c.recipe
		b.read(to.Key())
		// Only the controller checks whether a Recipe allows another namespace, so its resource is not revealed here.
		if owned := b.m.owned[to.Key()]; len(owned) > 0 && to.Scope().Equal(workload.registration.id.Scope()) {
			to = b.m.records[owned[0]].id
		}
		edges = append(edges, arm.TopologyEdge{To: to.String(), Kind: string(core.EdgeConnection), Name: c.name})
	}
	return edges
}

func (b builder) urlEdges(r *record) (edges []arm.TopologyEdge) {
	for _, c := range r.urls {
		key := r.hostKey(c.Host)
		b.read(key)
		if hosts := b.m.hosts[key]; len(hosts) == 1 && hosts[0] != r.key {
			edges = append(edges, arm.TopologyEdge{To: b.m.records[hosts[0]].id.String(), Kind: string(core.EdgeConnection), Name: c.Name})
		}
	}
	return edges
}

func outputEdges(r *record) (edges []arm.TopologyEdge) {
	for _, l := range r.links {
		if l.output {
			edges = append(edges, arm.TopologyEdge{To: l.id, Kind: arm.EdgeOutput})
		}
	}
	return edges
}

func (b builder) recipe(r *record) *node {
	n := partOf(r, r.id.String()+recipeSuffix, cmp.Or(r.recipe.name, "recipe"), cmp.Or(r.recipe.kind, "recipe"), arm.LayerRecipe)
	n.Edges = outputEdges(r)
	h := ready
	switch {
	case r.state == core.StateDeleting:
		h = progressing("Its objects are being deleted.")
	case !r.state.Terminal():
		h = progressing("It is running.")
	case r.recipe.failed:
		h = failed("Its last run failed.")
	case r.recipe.name == "" && r.status.value != arm.HealthReady:
		h = unknown("It has not completed a run.")
	}
	h.detail = r.recipe.path
	setState(&n, h, r.etag)
	node := b.node.finish(n, "")
	node.offer(node.full, &r.id)
	return node
}

// object builds the node of an output or a reference. Each viewer sees it as part of a resource that it may read.
func (b builder) object(claims []claim) *node {
	id, err := core.ParseID(claims[0].link.id)
	if err != nil {
		return nil
	}
	state := b.objectState(id, claims[0])
	for i, c := range claims {
		if c.relation == planned && state.object != nil && state.object.createdFor == c.by.key {
			claims[i].relation = verified
		}
	}
	slices.SortStableFunc(claims, func(a, b claim) int { return cmp.Compare(a.relation, b.relation) })
	describe := func(c claim, state liveState) arm.TopologyNode {
		n := partOf(c.by, c.link.id, id.Name(), id.Type(), arm.LayerObject)
		if isCloudRequest(id) {
			n.Layer = arm.LayerCloudRequest
		}
		if s, ok := scopeOf(id); ok {
			n.Cluster, n.Namespace = id.Plane.Name, s.namespace
		}
		for _, request := range c.link.requests {
			n.Edges = append(n.Edges, arm.TopologyEdge{To: request, Kind: string(core.EdgeDependency)})
		}
		setState(&n, state.health, string(c.by.state), state.version)
		return n
	}
	node := b.node.finish(describe(claims[0], state), state.warning)
	for i, c := range claims {
		switch {
		case c.relation == verified && i == 0:
			node.offer(node.full, &c.by.id)
		case c.relation == verified:
			node.offer(newView(describe(c, state), state.warning), &c.by.id)
		case c.relation == planned:
			node.offer(newView(describe(c, liveState{health: plannedHealth(c.by)}), state.warning), &c.by.id)
		default:
			h := unknown("Radial does not manage it for this resource, so its state requires the role Reader on the whole plane.")
			node.offer(newView(describe(c, liveState{health: h}), ""), &c.by.id)
		}
	}
	return node
}

// objectState returns the state of an object in the light of the strongest claim on it.
func (b builder) objectState(id core.ID, c claim) liveState {
	s, ok := scopeOf(id)
	if !ok || s.isSecrets() || s.isEvents() { // Only the store knows about these.
		switch {
		case c.relation == planned:
			return liveState{health: plannedHealth(c.by)}
		case c.relation == listed:
			return liveState{health: unknown("Radial neither manages nor watches it.")}
		case !c.link.output && c.by.status.value != arm.HealthReady:
			return liveState{health: unknown("It is written when its credential is ready.")}
		}
		return liveState{health: health{value: arm.HealthReady, detail: "not watched"}}
	}
	state := b.live(s, b.node.key, c.relation != listed)
	switch {
	case !state.known:
	case state.object != nil:
		// The recipe's run has accepted the claim, so its storage class binds it on first use.
		if state.health.detail == detailUnbound && c.link.output && c.relation == verified && c.by.state == core.StateSucceeded {
			state.health.value, state.health.reason = arm.HealthReady, ""
		}
	case c.relation == planned:
		state.health = plannedHealth(c.by)
	case c.by.state == core.StateDeleting:
		state.health = deleting
	case !c.by.state.Terminal():
		state.health = progressing("It does not exist yet.")
	default:
		state.health = failed("It does not exist in the cluster.")
	}
	return state
}

func plannedHealth(r *record) health {
	if r.state.Terminal() {
		return unknown("The last operation ended before it was ready.")
	}
	return progressing("It is being created.")
}

// unregistered builds the node of a Recipe or an annotated workload that has no resource. No role below the plane
// covers such an object, so the node has no other views.
func (b builder) unregistered(id core.ID) *node {
	s, ok := scopeOf(id)
	if !ok || !s.isOwners() {
		return nil
	}
	w := b.m.watches[s.acrossCluster()]
	if w != nil && w.state == forbidden {
		w = b.m.watches[s]
	}
	if w == nil {
		return nil
	}
	o := w.objects[b.node.key]
	if o == nil || o.registration == nil ||
		slices.ContainsFunc(b.m.owned[b.node.key], func(key string) bool { return b.m.records[key].owner.UID == o.uid }) {
		return nil
	}
	r := o.registration
	n := arm.TopologyNode{
		ID: r.id.String(), Name: r.id.Name(), Type: cmp.Or(r.resourceType, r.id.Type()), Layer: arm.LayerWorkload,
		Application: r.application, Environment: r.environment, Group: r.group, Cluster: s.cluster, Namespace: s.namespace,
		Owner: r.id.Types[0].Type + "/" + r.id.Name(), Edges: b.addConnections(nil, o),
	}
	if s.isRecipes() {
		n.Layer = arm.LayerResource
	}
	state := b.live(s, b.node.key, true)
	if state.health.value == arm.HealthReady {
		state.health = worse(state.health, progressing("It is not registered in the control plane yet."))
	}
	setState(&n, state.health, state.version)
	return b.node.finish(n, state.warning)
}
