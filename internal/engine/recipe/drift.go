package recipe

import (
	"cmp"
	"context"
	"errors"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Drifted is an object that a run would create again or update, according to the state that its driver has stored.
type Drifted struct {
	// ID and Address are as in [Change], and Type is the driver's name for the object's kind.
	ID            core.ID
	Address, Type string
	Deleted       bool
	// Differences are the declared values that have changed since the state was stored, and Pending are the other ones that the run
	// would set. Both may contain secrets.
	Differences, Pending []extension.Difference
	// Added reports that the run would remove something that is not declared.
	Added bool
}

// ErrOutdated is returned if a run would not repeat the last one.
var ErrOutdated = errors.New("its recipe or its inputs have changed since it last ran")

// PreviewRecorded predicts a repetition of the last successful run, and returns its authority. It returns [ErrOutdated] without
// evaluating the template if that is no longer the recorded one. The caller compares the other inputs.
func (e *Engine) PreviewRecorded(ctx context.Context, r Request) (preview Preview, a authority.Authority, err error) {
	r.Record = nil
	preview, err = guarded(ctx, r, func(ctx context.Context, r Request) (Preview, error) {
		env, err := e.environment(ctx, r)
		if err != nil || env.Simulated {
			return Preview{}, cmp.Or(err, ErrNoPreview)
		}
		driver, run, err := e.prepareToPreview(ctx, env, r)
		if err == nil && r.Recorded != nil && run.Definition.Digest != r.Recorded.Digest {
			err = ErrOutdated
		}
		if a = run.Execution.Authority; err != nil {
			return Preview{}, err
		}
		return e.previewWith(ctx, driver, run)
	})
	return preview, a, err
}

// AuthorityOf returns what an earlier run for a resource was allowed and is still allowed.
func (e *Engine) AuthorityOf(ctx context.Context, r Request, stored authority.Record) (authority.Authority, error) {
	return e.reissue(ctx, r, stored)
}
