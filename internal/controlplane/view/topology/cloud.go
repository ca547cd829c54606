package topology

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// identityPart describes an output that is a workload's cloud identity or one of its grants.
type identityPart struct {
	layer, name, detail string
	edges               []arm.TopologyEdge
}

// addIdentity arranges the outputs of a cloud identity as a chain: from the workload to the identity, on to each grant, and on to
// the resource that the grant is for.
func (r *record) addIdentity(identity *arm.WorkloadIdentity) {
	if identity == nil {
		return
	}
	holder := &identityPart{layer: arm.LayerIdentity, detail: "ServiceAccount " + identity.ServiceAccount}
	if !r.describeLink(identity.Output, holder) {
		return
	}
	for _, g := range limit(identity.Grants, &r.truncated) {
		grant := &identityPart{layer: arm.LayerGrant, name: g.Role, detail: "for connection " + g.Connection}
		if !r.describeLink(g.Output, grant) {
			continue
		}
		holder.edges = append(holder.edges, arm.TopologyEdge{To: r.linkTo(g.Output).id, Kind: arm.EdgeOutput})
		if scope, err := azureid.Parse(g.Scope); err == nil {
			grant.edges = []arm.TopologyEdge{{To: scope.String(), Kind: string(core.EdgeDependency)}}
			if r.linkTo(g.Scope) == nil {
				r.links = append(r.links, link{id: scope.String(), key: scope.Key(), relation: listed})
			}
		}
	}
}

// describeLink attaches a part to the link of an output. It reports false if there is no such link, or if it has a part already.
func (r *record) describeLink(publicID string, part *identityPart) bool {
	l := r.linkTo(publicID)
	if l == nil || l.part != nil {
		return false
	}
	l.part = part
	return true
}

// linkTo returns the link to an id as the API shows it, or nil.
func (r *record) linkTo(publicID string) *link {
	id, err := azureid.ParsePublicID(publicID)
	if err != nil {
		return nil
	}
	key := id.Key()
	if i := slices.IndexFunc(r.links, func(l link) bool { return l.key == key }); i >= 0 {
		return &r.links[i]
	}
	return nil
}

// isGrant reports whether a link leads to a grant, which the picture reaches through its identity.
func (l link) isGrant() bool { return l.part != nil && l.part.layer == arm.LayerGrant }

// describeCloud completes the node of a cloud resource, an identity or a grant, and returns its detail. It leaves other nodes alone.
func describeCloud(n *arm.TopologyNode, id core.ID, l *link) (detail string) {
	if azureid.InCloud(id) {
		n.Layer, detail = arm.LayerCloud, id.Group()
		n.Name, n.Type, _ = graph.NameAndType(l.id) // The id has been parsed.
	}
	if l.part != nil {
		n.Layer, n.Name, detail = l.part.layer, cmp.Or(l.part.name, n.Name), l.part.detail
		n.Edges = append(n.Edges, l.part.edges...)
	}
	return detail
}

// setRoles names the roles of the grants among the outputs of a graph's node. The record may be nil.
func (r *record) setRoles(n *arm.GraphResource) {
	if r == nil || !slices.ContainsFunc(r.links, link.isGrant) {
		return
	}
	for i, o := range n.OutputResources {
		if l := r.linkTo(o.ID); l != nil && l.isGrant() {
			n.OutputResources[i].Role = l.part.name
		}
	}
}
