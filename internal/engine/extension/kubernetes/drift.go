package kubernetes

import (
	"context"
	"slices"
	"strconv"
	"strings"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"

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

// IsAutoscaled reports whether an autoscaler decides the number of the object's replicas.
func (l Live) IsAutoscaled(ctx context.Context) (bool, error) {
	if slices.ContainsFunc(managersOf(l.object), manager.isAutoscaler) {
		return true, nil
	}
	autoscalers := l.t.c.dynamic.Resource(autoscalingv1.SchemeGroupVersion.WithResource("horizontalpodautoscalers"))
	list, err := autoscalers.Namespace(l.object.GetNamespace()).List(ctx, metav1.ListOptions{Limit: 1000})
	if apierrors.IsForbidden(err) || isNotFound(err) {
		return false, nil
	} else if err != nil {
		return false, l.t.c.apiError(ctx, err, "list", "HorizontalPodAutoscaler objects")
	}
	return slices.ContainsFunc(list.Items, func(a unstructured.Unstructured) bool {
		return core.StringAt(a.Object, "spec", "scaleTargetRef", "kind") == l.object.GetKind() &&
			core.StringAt(a.Object, "spec", "scaleTargetRef", "name") == l.object.GetName()
	}), nil
}

// Comparison is the difference between a live object and the preview of applying it again.
type Comparison struct {
	Live
	// Differences are the applied fields that another client has changed or removed.
	Differences []extension.Difference
	// Superseded reports that Radial has since applied other values or further fields, which a repair would undo.
	Superseded bool

	handle objectHandle
	// desired is what a repair applies. It lacks the fields that others may keep, and partial is true if there are any.
	desired *unstructured.Unstructured
	partial bool
}

// Compare previews applying an object again, and returns the fields that this would take back from other clients. It leaves
// out those of Radial's controllers, the replicas of an autoscaler, and those that ignored selects.
func (l Live) Compare(ctx context.Context, r extension.Resource, ignored func(extension.Difference) bool) (*Comparison, error) {
	a, err := l.t.handleForResource(ctx, r, false)
	if err != nil {
		return nil, err
	}
	a.force = true
	c := &Comparison{Live: l, handle: a, desired: a.object.DeepCopy()}
	setOwner(c.desired, r.Owner)
	if err := prepareSecret(c.desired, l.object); err != nil {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.description, err)
	}
	if !l.Exists() || isApplied(c.desired, l.object, fieldManager) {
		return c, nil
	}
	preview, fields, err := c.preview(ctx)
	if err != nil {
		return nil, err
	}
	c.Superseded = undoesApplied(preview, l.object)
	managers, seen := managersOf(l.object), map[string]bool{}
	owned := make([]*fieldpath.Set, len(managers))
	for i, m := range managers {
		owned[i] = m.fields()
	}
	for path := range fields.Difference(appliedFields(l.object)).All() {
		d, at, differs := differenceAt(path, preview.Object, l.object.Object)
		if !differs || seen[at.String()] {
			continue
		}
		seen[at.String()] = true
		var m manager
		if i := slices.IndexFunc(owned, func(s *fieldpath.Set) bool { return s.Has(at) }); i >= 0 {
			m = managers[i]
		}
		d.Manager, d.Time, d.Secret = m.name, m.time, isSecret(l.object) && !strings.HasPrefix(d.Path, "/metadata/labels")
		tolerated := m.isRadial() || ignored(d)
		if !tolerated && d.Path == "/spec/replicas" {
			if tolerated, err = l.IsAutoscaled(ctx); err != nil {
				return nil, err
			}
		}
		if tolerated {
			c.desired.Object, c.partial = without(c.desired.Object, at).(map[string]any), true
		} else {
			c.Differences = append(c.Differences, d)
		}
	}
	slices.SortStableFunc(c.Differences, func(a, b extension.Difference) int { return strings.Compare(a.Path, b.Path) })
	return c, nil
}

// DeletesData reports whether a repair would make Kubernetes delete an object, such as a claim of a StatefulSet that it scales down.
func (c *Comparison) DeletesData() bool {
	repaired := c.object.DeepCopy().Object
	for _, d := range c.Differences {
		_ = unstructured.SetNestedField(repaired, d.Expected, strings.Split(d.Path, "/")[1:]...) // No item of a list matters.
	}
	return len(dataloss.Consequences(c.ref.ID, c.object.Object, repaired, nil)) > 0
}

