package drift

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file compares and repairs the resources of Azure and of third-party extensions.

// request is what a run has asked of the target of an item. Unless it is complete, it has hashes in place of secrets.
type request struct {
	extension.Resource
	target   extension.Target
	complete bool
}

// requestOf returns the request with which the last run has applied an item.
func (in *inspection) requestOf(ctx context.Context, it item, applied baseline.Object) (q request, err error) {
	if q.target, err = in.access.Resolver.Resolve(ctx, &in.cache, it.handle.Scope, nil); err != nil {
		return q, err
	}
	var live extension.State
	if applied.Hashed {
		if live, err = q.target.Get(ctx, it.handle.Ref); err != nil && !core.IsCode(err, core.CodeNotFound) {
			return q, err
		}
	}
	properties, complete := in.record.Restore(ctx, applied, live.Properties)
	q.Resource, q.complete = in.owner.resource(it, maps.Clone(properties)), complete
	q.HashKey = in.access.HashKey
	return q, nil
}

// inspectExternal compares a resource. If it is not known what was applied, it only looks whether the resource exists.
func (in *inspection) inspectExternal(ctx context.Context, it item, applied baseline.Object) (*finding, error) {
	q, err := in.requestOf(ctx, it, applied)
	if err != nil {
		return nil, err
	}
	var differences []extension.Difference
	if applied.Properties == nil {
		_, err = q.target.Get(ctx, it.handle.Ref)
	} else {
		differences, err = applier.CompareApplied(ctx, q.target, q.Resource)
	}
	gone := core.IsCode(err, core.CodeNotFound)
	if err != nil && !gone {
		return nil, err
	}
	drifted := slices.DeleteFunc(slices.Clone(differences), in.ignoring(it))
	ignores := len(drifted) < len(differences)
	// A target may omit or mask a secret. Only the record in Ref.Fields distinguishes that from a change.
	if !q.complete && it.handle.Ref.Fields == "" {
		drifted = slices.DeleteFunc(drifted, func(d extension.Difference) bool { return baseline.IsSecret(ctx, d.Expected) })
	}
	f := modified(ctx, it.describe(arm.DriftModified), drifted)
	if gone {
		f = &finding{DriftedObject: it.describe(arm.DriftDeleted)}
		f.HoldsData = dataloss.OfCloudResource(it.handle.Ref.Type) != dataloss.Declared
	}
	switch {
	case f == nil:
		return nil, nil
	case applied.Properties == nil:
		f.Unrepairable = deployAgain
	case gone && !f.HoldsData && in.owner.failed: // It may be a role that the failed run was to withdraw.
		f.Unrepairable = deployAgain
	case !gone && azureid.IsScope(it.handle.Scope) && tagsIn(drifted) != nil:
		f.repair = in.tagRepair(it, q, tagsIn(drifted))
	case !q.complete:
		f.Unrepairable = secretUnknown
	case ignores && !azureid.IsScope(it.handle.Scope): // Only that target keeps ignored values.
		f.Unrepairable = sharesIgnored
	default:
		f.repair = in.externalRepair(it, q, gone)
	}
	f.external = &it
	return f, nil
}

// blockChildren marks the findings of children as unrepairable if their parent could not be compared, or is deleted and cannot be
// recreated. The children of any other deleted parent count as holding data if the parent does.
func blockChildren(items []item, found []*finding, failed []bool) {
	for i, parent := range items {
		deleted := found[i] != nil && found[i].Change == arm.DriftDeleted
		if !deleted && (!failed[i] || !parent.ID.IsResource()) { // What is in a group has its own mark.
			continue
		}
		for _, f := range found {
			switch {
			case f == nil || f.external == nil || !parent.contains(*f.external):
			case failed[i]:
				f.Unrepairable = cmp.Or(f.Unrepairable, parentUnknown)
			case found[i].Unrepairable != "":
				f.Unrepairable = cmp.Or(f.Unrepairable, parentMissing)
			default:
				f.HoldsData = f.HoldsData || found[i].HoldsData
			}
		}
	}
}

// tagsIn returns the expected values of differences that are all about tags, or else nil. It also returns nil if one of them is
// a secret that is not stored.
func tagsIn(differences []extension.Difference) map[string]any {
	tags := map[string]any{}
	for _, d := range differences {
		name, ok := strings.CutPrefix(d.Path, "/tags/")
		if !ok || baseline.IsHash(d.Expected) {
			return nil
		}
		tags[core.UnescapePointer(name)] = d.Expected
	}
	return tags
}

