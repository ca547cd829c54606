package helm

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// check finds what would refuse a new revision, before any of its hooks runs: the owner of an object, the rights of the run, the
// cluster's validation and policies, and the plan of the operation.
func (r *release) check(ctx context.Context) error {
	if err := r.checkObjects(ctx); err != nil {
		return err
	}
	if err := r.checkHooks(ctx); err != nil {
		return err
	}
	return r.checkDeletions(ctx)
}

// checkObjects returns the refusals of the chart's objects that nothing in the run can remove.
func (r *release) checkObjects(ctx context.Context) error {
	objects := map[string]*object{}
	for _, o := range r.objects {
		objects[o.symbol] = o
	}
	return r.engine.Check(ctx, r.deployment(r.objects), func(name string, err error) bool { return r.mayPassLater(objects[name], err) })
}

// checkHooks checks the hooks that are due.
func (r *release) checkHooks(ctx context.Context) error {
	before, after := r.events()
	for _, h := range hooksOf(r.hooks, before, after) {
		err := r.cluster.CheckCreation(ctx,
			extension.Resource{Type: h.ref.Type, APIVersion: h.ref.APIVersion, Properties: h.Unstructured.Object, Owner: r.run.Owner})
		// The upgrade may mend the webhook that fails for a hook which follows it.
		if err == nil || r.mayPassLater(h, err) || core.IsCode(err, core.CodeTarget) && !slices.Contains(h.Events, before) {
			continue
		}
		detail := core.Errorf(core.CodeOf(err), "the hook in %s: %w", h.Source, err).WithTarget(h.symbol)
		return core.Errorf(applier.CodeFailed, "%w", detail).WithDetails(*detail)
	}
	return nil
}

// mayPassLater reports whether what precedes an object in the run may remove the cause of its refusal. A chart can define or change the
// object's kind, and a hook with rights can do that too, or delete an object whose immutable field changes. A refusal for lack of rights,
// or because the object has another owner, is final.
func (r *release) mayPassLater(o *object, err error) bool {
	if core.IsCode(err, core.CodeForbidden) || core.IsCode(err, core.CodeConflict) {
		return false
	}
	defined := slices.ContainsFunc(slices.Concat(r.crds, r.objects, r.hooks), func(other *object) bool {
		if !other.is(definitionKind) {
			return false
		}
		d, _ := wire.ReadDefinition(other.Manifest.Object)
		return o.is(d.Names.Kind + "." + d.Group)
	})
	before, _ := r.events()
	if defined || !slices.ContainsFunc(hooksOf(r.hooks, before), func(h *object) bool { return h != o && h.hasAccount() }) {
		return defined
	}
	group := o.GroupVersionKind().Group
	return errors.Is(err, extension.ErrNotServed) || core.IsCode(err, core.CodeTarget) ||
		strings.Contains(group, ".") && o.stage() == customStage ||
		slices.ContainsFunc(core.AsError(err).Info, func(i core.ErrorInfo) bool { return i.Type == extension.InfoImmutable })
}

// hasAccount reports whether a Job or a Pod runs with a service account of its choice, as it must to have rights in the cluster.
func (o *object) hasAccount() bool {
	return o.runsToEnd() && slices.ContainsFunc([]string{
		"spec.serviceAccountName", "spec.serviceAccount", "spec.template.spec.serviceAccountName", "spec.template.spec.serviceAccount",
	}, o.renders)
}

// checkDeletions checks that the plan of the operation lists what the hooks replace and what the chart no longer renders.
func (r *release) checkDeletions(ctx context.Context) error {
	before, after := r.events()
	deleted := slices.DeleteFunc(hooksOf(r.hooks, before, after), func(h *object) bool {
		return !h.deletedOn(beforeCreation) && !h.deletedOn(afterSuccess)
	})
	if err := r.engine.CheckRemove(ctx, r.hookDeletion(deleted...)); err != nil {
		return err
	}
	q, remaining := applier.RemoveRequest{Cause: deletion.Removed}, r.remaining()
	for _, o := range r.recorded() {
		entry, _ := r.entry(o)
		preserved := r.run.Request != nil && r.run.Request.Preserve != nil && r.run.Request.Preserve(entry)
		stays := slices.ContainsFunc(remaining, func(other core.Output) bool { return other.ID.Equal(entry.ID) })
		if !preserved && !stays && !hasObject(r.objects, entry.ID) && !hasObject(r.hooks, entry.ID) {
			q.Outputs = append(q.Outputs, entry)
		}
	}
	return r.engine.CheckRemove(ctx, q)
}
