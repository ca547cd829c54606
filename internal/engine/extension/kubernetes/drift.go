package kubernetes

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Live is an object as [Target.ReadLive] found it.
type Live struct {
	t   *Target
	ref extension.Ref
	// object is nil if there is none.
	object *unstructured.Unstructured
}

// ReadLive reads an object with its managed fields.
func (t *Target) ReadLive(ctx context.Context, ref extension.Ref) (Live, error) {
	l := Live{t: t, ref: ref}
	a, err := t.handleForRef(ctx, ref, extension.Access{})
	if isNotServed(err) { // Deleting a definition deletes all its objects.
		return l, t.c.checkSameCluster(ctx, ref, "read", ref.ID.String())
	} else if err != nil {
		return l, err
	}
	if err := t.c.checkSameCluster(ctx, ref, "read", a.description); err != nil {
		return l, err
	}
	if l.object, err = t.getLive(ctx, a); err != nil || !l.IsOwn() {
		return l, err
	}
	return l, t.authorize(ctx, a, extension.Access{Object: l.object.Object})
}

// IsInRebuiltCluster reports whether the object was recorded in a cluster that this one has replaced.
func (l Live) IsInRebuiltCluster(ctx context.Context) (bool, error) {
	id, err := l.t.ConfigID(ctx)
	return id != "" && l.ref.ConfigID != "" && id != l.ref.ConfigID, err
}

// Exists reports whether the object exists, even if it is being deleted.
func (l Live) Exists() bool { return l.object != nil }

// Terminating reports whether the object waits for its finalizers.
func (l Live) Terminating() bool { return l.Exists() && l.object.GetDeletionTimestamp() != nil }

// IsOwn reports whether the object is the recorded one, or a copy of it with the mark of its owner.
func (l Live) IsOwn() bool {
	return l.Exists() && (string(l.object.GetUID()) == l.ref.UID || l.IsMarked())
}

// IsMarked reports whether the object has the mark of its owner.
func (l Live) IsMarked() bool { return l.Exists() && isOwner(l.object, l.ref.Owner) }

// Mark returns the present value of [extension.State].Mark for an object that exists.
func (l Live) Mark() string { return markOf(l.object) }

// Content returns an object that exists. The caller must not change it.
func (l Live) Content() map[string]any { return l.object.Object }

// Attribute names the manager of a difference that another program has found, if only one can have made it.
func (l Live) Attribute(d *extension.Difference) {
	if others := laterOutsiders(managersOf(l.object)); len(others) == 1 {
		d.Manager, d.Time = others[0].name, others[0].time
	}
}

// IsRewritten reports whether a difference that another program has found is in a selector that a platform completes.
func (l Live) IsRewritten(d extension.Difference) bool {
	steps := strings.Split(d.Path, "/")
	return rewritesSelector(l.object, manager{name: d.Manager}, strings.Join(steps[:min(len(steps), 4)], "/"), d.Expected, d.Actual)
}

// Observation returns what the metadata of an object that exists says.
func (l Live) Observation() Observation { return Observe(l.object) }

// Comparison is the difference between a live object and the preview of applying it again.
type Comparison struct {
	Live
	// Differences are the applied fields that another client has changed, replaced or removed.
	Differences []extension.Difference
	// Superseded reports that Radial has since applied other values or further fields, which a repair would undo.
	Superseded bool

	// w is what a repair applies. It leaves out the fields that others may keep. If the object is missing, it has only the request.
	w *overwrite
	// changed holds the paths of the differences.
	changed []fieldpath.Path
}

