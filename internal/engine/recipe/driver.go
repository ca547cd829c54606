package recipe

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/change"
)

// Driver runs recipes of one kind. It needs no check of its own: the engine compares the digest of a recipe with the plan, and redacts
// and charges all that a driver reports or returns. The names and IDs of objects are public.
type Driver interface {
	// Fetch returns the recipe of [Run].Definition, for [Run].Content, and the digest of all that would run. A recipe without a
	// digest runs on every write, and never under a plan or in an environment that demands approval.
	Fetch(ctx context.Context, run Run) (content any, digest string, err error)
	// Execute runs the fetched recipe to completion, or returns [ErrWaiting] if it must be called again. Other errors
	// have one of the recipe error codes and name the template and the failing resource. It registers the values of
	// secure parameters under their names with [redact.Add], after which the engine seals every value of the result that
	// contains one, unless the driver has found it to be [redact.Values.Independent].
	Execute(ctx context.Context, run Run) (Result, error)
	// Preview predicts what Execute would do, and changes nothing: [Run].Record is nil. It returns [ErrNoPreview], or the error
	// with which the run would fail, if that can be known in advance. It is called concurrently for many resources.
	Preview(ctx context.Context, run Run) (Preview, error)
	// Delete deletes outputs, dependents first, and drops each from the inventory. It does not need the
	// template. It returns [ErrWaiting] if it must be called again.
	Delete(ctx context.Context, d Deletion) error
	// PreviewDelete returns a change for each output that Delete would find, and changes nothing. It may return [ErrNoPreview].
	PreviewDelete(ctx context.Context, d Deletion) ([]change.Change, error)
	// Parameters returns a template's parameter declarations by name. The declaration of a parameter that may
	// hold a secret has "secure": true and contains no values.
	Parameters(ctx context.Context, d Definition) (map[string]json.RawMessage, error)
	// Classify says which parts of the definition's parameters are secrets. It guesses nothing about those that the definition marks.
	Classify(ctx context.Context, d Definition) (secrecy.Tree, error)
	// CheckValues returns a RecipeValidationFailed error for the value of a parameter that the template refuses in every run.
	CheckValues(ctx context.Context, d Definition) error
	// PredictRefusal returns the text with which a recipe would refuse its parameters and its context, or "" if none is known without
	// a cluster or a credential. unknown names the parameters whose values only a run has.
	PredictRefusal(ctx context.Context, run Run, unknown []string) (string, error)
	// RoleKinds returns the kinds of RBAC that a recipe is known to create for any resource.
	RoleKinds(ctx context.Context, d Definition) ([]string, error)
	// ResultNames reads the names of a recipe's results from its source.
	ResultNames(ctx context.Context, d Definition) (ResultNames, error)
	// SaveGenerated returns the values in the state without which the data of an inventory is useless, such as passwords. They are
	// sealed and outlive the resource, so later releases must still read them. The inventory may have the outputs of other drivers.
	SaveGenerated(ctx context.Context, state StateStore, outputs []core.Output) (map[string][]byte, error)
	// RestoreGenerated makes the next run use the values that SaveGenerated has returned. The state may be empty, or have newer ones.
	RestoreGenerated(ctx context.Context, state StateStore, values map[string][]byte) error
	// Workspaces returns nil unless the driver has its objects in states of its own.
	Workspaces() Workspaces
}

// Unsupported has the default methods for a [Driver] that knows nothing about a recipe before it runs. A driver embeds it and overrides the
// methods that it supports.
type Unsupported struct{ DefaultRecovery }

// Fetch implements [Driver].
func (Unsupported) Fetch(context.Context, Run) (any, string, error) { return nil, "", nil }

// Preview implements [Driver].
func (Unsupported) Preview(context.Context, Run) (Preview, error) { return Preview{}, ErrNoPreview }

// PreviewDelete implements [Driver].
func (Unsupported) PreviewDelete(context.Context, Deletion) ([]change.Change, error) {
	return nil, ErrNoPreview
}

// Parameters implements [Driver].
func (Unsupported) Parameters(context.Context, Definition) (map[string]json.RawMessage, error) {
	return nil, nil
}

// Classify implements [Driver]. Every parameter is a secret, so that the engine seals any result that contains one.
func (Unsupported) Classify(_ context.Context, d Definition) (secrecy.Tree, error) {
	return secrecy.OfFields(d.Parameters, func(string, any) secrecy.Tree { return secrecy.Tree{Level: secrecy.Secret} }), nil
}

// CheckValues implements [Driver].
func (Unsupported) CheckValues(context.Context, Definition) error { return nil }

// PredictRefusal knows of none.
func (Unsupported) PredictRefusal(context.Context, Run, []string) (string, error) { return "", nil }

// RoleKinds knows of none.
func (Unsupported) RoleKinds(context.Context, Definition) ([]string, error) { return nil, nil }

// ResultNames implements [Driver].
func (Unsupported) ResultNames(context.Context, Definition) (ResultNames, error) {
	return ResultNames{Incomplete: true}, nil
}
