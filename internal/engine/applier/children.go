package applier

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// This file relates the write of an item to those of its parents and children. A child is the same whether the template declares it
// as a resource or inline, in the body of its parent.

// relate adds to the request for an item what the run knows about its parents and children.
func (it *Item) relate(ctx context.Context, res *extension.Resource) {
	if !it.relations.Repeatable { // Its target has no children.
		return
	}
	it.noteBody(res.Properties)
	res.Elsewhere = func(child core.ID) (extension.Declaration, error) { return it.declarationOf(ctx, child) }
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.supersede(it.entry.handle.Superseded)
	res.Inherited = slices.ContainsFunc(it.relations.Containers, func(id core.ID) bool { return it.r.ownsThroughParent(id, it.Ref.ID) })
}

// noteBody notes what the run needs to know about the item's body.
func (it *Item) noteBody(body map[string]any) {
	children, digest := it.Dest.Target.Inline(it.Resource(body)), it.digestOf(body)
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.digest = digest
	for _, id := range children {
		it.r.inline[id.Key()] = true
	}
}

// recall is [Item.noteBody] for an item that an earlier attempt has deployed, and may have changed.
func (it *Item) recall(ctx context.Context) error {
	if !it.relations.Repeatable {
		return nil
	}
	body, err := it.producer.Body(ctx)
	it.noteBody(body)
	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.entry.changed = true
	return err
}

// ownsThroughParent reports whether an existing child belongs to the owner because of its parent: the owner has declared the child
// inline in the parent, now or earlier, or takes the parent over in this run. The caller must hold r.mu.
func (r *Run) ownsThroughParent(parent, child core.ID) bool {
	before, _ := ReadHandle(r.previous[parent.Key()]) // The journal need not have the parent.
	it := r.claimed[parent.Key()]
	takesParentOver := it != nil && it.entry.adopted && parent.IsResource()
	return before.Ref.HasInline(child) || r.inline[child.Key()] || takesParentOver
}

// declarationOf implements [extension.Resource].Elsewhere. If it is not known yet whether the template declares the child, the child counts
// as inline for now, and [Run.CloseItems] applies the item again.
func (it *Item) declarationOf(ctx context.Context, child core.ID) (extension.Declaration, error) {
	r := it.r
	how, complete := r.knownDeclaration(child)
	if how != extension.Undeclared || complete {
		return how, nil
	}

	ahead, err := r.lookAhead(ctx)
	if err != nil {
		return how, err
	}

	if how, _ = ahead.run.knownDeclaration(child); how != extension.Undeclared || r.mode.Partial() || !ahead.mayDeclare(child) {
		return how, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	it.entry.unsettled = true
	return extension.DeclaredInline, nil
}

// knownDeclaration returns how the run has declared a child so far, and whether that is final.
func (r *Run) knownDeclaration(child core.ID) (_ extension.Declaration, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	apart, complete := r.claimed[child.Key()] != nil || r.existing[child.Key()], r.closing || r.source.Survey == nil
	if r.closing {
		apart = apart || slices.ContainsFunc(r.source.used(), child.Equal)
	}

	switch {
	case apart:
		return extension.DeclaredApart, complete
	case r.inline[child.Key()]:
		return extension.DeclaredInline, complete
	}
	return extension.Undeclared, complete
}

// outlook is a preview that has only identified the resources of a run's template.
type outlook struct {
	run *Run
	// failed reports that the preview has not identified all resources.
	failed bool
}

// lookAhead identifies the resources of the whole template, once. The run itself learns those of a nested deployment only at its start.
func (r *Run) lookAhead(ctx context.Context) (outlook, error) {
	return extension.Once(ctx, &r.targets.local, outlook{}, func() (outlook, error) {
		ahead, source, err := r.source.Survey(ctx)
		if err != nil {
			return outlook{}, err
		}
		_, err = ahead.Execute(ctx, source)
		ahead.closing = true
		return outlook{run: ahead, failed: err != nil}, context.Cause(ctx)
	})
}

// mayDeclare reports whether a part of the template that is only known during deployment may declare a resource.
func (o outlook) mayDeclare(id core.ID) bool {
	return o.failed || slices.ContainsFunc(o.run.changes(), func(c change.Change) bool { return c.MayBe(Affected{Type: id.Type()}) })
}

// CloseItems runs after all items have succeeded. It applies the items that had to wait until the whole template was known, and then
// records the new state of the parents whose children were written.
func (r *Run) CloseItems(ctx context.Context) error {
	r.mu.Lock()
	r.closing = true
	r.mu.Unlock()

	items := slices.DeleteFunc(r.source.Items(), func(it *Item) bool { return !it.relations.Repeatable || !it.representsEntry() })
	r.unsettleParents()
	pending := slices.DeleteFunc(slices.Clone(items), func(it *Item) bool {
		return len(it.entry.turns) == 0 || (len(it.entry.applied) > 0 && !it.entry.unsettled)
	})

	if err := r.ForEach(ctx, len(pending), func(i int) error {
		if pending[i].Err = pending[i].Apply(ctx); pending[i].Err != nil {
			return ErrChildFailed
		}
		return nil
	}); err != nil || r.mode != Write || len(r.req.HashKey) == 0 {
		return err
	}

	affected := map[string]bool{}
	for _, it := range items {
		for _, id := range it.relations.Containers {
			affected[id.Key()] = affected[id.Key()] || it.entry.changed
		}
	}

	parents := slices.DeleteFunc(items, func(it *Item) bool { return !affected[it.Ref.ID.Key()] })
	return r.ForEach(ctx, len(parents), func(i int) error {
		if err := parents[i].reread(ctx); err != nil && ctx.Err() == nil {
			parents[i].warn("what its children have changed in it may be reported as drift: " + redact.Text(ctx, err.Error()))
		}
		return nil
	})
}

// unsettleParents makes the run compare a parent with its declaration again if one of its inline children used to be a separate resource
// too, and no longer is. The parent's record still has the values that the separate resource set.
func (r *Run) unsettleParents() {
	for _, o := range r.req.Previous {
		if !r.inline[o.ID.Key()] || r.claimed[o.ID.Key()] != nil {
			continue
		}
		for _, it := range r.claimed {
			if e := it.entry; !e.changed && e.handle.Ref.HasInline(o.ID) {
				e.unsettled = true
				e.handle.Ref.Applied = ""
				e.handle.Ref.Fields = ""
			}
		}
	}
}

// reread records the item's resource as it is after the writes of its children.
func (it *Item) reread(ctx context.Context) error {
	body, err := it.producer.Body(ctx)
	if err != nil {
		return err
	}

	res := it.Resource(body)
	res.Recorded = it.Reference()
	ref, err := it.Dest.Target.Reread(ctx, res)
	if err != nil || ref.Equal(res.Recorded) {
		return err
	}

	it.r.mu.Lock()
	it.entry.handle.Ref = ref
	it.r.mu.Unlock()
	it.Record()
	return nil
}
