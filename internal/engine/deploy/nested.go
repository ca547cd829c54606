package deploy

import (
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/template"
)

// deployNested runs a nested deployment.
func (n *node) deployNested(ctx context.Context) error {
	r := n.f.r
	if r.mode == applier.Write && r.req.Begin != nil && !n.res.ID.IsZero() {
		if err := r.req.Begin(ctx, n.res.ID); err != nil {
			return err
		}
	}
	r.Emit(n.Event("Create", "Running", "deploying "+n.Title()))
	started := r.e.opts.Now()
	if err := r.AcquireSlot(ctx); err != nil {
		return err
	}
	var err error
	if n.child == nil { // A preview may have prepared it.
		n.child, err = n.planNested(ctx)
	}
	r.ReleaseSlot()
	if err != nil {
		return err
	}
	child := n.child
	err = child.run(ctx)
	if err == applier.ErrWaiting || ctx.Err() != nil {
		return err
	}
	var o *applier.OutputsError
	if errors.As(err, &o) {
		err = o.Err // For the parent, this is an ordinary resource failure.
	}
	done := Nested{ID: n.res.ID, Path: child.path, State: core.StateSucceeded, Outputs: child.outputs, Started: started, Ended: r.e.opts.Now()}
	if err != nil {
		done.State, done.Outputs = core.StateFailed, nil
		done.Error = core.AsError(err)
		if errors.Is(err, applier.ErrChildFailed) {
			done.Error = core.AsError(child.failure())
		}
	}
	r.mu.Lock()
	if len(r.names[done.ID.Key()]) > 1 {
		r.nested = slices.DeleteFunc(r.nested, func(earlier Nested) bool { return earlier.ID.Equal(done.ID) })
	}
	r.nested = append(r.nested, done)
	r.mu.Unlock()
	return err
}

func (n *node) planNested(ctx context.Context) (*frame, error) {
	r := n.f.r
	p, err := evaluatePatiently(ctx, n.f, func(rt template.Runtime) (*template.Expansion, error) { return n.f.expansion.Nested(n.res, rt) })
	if r.mode.Partial() && template.NeedsRuntime(err) {
		return nil, n.giveUp(change.UnknownValue, "the resources of the nested deployment are only known during deployment")
	}
	if err != nil {
		return nil, err
	}
	return r.newFrame(n, p)
}