// preview returns the object after a repair, and the fields to compare. If the cluster would refuse the repair, as it refuses to
// shrink a claim, it returns the desired object and the fields of the other managers.
func (c *Comparison) preview(ctx context.Context) (*unstructured.Unstructured, *fieldpath.Set, error) {
	preview, err := c.t.dryRun(ctx, c.handle, c.desired, c.object)
	if err == nil {
		return preview, appliedFields(preview).Leaves(), nil
	}
	if !apierrors.IsInvalid(err) && !apierrors.IsForbidden(err) && !apierrors.IsBadRequest(err) {
		return nil, nil, c.t.applyError(ctx, err, "preview", c.handle)
	}
	fields := &fieldpath.Set{}
	for _, m := range managersOf(c.object) {
		fields = fields.Union(m.fields())
	}
	return c.desired.DeepCopy(), fields.Leaves(), nil
}

// undoesApplied reports whether a preview changes or removes a field that Radial manages in the live object.
func undoesApplied(preview, live *unstructured.Unstructured) bool {
	undoes := false
	appliedFields(live).Leaves().Iterate(func(path fieldpath.Path) {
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
	return d, at.Copy(), !equal(value.NewValueInterface(expected), actual)
}

// child returns the part of a value that a path element names, or nil, and its segment in a JSON pointer.
func child(v any, e fieldpath.PathElement) (part any, segment string) {
	if e.FieldName != nil {
		fields, _ := v.(map[string]any)
		return fields[*e.FieldName], core.EscapePointer(*e.FieldName)
	}
	items, _ := v.([]any)
	if i := slices.IndexFunc(items, func(item any) bool { return selects(e, item) }); i >= 0 {
		return items[i], strconv.Itoa(i)
	}
	return nil, ""
}

// without removes a field from a value, and returns the value.
func without(v any, path fieldpath.Path) any {
	part, segment := child(v, path[0])
	if part == nil {
		return v
	}
	if fields, ok := v.(map[string]any); ok {
		if delete(fields, *path[0].FieldName); len(path) > 1 {
			fields[*path[0].FieldName] = without(part, path[1:])
		}
		return fields
	}
	items := v.([]any)
	i, _ := strconv.Atoi(segment)
	if len(path) == 1 {
		return slices.Delete(items, i, i+1)
	}
	items[i] = without(part, path[1:])
	return items
}

// Repair takes the differing fields back, or creates a missing object. It fails with [extension.ErrChanged] if more than the status of
// the object has changed since it was read, and does not wait until it is ready.
func (c *Comparison) Repair(ctx context.Context) (extension.State, error) {
	a, o := c.handle, c.desired.DeepCopy()
	if a.force = c.Exists(); a.force {
		if err := c.t.checkOwnership(ctx, a, c.object, a.owner); err != nil {
			return extension.State{}, err
		}
		o.SetUID(c.object.GetUID())
		o.SetResourceVersion(c.object.GetResourceVersion())
	} else {
		o.SetResourceVersion(onlyIfAbsent)
	}
	result, _, err := c.t.apply(ctx, a, o)
	for attempt := 1; c.Exists() && apierrors.IsConflict(err) && attempt < 2*maxAttempts; attempt++ { // A rollout keeps changing the status.
		live, readErr := c.t.getLive(ctx, a)
		if readErr != nil || live == nil || SightingOf(live).Stamp != SightingOf(c.object).Stamp {
			break
		}
		o.SetResourceVersion(live.GetResourceVersion())
		result, _, err = c.t.apply(ctx, a, o)
	}
	if apierrors.IsConflict(err) {
		return extension.State{}, extension.ErrChanged
	} else if err != nil {
		return extension.State{}, c.t.applyError(ctx, err, "repair", a)
	}
	s := extension.State{Ref: c.t.c.ref(result, a.owner)}
	if !c.partial { // A mark would hide the tolerated changes when they are no longer ignored.
		s.Mark = markOf(result)
	}
	return s, nil
}

// Settled returns the properties of a Secret as they were applied: with all values in data, and with those that it kept.
func Settled(properties, live map[string]any) (map[string]any, error) {
	o := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(properties)}
	o.SetGroupVersionKind(schema.GroupVersionKind{Version: "v1", Kind: "Secret"})
	err := prepareSecret(o, &unstructured.Unstructured{Object: live})
	return o.Object, err
}
