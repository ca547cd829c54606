package resource

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// PrepareRun generates the seed and the hash key for a resource with a recipe. If rerun is set, the recipe runs
// even if its inputs are unchanged.
func (p *Provider) PrepareRun(r *core.Resource, rerun bool) error {
	if p.AuthorizeRecipe != nil {
		// A recipe derives its generated values from this seed, so that they are the same in every attempt of the operation.
		if err := p.sealRandom(r, store.InputsSecret); err != nil {
			return err
		}
	}
	if err := p.SealHashKey(r); err != nil || !rerun {
		return err
	}
	status, err := ReadStatus(*r)
	if err != nil || status.LastRun == nil {
		return err
	}
	status.LastRun = nil
	r.Status, err = status.Encode()
	return err
}

// policyTags control who may use or delete a resource, and what happens to its drift. They are not inputs of its recipe.
var policyTags = []string{
	core.TagAllowedNamespaces, radapp.TagDeletionPolicy, radapp.AnnotationProtect, radapp.AnnotationDrift, radapp.AnnotationDriftIgnore,
}

// onlyPolicyChanges reports whether the owner of a provisioned resource changes
// nothing but its policyTags. That needs no operation. A controller makes this write
// after an upgrade, when the resource has no LastRun yet and its recipe would
// otherwise run again.
func (p *Provider) onlyPolicyChanges(ctx context.Context, stored, next core.Resource, tv *manifest.TypeVersion) bool {
	if stored.Owner.IsZero() || stored.State != core.StateSucceeded ||
		!slices.ContainsFunc(policyTags, func(tag string) bool { return stored.Tags[tag] != next.Tags[tag] }) {
		return false
	}
	return p.haveSameInputs(ctx, stored, next, tv)
}

// haveSameInputs reports whether two states of a resource ask the same of its recipe.
func (p *Provider) haveSameInputs(ctx context.Context, stored, next core.Resource, tv *manifest.TypeVersion) bool {
	inputs := func(r core.Resource) []any {
		r, err := p.WithOpenParameters(ctx, r)
		if err != nil {
			return nil
		}
		props, err := p.Plaintext(r, tv)
		if err != nil {
			return nil
		}
		return []any{props, r.APIVersion, r.Location, TagsForRecipe(r), r.Owner}
	}
	before := inputs(stored)
	return before != nil && reflect.DeepEqual(before, inputs(next))
}

// TagsForRecipe returns the tags that cause the recipe to run again when they change.
func TagsForRecipe(r core.Resource) map[string]string {
	tags := map[string]string{}
	maps.Copy(tags, r.Tags)
	for _, tag := range policyTags {
		delete(tags, tag)
	}
	return tags
}