// tagRepair sets only tags. If the type refuses that, it writes the whole resource, provided that its secrets are known.
func (in *inspection) tagRepair(it item, q request, tags map[string]any) repairFunc {
	return func(ctx context.Context, inventory *worker.Inventory) error {
		patch := q.Resource
		patch.Patch, patch.Properties = true, map[string]any{"tags": tags}
		_, err := q.target.Apply(ctx, patch)
		if err == nil || !q.complete || errors.Is(err, extension.ErrChanged) {
			return err
		}
		return in.externalRepair(it, q, false)(ctx, inventory)
	}
}

func (in *inspection) externalRepair(it item, q request, gone bool) repairFunc {
	return func(ctx context.Context, inventory *worker.Inventory) error {
		if gone {
			in.replaced.addUnknown(it)
		}
		q.Record = func(ref extension.Ref) error { return in.storeRef(context.WithoutCancel(ctx), inventory, it, ref) }
		s, err := q.target.Apply(ctx, q.Resource)
		if !s.Ref.ID.IsZero() {
			s.Ref.Owner, s.Ref.ConfigID = q.Owner, cmp.Or(s.Ref.ConfigID, it.handle.Ref.ConfigID)
			if err := q.Record(s.Ref); err != nil {
				return err
			}
		}
		return err
	}
}

// storeRef replaces the reference of an item in the inventory, and among the owner's items.
func (in *inspection) storeRef(ctx context.Context, inventory *worker.Inventory, it item, ref extension.Ref) error {
	it.Output, it.handle.Ref = it.with(ref, ""), ref
	in.owner.items[slices.IndexFunc(in.owner.items, func(other item) bool { return other.ID.Equal(it.ID) })] = it
	return inventory.Record(ctx, []core.Output{it.Output}, nil)
}

// restoreExternal repairs the findings about external resources, each after its parents and its dependencies. The write of a parent may
// undo what a child has set in it, so its other children are compared again. It returns the first error.
func (in *inspection) restoreExternal(ctx context.Context, todo []finding, inventory *worker.Inventory) (failure error) {
	if !slices.ContainsFunc(todo, func(f finding) bool { return f.external != nil }) {
		return nil
	}
	var written []item
	for _, it := range inWriteOrder(in.owner.items) {
		isAbout := func(f finding) bool { return f.ID == it.publicID() }
		applied, recorded := in.record.Objects[it.ID.Key()]
		var f *finding
		var err error
		if i := slices.IndexFunc(todo, isAbout); i >= 0 && todo[i].external != nil {
			f = &todo[i]
		} else if recorded && !slices.ContainsFunc(in.findings, isAbout) && slices.ContainsFunc(written, it.isIn) {
			if f, err = in.inspectItem(ctx, it, applied); f != nil {
				in.findings = append(in.findings, *f)
			}
		}
		if f != nil && obstacle(*f, in.owner.state.Recreate) == "" {
			if err = in.restoreOne(ctx, *f, inventory); err == nil {
				written = append(written, it)
			}
		}
		failure = cmp.Or(failure, err)
	}
	return cmp.Or(failure, in.rereadParents(ctx, written, inventory))
}

// rereadParents records what the writes of items have made of their parents. It leaves out those that still have findings, whose
// drift would otherwise count as applied.
func (in *inspection) rereadParents(ctx context.Context, written []item, inventory *worker.Inventory) error {
	for _, it := range slices.Clone(in.owner.items) {
		applied := in.record.Objects[it.ID.Key()]
		if applied.Properties == nil || !slices.ContainsFunc(written, it.contains) ||
			slices.ContainsFunc(in.findings, func(f finding) bool { return f.ID == it.publicID() }) {
			continue
		}
		q, err := in.requestOf(ctx, it, applied)
		ref := it.handle.Ref
		if err == nil && q.complete {
			ref, err = q.target.Reread(ctx, q.Resource)
		}
		if err == nil && !ref.Equal(it.handle.Ref) {
			err = in.storeRef(ctx, inventory, it, ref)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", title(it.describe("")), err)
		}
	}
	return nil
}

// inWriteOrder returns items in their order, except that each follows its parents and its dependencies.
func inWriteOrder(items []item) (ordered []item) {
	pending := map[string]item{}
	for _, it := range items {
		pending[it.ID.Key()] = it
	}
	var visit func(id core.ID)
	visit = func(id core.ID) {
		it, ok := pending[id.Key()]
		if !ok {
			return
		}
		delete(pending, id.Key())
		for _, earlier := range slices.Concat(azureid.Lineage(it.publicID()), it.DependsOn) {
			visit(earlier)
		}
		ordered = append(ordered, it)
	}
	for _, it := range items {
		visit(it.ID)
	}
	return ordered
}
