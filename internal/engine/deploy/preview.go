package deploy

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/template"
)

// A what-if evaluates partially: what only a real write returns is unknown (preview_partial.go and preview_state.go).

// Preview predicts a deployment from the live state of its targets and the control plane, and returns the result with its Changes.
// It only reads and performs dry runs. Its errors are those of Deploy, as far as they can be known.
//
// Expressions read the predicted state of other resources: all of it for a resource that stays as it is, and otherwise the
// values that are certain. A resource in a scope that does not exist yet is created, and so is one in a missing namespace, with
// that reason. The resources of [Request].Previous that are no longer in the template are ignored. The data of Kubernetes Secrets
// and values derived from secure parameters are redacted: the result only shows that they change.
func (e *Engine) Preview(ctx context.Context, q Request) (*Result, error) {
	return e.execute(ctx, q, applier.WhatIf)
}

// Survey is [Engine.Preview] in the mode [applier.Survey].
func (e *Engine) Survey(ctx context.Context, q Request) (*Result, error) {
	return e.execute(ctx, q, applier.Survey)
}

// Estimate previews a recipe in the mode [applier.Estimate]. Expressions read the whole result of each dry run, and the outputs are
// evaluated. As with Deploy, there may be a result even on error.
func (e *Engine) Estimate(ctx context.Context, q Request) (*Result, error) {
	return e.execute(ctx, q, applier.Estimate)
}

// whatIfChanges completes the predictions with what only the whole template shows, and returns the changes.
func (r *run) whatIfChanges(ctx context.Context) ([]change.Change, error) {
	missing, err := r.missingNamespaces(ctx)
	for n, detail := range missing {
		if c := n.Predicted.Change; c.Action == change.Create {
			c.Reason, c.Detail = change.Refused, detail
		}
	}
	r.forgetMovedScopes()
	return r.Changes(ctx), err
}

// forgetMovedScopes makes the resources unknown whose scope is an environment that the deployment gives another cluster or
// namespace. Their targets were resolved with the stored environment.
func (r *run) forgetMovedScopes() {
	changed := map[string][]PropertyChange{}
	r.root.walk(func(n *node) {
		if p := n.Predicted; p.Change != nil && !p.Change.Resource().IsZero() && n.writesResource() {
			changed[p.Change.ID.Key()] = p.Change.Delta
		}
	})
	r.root.walk(func(n *node) {
		c := n.Predicted.Change
		if c == nil || n.Dest == nil || n.Dest.Scope.Type != template.ScopeRadial {
			return
		}
		moves := func(p PropertyChange) bool {
			return strings.HasSuffix(p.Path, ".cluster") || (strings.HasSuffix(p.Path, ".namespace") && n.Dest.Scope.Namespace == "")
		}
		if !slices.ContainsFunc(changed[strings.ToLower(n.Dest.Scope.ID)], moves) {
			return
		}
		named := Affected{Type: c.Affected.Type, APIVersion: c.Affected.APIVersion, Symbol: c.Affected.Symbol}
		*c = change.Change{Affected: named, Action: c.Action, Reason: c.Reason, Unidentified: true}
		if !n.res.Existing {
			c.Set(change.Unknown, change.UnknownValue, "the deployment changes the cluster or the namespace of its scope")
		}
	})
}
