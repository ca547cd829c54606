package deploy

import (
	"context"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// compareWithIdentities fills in the change to an existing resource whose properties read other resources. Bicep
// compiles `app.id` to a reference() too, although no deployment can change it, so such values are filled in.
func (n *node) compareWithIdentities(
	ctx context.Context, c *Change, target extension.Target, live, props map[string]any, unknown []string,
) {
	if identities := n.identitiesOfDependencies(ctx); len(identities) > 0 {
		if more, rest, err := n.f.plan.KnownAssuming(n.res, identities); err == nil && len(rest) > 0 {
			props, unknown = more, rest
		} else if err == nil {
			registerSecretData(ctx, n.res.Type, more)
			// A refusal is not reported, because the deployment may change a dependency so that it accepts the resource.
			s, err := target.Preview(ctx, extension.Resource{
				Type: n.res.Type, APIVersion: n.res.APIVersion, Properties: more, Owner: n.f.r.req.Owner,
			})
			if err == nil && s.Properties != nil {
				c.compare(predictableFields(live, s.Metadata), predictableFields(s.Properties, s.Metadata))
				return
			}
		}
	}
	c.comparePartial(omitServerFields(live), omitServerFields(props), unknown)
}

// identitiesOfDependencies returns the id, name and type of the node's dependencies that exist in the control plane.
// It omits those that it cannot read.
func (n *node) identitiesOfDependencies(ctx context.Context) map[*template.Resource]map[string]string {
	identities := map[*template.Resource]map[string]string{}
	for _, i := range n.needs {
		res := n.f.nodes[i].res
		if res.Extension == nil || res.Uncertain || !extension.ImportsControlPlane(res.Extension.Provider) {
			continue
		}
		dest := n.f.destinations[res.Extension].dest
		id, known, err := n.f.plan.ExtensionID(res, nil)
		if err != nil || !known || dest == nil || dest.target == nil {
			continue
		}
		s, err := dest.target.Get(ctx, extension.Ref{Type: res.Type, APIVersion: res.APIVersion, Identifiers: identifiersOf(id)})
		if err != nil {
			continue
		}
		identities[res] = map[string]string{}
		for _, name := range []string{"id", "name", "type"} {
			if value, ok := s.Properties[name].(string); ok {
				identities[res][name] = value
			}
		}
	}
	return identities
}
