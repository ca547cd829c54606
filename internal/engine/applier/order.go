package applier

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// This file takes the items of one deployment through their steps together: bind, plan and apply.

// BindEach calls bind for the items that have no error yet, and stores its result in each. An item whose type the target does
// not serve is retried after the others, one of which may define the type. If it still fails, the error is ignored as long as
// followsWrites reports that a dependency could install the type.
func (r *Run) BindEach(ctx context.Context, items []*Item, bind func(i int) error, followsWrites func(i int) bool) error {
	notServed := func(err error) bool { return errors.Is(err, extension.ErrNotServed) }
	for _, selected := range []func(error) bool{func(err error) bool { return err == nil }, notServed} {
		err := r.ForEach(ctx, len(items), func(i int) error {
			if !selected(items[i].Err) {
				return nil
			}
			if err := r.AcquireSlot(ctx); err != nil {
				return err
			}
			defer r.ReleaseSlot()
			items[i].Err = bind(i)
			return nil
		})
		if err != nil {
			return err
		}
	}

	for i, it := range items {
		if notServed(it.Err) && followsWrites(i) {
			it.Err = nil
		}
		it.Err = redact.From(ctx).Error(it.Err)
	}
	return nil
}

// PlanBound records the items that are bound as planned, in one commit. It records nothing if any item has an error.
func (r *Run) PlanBound(items []*Item) error {
	if slices.ContainsFunc(items, func(it *Item) bool { return it.Err != nil }) {
		return ErrChildFailed
	}
	return r.recordPlanned(slices.DeleteFunc(slices.Clone(items), func(it *Item) bool { return !it.Bound || it.Declared.Existing }))
}

// ApplyEach calls apply for each item after its dependencies, and stores its result in each.
func (r *Run) ApplyEach(ctx context.Context, items []*Item, apply func(ctx context.Context, i int) error) error {
	needs := make([][]int, len(items))
	for i, it := range items {
		needs[i] = it.Needs
	}

	errs, notRun := runCountedGraph(ctx, needs, len(items), r.countBusy, apply)
	for i, err := range errs {
		items[i].Err = err
	}

	for _, i := range notRun {
		items[i].notRun = true
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(errors.Join(errs...), ErrWaiting):
		return ErrWaiting // Failures are in the journal, and the final attempt reports them.
	case cmp.Or(errs...) != nil:
		for _, i := range notRun {
			r.Emit(items[i].Event("Create", "NotRun", "skipped because a dependency failed"))
		}
		return ErrChildFailed
	case len(notRun) > 0:
		return core.Errorf(core.CodeInternal, "the resources have a dependency cycle involving %s", items[notRun[0]].Name())
	}
	return nil
}
