package deploy

import (
	"context"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// The control plane shows a secret as null or leaves it out. This file tells the expressions of a template which values those are.

// markRedacted returns the state of a resource for use in expressions. It changes only that of a control plane resource with secrets.
func markRedacted(ctx context.Context, target extension.Target, id core.ID, state map[string]any) (map[string]any, error) {
	plane, isControlPlane := target.(extension.ControlPlane)
	if !isControlPlane {
		return state, nil
	}
	properties := jsonvalue.Object(state["properties"])
	if properties["status"] == nil && len(extension.NullPointers(properties)) == 0 {
		return state, nil // Only a recipe, which leaves a status, returns secrets that have no property.
	}

	pointers, err := plane.API.Redacted(ctx, id)
	if err != nil {
		return nil, err
	}
	state = maps.Clone(state)
	state["properties"] = markSecrets(properties, pointers, id)
	return state, nil
}

func markSecrets(properties map[string]any, pointers []string, id core.ID) map[string]any {
	return template.MarkRedacted(properties, pointers, id.Type()+" "+id.Name(), "read it with listSecrets()")
}

// bodyWarning names the secrets that the node's body has passed on as null, or returns "".
func (n *node) bodyWarning() string { return strings.Join(n.f.expansion.Warnings(n.res), "; ") }

// warnOfRedacted adds the secrets that this attempt has passed on as null to the warnings of the run.
func (r *run) warnOfRedacted() {
	for _, f := range r.root.frames() {
		for _, text := range f.expansion.Warnings(nil) {
			r.Warn("%s", text)
		}
		for _, n := range f.nodes {
			if text := n.bodyWarning(); text != "" {
				r.Warn("%s: %s", n.Title(), text)
			}
		}
	}
}