// Compare previews applying an object again, and returns the fields that this would take back from other clients. It leaves out those
// of Radial's controllers, of autoscalers and of platforms, and those that ignored selects.
func (l Live) Compare(ctx context.Context, r extension.Resource, ignored func(extension.Difference) bool) (*Comparison, error) {
	a, err := l.t.handleForResource(ctx, r, false)
	if err != nil {
		return nil, err
	}
	desired := a.object.DeepCopy()
	SetOwner(desired, r.Owner)
	if err := prepareSecret(desired, l.object); err != nil {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.description, err)
	}
	c := &Comparison{Live: l, w: &overwrite{t: l.t, a: a, desired: desired}}
	if !l.Exists() {
		return c, nil
	}
	if _, err := l.t.keepReachedSizes(ctx, a, desired, l.object); err != nil {
		return nil, err
	}
	if c.w = l.t.newOverwrite(a, desired, l.object); isApplied(desired, l.object, fieldManager) {
		return c, nil
	}
	preview, fields, err := c.preview(ctx)
	if err != nil {
		return nil, err
	}
	c.Superseded = undoesApplied(preview, l.object)
	if err := c.addDifferences(ctx, preview, fields, ignored); err != nil {
		return nil, err
	}
	for _, r := range c.w.replacements {
		d := extension.Difference{Manager: r.manager.name, Time: r.manager.time}
		d.Actual, d.Path = locate(l.object.Object, r.path)
		d.Secret = isSecret(l.object) || strings.Contains(d.Path, "/env/") // It may have replaced a reference to a Secret.
		c.Differences = append(c.Differences, d)
	}
	slices.SortStableFunc(c.Differences, func(a, b extension.Difference) int { return strings.Compare(a.Path, b.Path) })
	return c, nil
}

// addDifferences compares fields of a preview with the live object, and leaves out of the repair those that others may keep.
func (c *Comparison) addDifferences(
	ctx context.Context, preview *unstructured.Unstructured, fields *fieldpath.Set, ignored func(extension.Difference) bool,
) (err error) {
	owned, seen := make([]*fieldpath.Set, len(c.w.others)), map[string]bool{}
	for i, m := range c.w.others {
		owned[i] = m.fields()
	}
	for _, path := range pathsOf(fields.Difference(fieldsOf(c.object, fieldManager))) {
		d, at, differs := differenceAt(path, preview.Object, c.object.Object)
		if !differs || seen[at.String()] {
			continue
		}
		seen[at.String()] = true
		var m manager
		if i := slices.IndexFunc(owned, func(s *fieldpath.Set) bool { return s.Has(at) }); i >= 0 {
			m = c.w.others[i]
		} else if i := slices.IndexFunc(c.w.replacements, func(r replacement) bool { return r.isBeside(at) }); i >= 0 {
			m = c.w.replacements[i].manager
		}
		d.Manager, d.Time, d.Secret = m.name, m.time, isSecret(c.object) && !strings.HasPrefix(d.Path, "/metadata/labels")
		tolerated := m.isRadial() || ignored(d) || rewritesSelector(c.object, m, d.Path, d.Expected, d.Actual)
		if !tolerated && d.Path == replicasPointer {
			if tolerated, err = c.IsAutoscaled(ctx, slices.Contains(c.w.a.conflicts.Scaled, c.w.id.Key())); err != nil {
				return err
			}
		}
		if tolerated {
			c.w.leave(ctx, at)
		} else {
			c.Differences, c.changed = append(c.Differences, d), append(c.changed, at)
		}
	}
	return nil
}

// DeletesData reports whether a repair would delete an object, such as a claim of a StatefulSet that it scales down.
func (c *Comparison) DeletesData() bool {
	repaired := c.object.DeepCopy().Object
	for _, d := range c.Differences {
		_ = unstructured.SetNestedField(repaired, d.Expected, strings.Split(d.Path, "/")[1:]...) // No item of a list matters.
	}
	return len(dataloss.Consequences(c.ref.ID, c.object.Object, repaired, nil)) > 0
}

