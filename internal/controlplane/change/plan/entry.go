package plan

import (
	"context"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// entry is a change as a plan stores and shows it. Every release compares its previews with the entries that others have saved, so
// the same change must always give the same entry.
type entry struct {
	arm.WhatIfChange
	// Key identifies the object as [plancheck.Object].Key does. It is empty if the resource's id is not known.
	Key string `json:"key,omitempty"`
	// Resource is set for a resource of the control plane.
	Resource core.ID `json:"resource,omitzero"`
	// Partial means that some of its values are known only during the run.
	Partial bool `json:"partial,omitempty"`
	// Spent means that deleting the object loses nothing, as for a Job that has finished, or a PVC that makes way in
	// the reversal of a loss.
	Spent bool `json:"spent,omitempty"`
}

// action returns the entry's action. The zero entry stands for a resource that a plan does not list, and so leaves alone.
func (e entry) action() change.Action {
	if e.ChangeType == "" {
		return change.Ignore
	}
	return change.ParseChangeType(e.ChangeType)
}

// entryOf returns the entry for a change of a preview. effects may be nil.
func entryOf(ctx context.Context, c change.Change, effects preview.Effects) entry {
	switch {
	case c.Action != change.None:
	case c.Management == change.Managed:
		c.Action, c.Detail = change.Update, "the stack begins to manage it"
	case c.Deny != "":
		c.Action, c.Detail = change.Update, "its deny status becomes "+c.Deny
	}
	a := c.Affected
	e := entry{Resource: c.Resource(), Partial: len(c.Unknown) > 0, Spent: c.Spent}
	e.WhatIfChange = arm.WhatIfChange{
		ResourceID: a.ID, ChangeType: effects.Including(c).ChangeType(), DeploymentResource: a.Wire(), ResourceDiff: c.Diff(),
		Identity: a.Identity,
	}
	if a.ID == "" {
		e.ResourceType = a.Type
	} else if e.Key = a.Key(); e.Resource.IsZero() {
		c.ID, _ = core.ParseID(a.ID) // The ID of an extension's resource has another form.
		e.Resource = c.Resource()
	}
	if e.Before, e.Effects = nil, effects.Of(c); c.Action != change.Create { // The rest of a live object is not the plan's concern.
		e.After = nil
	}
	if e.Partial && e.Reason == "" {
		e.Reason = redact.Text(ctx, "only known during deployment: "+strings.Join(c.Unknown, ", "))
	}
	return e
}
