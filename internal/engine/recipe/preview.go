package recipe

import (
	"context"
	"errors"

	"github.com/radial-project/radial/internal/core"
)

// Previewer is a [Driver] that can predict a run.
type Previewer interface {
	// Preview predicts what Execute would do, and changes nothing: [Run].Record is nil. It returns the error
	// with which the run would fail, if that can be known in advance. It is called concurrently for many resources.
	Preview(ctx context.Context, run Run) (Preview, error)
}

// ErrNoPreview is returned for a recipe whose driver cannot predict a run.
var ErrNoPreview = errors.New("this kind of recipe cannot be previewed")

// Preview is the predicted effect of a run.
type Preview struct {
	// Changes has an entry for every object of the run, including those that do not change. The engine adds a
	// deletion for each managed output of [Run].Previous that is neither here nor in Internal.
	Changes []Change
	// Internal lists the outputs that the run keeps and that are not shown to users, such as a driver's state.
	Internal []core.ID
	// Digest is the digest that the run would record.
	Digest string
	// Result holds the values and secrets that the run would return. It is nil if they are not known.
	Result *Result
}

// Change is the predicted effect of a run on one object. It contains no values, and therefore no secrets.
type Change struct {
	// ID is the object's ID in the inventory. It is zero if the object has no entry or its name is not known yet.
	ID core.ID
	// Address is the object's name in the recipe: a symbolic name or a Terraform address.
	Address string
	Action  Action
	// Paths names the properties that change, or those that force a replacement.
	Paths []string
	// Reason explains the action, if it needs an explanation.
	Reason string
}

// Action is what a run does to an object.
type Action string

// The actions of a [Change].
const (
	ActionNone   Action = "NoChange"
	ActionCreate Action = "Create"
	ActionUpdate Action = "Update"
	// ActionReplace deletes the object and creates it again.
	ActionReplace Action = "Replace"
	ActionDelete  Action = "Delete"
	// ActionRetain keeps an object that the recipe no longer produces, because of the deletion policy.
	ActionRetain Action = "Retain"
	// ActionUnknown marks an object whose change is known only during the run.
	ActionUnknown Action = "Unknown"
)

// Preview predicts what [Engine.Execute] would do, including the deletion of previous outputs.
func (e *Engine) Preview(ctx context.Context, r Request) (Preview, error) {
	env, err := e.environment(ctx, r)
	if err != nil || env.Simulated {
		return Preview{}, err
	}
	r.Record = nil
	driver, run, err := e.prepare(ctx, env, r)
	if err != nil {
		return Preview{}, err
	}
	previewer, ok := driver.(Previewer)
	if !ok {
		return Preview{}, ErrNoPreview
	}
	preview, err := previewer.Preview(ctx, run)
	if err != nil {
		return Preview{}, err
	}
	covered := map[string]bool{}
	for _, id := range preview.Internal {
		covered[id.Key()] = true
	}
	for _, c := range preview.Changes {
		covered[c.ID.Key()] = true
	}
	action := ActionDelete
	if r.Retention != "" {
		action = ActionRetain
	}
	for _, o := range r.Previous {
		if o.Managed && !covered[o.ID.Key()] {
			preview.Changes = append(preview.Changes, Change{ID: o.ID, Address: o.LocalID, Action: action, Reason: r.Retention})
		}
	}
	return preview, nil
}
