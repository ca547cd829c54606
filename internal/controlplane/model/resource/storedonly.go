package resource

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file decides what a resource says in properties.status.warning when it is stored and nothing is created for it.
//
// Gateways and manual Dapr resources have optional recipes. Earlier releases only stored them, so a template with one must
// still deploy where its recipe cannot run.

// The warnings of resources whose optional recipe has not run begin with these words.
const (
	NoRoute     = "nothing is exposed, and the gateway has no url"
	NoComponent = "no Dapr Component was created"
)

// HasOptionalRecipe reports whether a resource may succeed although its recipe cannot run.
func HasOptionalRecipe(resourceType string, props map[string]any) bool {
	if IsManual(props) {
		return recipe.IsDapr(resourceType)
	}
	return recipe.IsGateway(resourceType)
}

// SkippedRecipe reports whether a resource has succeeded without its optional recipe. Only a write runs the recipe then,
// so that neither an upgrade nor a registration exposes an application by itself.
func SkippedRecipe(r core.Resource, props map[string]any, status Status) bool {
	return r.State == core.StateSucceeded && status.Recipe == nil && !status.Existing && HasOptionalRecipe(r.ID.Type(), props)
}

// warningFunc returns the warning that a response shows for a resource, or "".
type warningFunc func(r core.Resource, tv *manifest.TypeVersion, props map[string]any, status Status) string

// storedWarning is the [warningFunc] of lists, which do not repeat for each entry what is true of its type.
func storedWarning(_ core.Resource, _ *manifest.TypeVersion, _ map[string]any, status Status) string {
	return status.Warning
}

// warningsIn returns the [warningFunc] of a response with one resource.
func (p *Provider) warningsIn(ctx context.Context) warningFunc {
	return func(r core.Resource, tv *manifest.TypeVersion, props map[string]any, status Status) string {
		all := []string{p.warningOf(r, tv, props, status), p.rules.Warning(ctx, r, tv), p.Contradictions(ctx, r), p.misplacement(r, status)}
		all = append(all, status.noVolumeWarning(), status.PVCTerminating, status.recipeWarning())
		return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
	}
}

// Contradictions says which values of a resource contradict what the server knows, or returns "".
func (p *Provider) Contradictions(ctx context.Context, r core.Resource) string {
	if p.EnvironmentWarning == nil || !core.IsEnvironment(r.ID.Type()) {
		return ""
	}
	return p.EnvironmentWarning(ctx, r)
}

// warningOf says what is not created for a resource.
func (p *Provider) warningOf(r core.Resource, tv *manifest.TypeVersion, props map[string]any, status Status) string {
	switch {
	case status.Warning != "" || tv == nil || status.Existing:
		return status.Warning
	case tv.Inert() && p.Types.Builtin(tv.Type) && !HasOptionalRecipe(tv.Type, props):
		return p.KindOf(tv).Warning
	case tv.Inert():
		return "this resource is only stored, and nothing is created for it, because its type runs no recipes"
	case !SkippedRecipe(r, props, status):
		return ""
	case recipe.IsDapr(tv.Type):
		return NoComponent + ": deploy the resource again with the properties type, version and metadata"
	}
	return NoRoute + ": deploy it again, because an earlier version of Radial only stored it"
}
