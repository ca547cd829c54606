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
	"github.com/radial-project/radial/internal/core/workload"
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
		b.node.tenant = r.tenant.Value()
		return b.resource(r)
	}
	if r := m.records[strings.TrimSuffix(key, recipeSuffix)]; r != nil && r.recipe != nil {
		b.node.tenant = r.tenant.Value()
		return b.recipe(r)
	}
	id, err := core.ParseID(key)
	if err != nil || isResource(id) {
		return nil
	}
	claims := m.claimsOn(key)
	if len(claims) == 0 || claims[0].relation == listed { // Anybody can list a workload, which must not take it out of its application.
		if n := b.reader(id); n != nil {
			n.offerClaims(n.reader.id, claims, liveState{})
			return n
		}
	}
	if len(claims) > 0 {
		b.node.tenant = claims[0].by.tenant.Value()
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

// setRevision derives the revision of a node from the versions of its sources.
func setRevision(n *arm.TopologyNode, versions ...string) {
	sum := fnv.New64a()
	sum.Write([]byte(strings.Join(versions, "\x00")))
	n.Revision = strconv.FormatUint(sum.Sum64(), 36)
}

func (b builder) resource(r *record) *node {
	n := partOf(r, r.id.String(), r.id.Name(), r.id.Type(), r.layer)
	b.node.record, n.Edges = r, slices.Clone(r.edges)
	b.node.team, b.node.peers = b.m.teamOf(r), b.m.peersOf(r)
	n.Backups, n.Team = r.backups, b.node.team
	state := liveState{health: ready}
	if r.ownerKey != "" {
		n.Cluster, n.Namespace, n.Owner = r.owner.Cluster, r.owner.Namespace, r.owner.Kind+"/"+r.owner.Name
		state = b.ownerState(r)
		n.Edges = b.addConnections(n.Edges, state.object)
		b.addReads(&n, state.object)
	}
	b.describeWorkload(&n, state)
	if len(n.Images) == 0 {
		n.Images = b.createdImages(r)
	}
	if r.recipe != nil {
		n.Edges = append(n.Edges, arm.TopologyEdge{To: n.ID + recipeSuffix, Kind: arm.EdgeRecipe})
	} else {
		n.Edges = append(n.Edges, outputEdges(r)...)
	}
	if r.truncated {
		state.warning = fmt.Sprintf("%s has more than %d connections or objects, and the topology omits the rest.", n.Name, maxEdges)
	}
	setRevision(&n, r.etag, state.version)
	h := resourceHealth(r, state.health)
	if !h.busy && b.isStopped(r, state) {
		h.stopped, h.detail = true, detailStopped
		n.Stopped = true
	}
	node := b.node.finish(n, h, state.warning)
	node.named, node.findings = b.namedTargets(r), b.m.findings[r.key]
	node.owner = stateOfOwner(state)

	// The health of a container must not reveal it to a viewer who may read only this resource.
	alone := node.full
	if used := b.usedInGroup(r); len(used) > 0 {
		node.full.subject = new(*alone.subject)
		node.full.subject.uses = slices.Concat(alone.subject.uses, used)
		node.offer(node.full, new(r.id.Scope()))

		// A team reads what comes from its namespace without reading the group.
		own := slices.DeleteFunc(used, func(key string) bool { return r.origin.IsZero() || b.m.records[key].origin != r.origin })
		alone.subject = new(*alone.subject)
		alone.subject.uses = slices.Concat(alone.subject.uses, own)
	}
	node.offer(alone, &r.id)
	return node
}

// describeWorkload adds what the state of a workload says about it, apart from its health. Any other state adds nothing.
func (b builder) describeWorkload(n *arm.TopologyNode, state liveState) {
	n.Images = state.images
	n.Held = state.object != nil && state.object.held
	n.Technology = technologyOf(*n)
	b.node.technology = n.Technology
}

// ownerState returns the state of a resource's owner. An object with another uid is not the owner.
func (b builder) ownerState(r *record) liveState {
	id := workload.OwnerID(r.owner)
	s, ok := watchKeyOf(id)
	if !ok || !s.isOwners() {
		return liveState{health: ready}
	}
	// The objects that are not registered yet are likely to be near those that are.
	for _, other := range ownerWatchKeys(s.cluster, s.namespace) {
		b.discover(other)
	}
	b.read(r.ownerKey)
	state := b.live(s, r.ownerKey, true)
	if state.known && (state.object == nil || state.object.uid != r.owner.UID) {
		state = liveState{known: true, health: missingOwnerHealth(r, s)}
	}
	if r.deletionPending { // Its plan names the readers of the Secret that the Recipe has left.
		b.useWorkloads(s)
	}
	if s.isRecipes() {
		return b.watchReaders(s, state)
	}
	return state
}

// placeholder builds the node of a resource that exceeds the limit. The topology omits it and watches nothing for it,
// but graphs still have it.
func (m *model) placeholder(r *record) *node {
	n := &node{key: r.key, record: r, omitted: true, team: m.teamOf(r), peers: m.peersOf(r)}
	n.named, n.findings = builder{m, n}.namedTargets(r), m.findings[r.key]
	described := partOf(r, r.id.String(), r.id.Name(), r.id.Type(), r.layer)
	described.Edges = r.edges
	n.finish(described, resourceHealth(r, ready), "")
	n.offer(n.full, &r.id)
	return n
}

// addConnections adds the connections in a workload's annotations that edges lacks, because their Recipes are
// missing or not registered. The stored edges of a held workload may not lead to the Recipes that it waits for, so it corrects those.
func (b builder) addConnections(edges []arm.TopologyEdge, workload *object) []arm.TopologyEdge {
	if workload == nil || workload.registration == nil {
		return edges
	}
	for _, c := range workload.registration.connections {
		i := slices.IndexFunc(edges, func(e arm.TopologyEdge) bool { return e.Name == c.name })
		if i >= 0 && !workload.held {
			continue
		}

		if i >= 0 {
			key := strings.ToLower(edges[i].To)
			b.read(key)
			switch stored := b.m.records[key]; {
			case stored == nil: // The controller has named a resource that the server has refused, or has yet to get.
				edges = slices.Delete(edges, i, i+1)
			case stored.ownerKey == c.recipe.Key():
				continue
			}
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

func outputEdges(r *record) (edges []arm.TopologyEdge) {
	for _, l := range r.links {
		if l.output && !l.isGrant() {
			edges = append(edges, arm.TopologyEdge{To: l.id, Kind: arm.EdgeOutput})
		}
	}
	return edges
}

func (b builder) recipe(r *record) *node {
	n := partOf(r, r.id.String()+recipeSuffix, cmp.Or(r.recipe.name, "recipe"), cmp.Or(r.recipe.kind, "recipe"), arm.LayerRecipe)
	n.Edges = outputEdges(r)
	setRevision(&n, r.etag)
	node := b.node.finish(n, recipeHealth(r), "")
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
	node := b.node
	node.full = node.claimView(id, claims[0], state)
	node.offerClaims(id, claims, state)
	return node
}

// offerClaims adds the view of an object for the readers of each resource that claims it.
func (n *node) offerClaims(id core.ID, claims []claim, state liveState) {
	for i, c := range claims {
		switch {
		case c.relation == verified && i == 0:
			n.offer(n.full, &c.by.id)
		case c.relation == verified:
			n.offer(n.claimView(id, c, state), &c.by.id)
		case c.relation == planned:
			n.offer(n.claimView(id, c, liveState{health: plannedHealth(c.by), warning: state.warning}), &c.by.id)
		default:
			n.offer(n.claimView(id, c, liveState{health: concealed}), &c.by.id)
		}
	}
}

// claimView returns an object in a state, as a part of the resource that claims it.
func (n *node) claimView(id core.ID, c claim, state liveState) view {
	described, detail := describeObject(id, c, state.version)
	state.health.detail = cmp.Or(detail, state.health.detail)
	return n.newView(described, state.health, state.warning)
}

// describeObject returns the node of an object as a part of the resource that claims it, and a detail if the claim has one.
func describeObject(id core.ID, c claim, version string) (n arm.TopologyNode, detail string) {
	n = partOf(c.by, c.link.id, id.Name(), id.Type(), arm.LayerObject)
	if isCloudRequest(id) {
		n.Layer = arm.LayerCloudRequest
	}
	if s, ok := watchKeyOf(id); ok {
		n.Cluster, n.Namespace = id.Plane.Name, s.namespace
	}
	for _, request := range c.link.requests {
		n.Edges = append(n.Edges, arm.TopologyEdge{To: request, Kind: string(core.EdgeDependency)})
	}
	setRevision(&n, string(c.by.state), version)
	detail = describeCloud(&n, id, c.link)
	return n, detail
}

// objectState returns the state of an object in the light of the strongest claim on it.
func (b builder) objectState(id core.ID, c claim) liveState {
	s, ok := watchKeyOf(id)
	if !ok || s.isSecrets() || s.isEvents() { // Only the store knows about these.
		return liveState{health: unwatchedHealth(c)}
	}
	state := b.live(s, b.node.key, c.relation != listed)
	state.health = objectHealth(c, state)
	return state
}

// unregistered builds the node of a Recipe or an annotated workload that has no resource. No role below the plane
// reads such an object, so the node has no other views. The team of its namespace sees the full one.
func (b builder) unregistered(id core.ID) *node {
	s, ok := watchKeyOf(id)
	if !ok || !s.isOwners() {
		return nil
	}
	o := b.m.owner(s, b.node.key)
	if o == nil || o.registration == nil || b.m.recordOwnedBy(b.node.key, o) != nil {
		return nil
	}
	r := o.registration
	b.node.tenant, b.node.unregistered = o.tenant, r
	n := arm.TopologyNode{
		ID: r.id.String(), Name: r.id.Name(), Type: cmp.Or(r.resourceType, r.id.Type()), Layer: arm.LayerWorkload,
		Application: r.application, Environment: r.environment, Group: r.group, Cluster: s.cluster, Namespace: s.namespace,
		Owner: r.id.Types[0].Type + "/" + r.id.Name(), Edges: b.addConnections(nil, o),
	}
	state := b.live(s, b.node.key, true)
	b.node.owner = stateOfOwner(state)
	if s.isRecipes() {
		n.Layer, state = arm.LayerResource, b.watchReaders(s, state)
	}
	b.addReads(&n, o)
	b.describeWorkload(&n, state)
	setRevision(&n, state.version)
	return b.node.finish(n, unregisteredHealth(state.health), state.warning)
}