// preview returns the object after a repair, and the fields to compare. If the cluster would refuse the repair, as it refuses to
// shrink a claim, it returns the desired object, with the fields of the other managers and those that the live object lacks.
func (c *Comparison) preview(ctx context.Context) (*unstructured.Unstructured, *fieldpath.Set, error) {
	preview, err := c.w.previewForced(ctx)
	if err == nil {
		return preview, fieldsOf(preview, fieldManager).Leaves(), nil
	}
	if !apierrors.IsInvalid(err) && !apierrors.IsForbidden(err) && !apierrors.IsBadRequest(err) {
		return nil, nil, c.t.applyError(ctx, err, "preview", c.w.a)
	}
	managed := managedFields(c.object)
	fields := managed.Leaves()
	_, changed := c.w.merged()
	for _, path := range changed {
		if !touches(managed, path) {
			fields.Insert(path)
		}
	}
	return c.w.desired.DeepCopy(), fields, nil
}

// undoesApplied reports whether a preview changes or removes a field that Radial manages in the live object.
func undoesApplied(preview, live *unstructured.Unstructured) bool {
	undoes := false
	fieldsOf(live, fieldManager).Leaves().Iterate(func(path fieldpath.Path) {
		_, _, differs := differenceAt(path, live.Object, preview.Object)
		undoes = undoes || differs
	})
	return undoes
}

// differenceAt compares a field of two objects. If the live one lacks a parent of the field, the difference is at that parent.
func differenceAt(path fieldpath.Path, expected, actual any) (d extension.Difference, at fieldpath.Path, differs bool) {
	for i, e := range path {
		var step, liveStep string
		if expected, step = child(expected, e); expected == nil {
			return d, nil, false
		}
		if actual, liveStep = child(actual, e); actual != nil {
			step = liveStep
		}
		d.Path, at = d.Path+"/"+step, path[:i+1]
		if _, isMap := expected.(map[string]any); actual == nil && (!isMap || e.FieldName == nil) {
			break
		}
	}
	if parts, isMap := expected.(map[string]any); isMap && len(parts) == 0 {
		return d, nil, false // An empty object is applied only to make it exist, and says nothing about its content.
	}
	d.Expected, d.Actual = expected, actual
	return d, at.Copy(), !sameValue(expected, actual)
}

// Repair takes the differing fields back, or creates a missing object. It fails with [extension.ErrChanged] if more than the status of
// the object has changed since it was read, and does not wait until it is ready. assigned is the result of [extension.Assigned] for a
// missing object, which gets those values again where the cluster allows that.
func (c *Comparison) Repair(ctx context.Context, assigned map[string]any) (extension.State, error) {
	var w written
	var err error
	if !c.Exists() {
		w.object, err = c.t.recreate(ctx, c.w.a, c.w.desired, assigned)
	} else if err = c.t.checkOwnership(ctx, c.w.a, c.object, c.w.a.owner); err == nil {
		w, err = c.w.commit(ctx)
	}
	if err != nil {
		return extension.State{}, c.repairError(ctx, err)
	}
	s := extension.State{Ref: c.t.c.ref(w.object, c.w.a.owner), Mark: w.mark(), Properties: w.object.Object}
	s.Ref.Applied = c.ref.Applied
	return s, nil
}

// Release takes the differing fields from their managers without changing them, so that the next run can set them. It is for an object
// whose values only that run knows.
func (c *Comparison) Release(ctx context.Context) error {
	err := c.t.checkOwnership(ctx, c.w.a, c.object, c.w.a.owner)
	if err == nil {
		_, err = c.w.reassign(ctx, c.w.removed, c.changed)
	}
	return c.repairError(ctx, err)
}

func (c *Comparison) repairError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsConflict(err):
		return extension.ErrChanged
	}
	return c.t.applyError(ctx, err, "repair", c.w.a)
}

// Settled returns the properties of a Secret in the form in which they were applied: stringData is merged into data, and the keys that keep
// their values have those of the live Secret.
func Settled(properties, live map[string]any) (map[string]any, error) {
	o := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(properties)}
	o.SetGroupVersionKind(schema.GroupVersionKind{Version: "v1", Kind: "Secret"})
	err := prepareSecret(o, &unstructured.Unstructured{Object: live})
	return o.Object, err
}
