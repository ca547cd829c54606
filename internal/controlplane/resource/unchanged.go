package resource

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// LastRun identifies the inputs of a recipe's last successful run, so that a write
// that changes none of them does not run it again.
type LastRun struct {
	Fingerprint string `json:"fingerprint"`
	// PropertyNames lists the properties that were passed to the run.
	PropertyNames []string `json:"given,omitempty"`
}

// prepareRun generates the seed and the hash key for a resource with a recipe. If rerun is set, the recipe runs
// even if its inputs are unchanged.
func (p *Provider) prepareRun(r *core.Resource, rerun bool) error {
	if p.opts.AuthorizeRecipe != nil {
		if err := p.sealSeed(r); err != nil {
			return err
		}
	}
	if err := p.sealHashKey(r); err != nil || !rerun {
		return err
	}
	status, err := ReadStatus(*r)
	if err != nil || status.LastRun == nil {
		return err
	}
	status.LastRun = nil
	r.Status, err = status.encode()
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
	otherFields := func(r core.Resource) []any {
		r, err := p.withOpenParameters(ctx, r)
		if err != nil {
			return nil
		}
		props, err := p.plaintext(r, tv)
		if err != nil {
			return nil
		}
		return []any{props, r.APIVersion, r.Location, tagsForRecipe(r), r.Owner}
	}
	before := otherFields(stored)
	return before != nil && reflect.DeepEqual(before, otherFields(next))
}

// tagsForRecipe returns the tags that cause the recipe to run again when they change.
func tagsForRecipe(r core.Resource) map[string]string {
	tags := map[string]string{}
	maps.Copy(tags, r.Tags)
	for _, tag := range policyTags {
		delete(tags, tag)
	}
	return tags
}

// describeInputs adds to req the data that the engine needs to detect unchanged inputs.
func (c *Controller) describeInputs(
	ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, status Status, req *recipe.Request,
) error {
	r := job.Resource
	environment, err := c.provider.withOpenParameters(ctx, req.Environment)
	if err != nil {
		return err
	}
	if environment.Properties, err = withoutDrift(environment.Properties); err != nil {
		return err
	}
	connections := map[string]json.RawMessage{}
	for name, connected := range req.Connections {
		connections[name] = connected.Properties
	}
	inputs := func(props map[string]any) any {
		return []any{withRecipeName(props), r.APIVersion, r.Location, tagsForRecipe(r), r.Owner, environment.Properties, connections}
	}
	req.HashKey, _ = c.provider.openRandom(r, hashKeySecret) // Without a key the recipe runs.
	req.Inputs = inputs(req.Properties)
	// An earlier lease of the operation may have left a run half done.
	if status.LastRun != nil && job.Operation.Fence <= 1 && c.provider.resultsIntact(r, tv, status) {
		req.LastFingerprint, req.Compared = status.LastRun.Fingerprint, inputs(withoutResults(req.Properties, r, status))
	}
	return nil
}

// resultsIntact reports whether the stored results of a recipe can be reused: all its secrets can be opened,
// and no plaintext value has become sensitive.
func (p *Provider) resultsIntact(r core.Resource, tv *manifest.TypeVersion, status Status) bool {
	_, sensitive := splitSensitive(status.ComputedValues, tv)
	_, err := p.secrets(r, tv)
	return err == nil && len(sensitive) == 0
}

// withoutResults returns props without the recipe's own results, which GET shows
// among the properties and a client may send back.
func withoutResults(props map[string]any, r core.Resource, status Status) map[string]any {
	props = maps.Clone(props)
	maps.DeleteFunc(props, func(name string, v any) bool {
		result, computed := status.ComputedValues[name]
		if !computed && r.Secrets[name] == nil || slices.Contains(status.LastRun.PropertyNames, name) {
			return false
		}
		sent, _ := encode(v)
		wire, _ := encode(normalizeNumbers(result)) // A secret is shown as null.
		return bytes.Equal(sent, wire)
	})
	return props
}

// withRecipeName returns props with the recipe's name spelled out, as GET shows it.
func withRecipeName(props map[string]any) map[string]any {
	chosen := map[string]any{"name": recipe.DefaultName}
	specified, _ := props[propRecipe].(map[string]any)
	maps.Copy(chosen, specified)
	props = maps.Clone(props)
	props[propRecipe] = chosen
	return props
}
