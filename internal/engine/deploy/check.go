package deploy

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

// controlPlaneMembers are the members of a body that the control plane stores.
var controlPlaneMembers = []string{"location", "tags", "properties"}

// check finds the mistakes in a resource's declaration. Deploy, Validate and WhatIf
// all call it, before any resource of the same template is written.
func (n *node) check(ctx context.Context) error {
	members := n.f.r.e.members
	if x := n.res.Extension; x != nil {
		if n.res.Patch {
			return n.res.Errorf("%s: PATCH is for resources of the control plane; one of the import %q is always merged by its fields",
				n.res.Symbol, x.Alias)
		}
		members = []string{"properties"}
	}
	if err := n.res.CheckBodyMembers(members); err != nil {
		if unknownType := n.checkType(ctx); unknownType != nil {
			return unknownType // The member may be right for a type of Azure.
		}
		return err
	}
	if _, err := n.f.plan.Options(n.res); err != nil && !template.NeedsRuntime(err) {
		return err
	}
	return n.claimDeploymentName()
}

// checkImportedMembers refuses what the control plane would drop from the body of a
// resource of the import Radius. unknown are the pointers of members not yet in it.
func (n *node) checkImportedMembers(body map[string]any, unknown []string) error {
	names := slices.Sorted(maps.Keys(body))
	for _, pointer := range unknown {
		if name, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/"), "/"); name != "" {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if lower := strings.ToLower(name); lower != "name" && !slices.Contains(controlPlaneMembers, lower) {
			return n.res.Errorf("this resource has no member %q (it takes: name, %s)", name, strings.Join(controlPlaneMembers, ", "))
		}
	}
	return nil
}

// checkType refuses a type or API version that the control plane does not serve. It
// is for resources whose bodies cannot be previewed.
func (n *node) checkType(ctx context.Context) error {
	if n.res.Extension != nil || !n.makes() {
		return nil
	}
	_, err := n.live(ctx)
	if core.IsCode(err, core.CodeInvalidResourceType) || core.IsCode(err, core.CodeInvalidAPIVersion) {
		return err
	}
	return nil
}

// claimDeploymentName refuses a nested deployment that has the id of another
// deployment of the run, the root included.
func (n *node) claimDeploymentName() error {
	r, id := n.f.r, n.res.ID
	if !n.res.Deployment || n.res.Existing || id.IsZero() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if other := r.names[id.Key()]; other != "" && other != n.name() {
		return n.res.Errorf("%s and %s are both the deployment %s: give one of them another name", other, n.name(), id)
	}
	r.names[id.Key()] = n.name()
	return nil
}

// checkOutputs evaluates the outputs and asserts as far as they are known before the
// deployment.
func (f *frame) checkOutputs() error {
	if _, _, err := f.plan.KnownOutputs(); err != nil {
		return err
	}
	asserts, err := f.plan.Asserts(nil)
	if err != nil {
		return err
	}
	return assertionError(asserts)
}
