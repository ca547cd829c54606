package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/template"
)

// check validates a resource's declaration. Deploy, Validate and Preview all call it before any resource of the
// same template is written.
func (n *node) check(ctx context.Context) error {
	fields := n.f.r.e.bodyFields
	if x := n.res.Extension; x != nil {
		if n.res.Patch {
			return n.res.Errorf("%s: PATCH is only supported for control plane resources; resources of import %q are always merged field by field",
				n.res.Symbol, x.Alias)
		}
		fields = []string{"properties"}
	}
	ignored, err := n.res.CheckBodyFields(fields)
	switch {
	case azureid.IsARMID(n.PublicID) && !n.res.Deployment: // Only Azure knows the fields of its types.
		if n.res.Patch {
			return n.res.Errorf("%s: PATCH is only supported for control plane resources: declare the whole resource", n.res.Symbol)
		}
		ignored, err = slices.DeleteFunc(ignored, func(field string) bool { return !strings.HasPrefix(field, "@") }), nil
	case (err != nil || len(ignored) > 0) && n.res.Extension == nil && n.writesResource(): // The field may be valid for an Azure type.
		err = cmp.Or(extension.ControlPlane{API: n.r.api}.CheckType(ctx, n.res.ID, n.res.APIVersion), err)
	}
	if err != nil {
		return err
	}
	for _, field := range ignored {
		n.warnIgnored(field)
	}
	if _, err := n.f.expansion.Options(n.res); err != nil && !template.NeedsRuntime(err) {
		return err
	}
	return n.claimDeploymentName()
}

func (n *node) warnIgnored(field string) {
	n.f.r.Warn("%s: the field %.80q does not apply to this resource, so it is ignored", n.Title(), field)
}

// checkImportedFields reports the fields that the control plane drops from a resource of the Radius import.
// unknown lists the JSON pointers of fields that have not been evaluated yet.
func (n *node) checkImportedFields(body map[string]any, unknown []string) error {
	names := slices.Sorted(maps.Keys(body))
	for _, pointer := range unknown {
		if name, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/"), "/"); name != "" {
			names = append(names, name)
		}
	}
	hasProperties := slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, "properties") })
	for _, name := range names {
		switch lower := strings.ToLower(name); {
		case lower == "name" || slices.Contains(applier.ControlPlaneFields, lower):
		case template.MayIgnore(name, applier.ControlPlaneFields, hasProperties):
			n.warnIgnored(name)
		default:
			return n.res.Errorf("this resource has no field %q (allowed: name, %s)", name, strings.Join(applier.ControlPlaneFields, ", "))
		}
	}
	return nil
}

// claimDeploymentName rejects a nested deployment that has the same ID as the root, or as another deployment of the run that may run
// at the same time. As in ARM, one that follows the other replaces it.
func (n *node) claimDeploymentName() error {
	r, id := n.f.r, n.res.ID
	if !n.res.Deployment || n.res.Existing || id.IsZero() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	const conflict = "%s and %s are both the deployment %s: rename one of them"
	if id.Equal(r.req.ID) {
		return n.res.Errorf(conflict, "the root deployment", n.Name(), id)
	}
	for _, other := range r.names[id.Key()] {
		if other.Name() != n.Name() && (other.Path == n.Path || (!n.Follows(other) && !other.Follows(n))) {
			return n.res.Errorf(conflict, other.Name(), n.Name(), id)
		}
	}
	r.names[id.Key()] = append(r.names[id.Key()], n)
	return nil
}

// checkOutputs evaluates the outputs and asserts as far as they are known before the
// deployment.
func (f *frame) checkOutputs() error {
	if _, _, err := f.expansion.KnownOutputs(); err != nil {
		return err
	}
	asserts, err := f.expansion.Asserts(nil)
	if err != nil {
		return err
	}
	return assertionError(asserts)
}
