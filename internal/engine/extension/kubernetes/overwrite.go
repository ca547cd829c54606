package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/core"
)

// written is the result of a write.
type written struct {
	object *unstructured.Unstructured
	// unchanged reports that the object was up to date.
	unchanged bool
	// left holds the fingerprints of the declared values that the write has left to other managers, and warnings say which of them
	// the user would expect.
	left, warnings []string
}

// partialMark is the mark of an object with fields that are left to others. No object has it, so each of its changes is compared.
const partialMark = "partial"

// mark returns the value of [extension.State].Mark.
func (w written) mark() string {
	if len(w.left) > 0 {
		return partialMark
	}
	return markOf(w.object)
}

// overwrite is an apply to an object that exists, and whose ownership has been checked. It decides what happens to the fields that
// other managers have, and forces nothing on another version of the object than the one that it has seen.
type overwrite struct {
	written
	t    *Target
	a    objectHandle
	id   core.ID
	live *unstructured.Unstructured
	// own are the fields that Radial manages in the live object, and others are all other managers.
	own         *fieldpath.Set
	others      []manager
	lastApplied string
	// declared is the whole object, and desired lacks the fields at leftPaths, which are left to others.
	declared  map[string]any
	desired   *unstructured.Unstructured
	leftPaths []fieldpath.Path
	// removed are the fields of other managers that the apply removes, and replacements those of them that exclude a declared field.
	removed      []fieldpath.Path
	replacements []replacement
}

func (t *Target) newOverwrite(a objectHandle, o, live *unstructured.Unstructured) *overwrite {
	w := &overwrite{t: t, a: a, id: t.c.ref(live, a.owner).ID, live: live, own: &fieldpath.Set{}, declared: o.Object, desired: o}
	w.others = slices.DeleteFunc(managersOf(live), func(m manager) bool { return m.name == a.manager() && m.applies && m.subresource == "" })
	if slices.ContainsFunc(w.others, manager.isForeign) || hasUnmanagedReplicas(live) {
		w.own, w.lastApplied = fieldsOf(live, a.manager()), t.lastApplied(a, live)
	}
	return w
}

// leave takes a field out of what is applied.
func (w *overwrite) leave(ctx context.Context, path fieldpath.Path) {
	declared, _ := locate(w.declared, path)
	w.desired = &unstructured.Unstructured{Object: without(w.desired.DeepCopy().Object, path).(map[string]any)}
	w.left, w.leftPaths = append(w.left, w.a.fingerprint(ctx, path, declared)), append(w.leftPaths, path)
}

func (w *overwrite) warn(c fieldConflict) {
	w.warnings = append(w.warnings, fmt.Sprintf("field %s keeps the value that %q has set, and not the declared one", c.field, c.manager.name))
}

// prepare handles what causes no conflict: replicas without a manager, and the fields that are no longer declared.
func (w *overwrite) prepare(ctx context.Context) {
	if w.leavesUnmanagedReplicas(ctx) {
		w.leave(ctx, replicasPath)
		actual, _ := locate(w.live.Object, replicasPath)
		if declared, _ := locate(w.declared, replicasPath); !sameValue(declared, actual) && !w.wasApplied(ctx, replicasPath, declared) {
			w.warnings = append(w.warnings, "field .spec.replicas keeps the value to which it was scaled, and not the declared one")
		}
	}
	w.removed = w.leftovers(ctx)
}

// leftovers returns the fields that Radial has applied and no longer declares, but that an apply would keep because somebody has set
// them to the same values. After the restore of a manifest, that holds for every field.
func (w *overwrite) leftovers(ctx context.Context) (all []fieldpath.Path) {
	for _, m := range w.others {
		if w.lastApplied == "" || !m.isOutsider() || !m.isManual() {
			continue
		}
		for _, path := range pathsOf(m.fields().Leaves()) {
			actual, pointer := locate(w.live.Object, path)
			if root := w.undeclared(path); root != nil && pointer != replicasPointer && !w.ignores(pointer) && w.wasApplied(ctx, path, actual) {
				all = append(all, root)
			}
		}
	}
	return all
}

// undeclared returns the path to remove for a field that is no longer declared: its outermost parent that is not declared either, or the
// field itself. It returns nil for a declared field. The entries of labels, annotations and data are removed one by one.
func (w *overwrite) undeclared(path fieldpath.Path) fieldpath.Path {
	root := firstAbsent(w.declared, path)
	if root != nil && slices.ContainsFunc(path[len(root)-1:len(path)-1], func(e fieldpath.PathElement) bool {
		return slices.Contains([]string{".labels", ".annotations", ".data", ".binaryData"}, e.String()) && root[len(root)-1].FieldName != nil
	}) {
		return path
	}
	return root
}

// apply writes the object. It needs one request unless another manager is in the way.
func (w *overwrite) apply(ctx context.Context) (_ written, err error) {
	if w.prepare(ctx); len(w.removed) > 0 {
		_, err = w.t.dryRun(ctx, w.a, w.desired, w.live)
	} else if w.object, _, err = w.t.apply(ctx, w.a, w.desired); !w.mayResolve(err) {
		return w.written, err
	}
	if _, err := w.resolve(ctx, err); err != nil {
		return written{}, err
	}
	return w.commit(ctx)
}

// preview returns the object that apply would produce.
func (w *overwrite) preview(ctx context.Context) (*unstructured.Unstructured, error) {
	w.prepare(ctx)
	result, err := w.t.dryRun(ctx, w.a, w.desired, w.live)
	if len(w.removed) == 0 && !w.mayResolve(err) {
		return result, err
	}
	return w.resolve(ctx, err)
}

// mayResolve reports whether another manager may be the cause of an error.
func (w *overwrite) mayResolve(err error) bool {
	return isFieldConflict(err) || apierrors.IsInvalid(err) && !isUIDMismatch(err) && slices.ContainsFunc(w.others, manager.isOutsider)
}

// resolve decides about the fields of other managers after an apply without force, and returns the preview of the forced one.
func (w *overwrite) resolve(ctx context.Context, refusal error) (*unstructured.Unstructured, error) {
	if isFieldConflict(refusal) {
		if err := w.settleConflicts(ctx, refusal); err != nil {
			return nil, err
		}
	} else if refusal != nil && !apierrors.IsInvalid(refusal) {
		return nil, refusal
	}
	preview, err := w.previewForced(ctx)
	if err != nil || w.isForced() {
		return preview, err
	}
	var refused []fieldConflict
	for _, r := range w.replacements {
		refused = append(refused, fieldConflict{r.path.String(), r.manager})
	}
	return preview, w.conflictError(refused)
}

// previewForced returns the object after a forced apply, which also removes the fields that exclude declared ones.
func (w *overwrite) previewForced(ctx context.Context) (*unstructured.Unstructured, error) {
	w.a.force = true
	preview, err := w.t.dryRun(ctx, w.a, w.desired, w.live)
	if apierrors.IsInvalid(err) {
		return w.previewWithoutReplacements(ctx, err)
	} else if err != nil || len(w.removed) == 0 {
		return preview, err
	}
	preview = preview.DeepCopy() // A batch may have returned the live object.
	for _, path := range w.removed {
		preview.Object = without(preview.Object, path).(map[string]any)
	}
	return preview, nil
}

// commit makes the forced apply. An apply removes only fields that nobody else manages, so it first takes those that must go.
func (w *overwrite) commit(ctx context.Context) (_ written, err error) {
	if len(w.removed) > 0 {
		if w.live, err = w.reassign(ctx, w.removed, nil); err != nil {
			return written{}, err
		}
	}
	w.a.force = true
	w.object, err = w.whileUnchanged(ctx, func(live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
		o := w.desired.DeepCopy()
		o.SetUID(live.GetUID())
		o.SetResourceVersion(live.GetResourceVersion())
		result, _, err := w.t.apply(ctx, w.a, o)
		return result, err
	})
	return w.written, err
}

// whileUnchanged calls write with the live object, and again as long as only its status changes, as it does during a rollout.
func (w *overwrite) whileUnchanged(
	ctx context.Context, write func(live *unstructured.Unstructured) (*unstructured.Unstructured, error),
) (*unstructured.Unstructured, error) {
	result, err := write(w.live)
	for attempt := 1; apierrors.IsConflict(err) && attempt < 2*maxAttempts; attempt++ {
		live, readErr := w.t.getLive(ctx, w.a)
		if readErr != nil || live == nil || Observe(live).Stamp != Observe(w.live).Stamp {
			break
		}
		result, err = write(live)
	}
	return result, err
}

// reassign changes no value, but who manages it: Radial gets the taken fields with all their parts, and nobody the released ones.
func (w *overwrite) reassign(ctx context.Context, taken, released []fieldpath.Path) (*unstructured.Unstructured, error) {
	return w.whileUnchanged(ctx, func(live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
		own := manager{entry: map[string]any{
			"manager": w.a.manager(), "operation": string(metav1.ManagedFieldsOperationApply), "apiVersion": live.GetAPIVersion(),
			"fieldsType": "FieldsV1",
		}}
		var entries []any
		moved, lost := &fieldpath.Set{}, fieldpath.NewSet(slices.Concat(taken, released)...)
		for _, m := range managersOf(live) {
			if m.name == w.a.manager() && m.applies && m.subresource == "" {
				own = m
				continue
			}
			fields := m.fields()
			moved = moved.Union(fields.Difference(fields.RecursiveDifference(fieldpath.NewSet(taken...))))
			if fields = fields.RecursiveDifference(lost); !fields.Empty() {
				entries = append(entries, m.entryWith(fields))
			}
		}
		entries = append(entries, own.entryWith(own.fields().Union(moved)))
		return w.patch(ctx, map[string]any{"metadata": map[string]any{
			"resourceVersion": live.GetResourceVersion(), "managedFields": entries,
		}}, false)
	})
}

// entryWith returns the manager's entry with other fields.
func (m manager) entryWith(fields *fieldpath.Set) map[string]any {
	raw, _ := fields.ToJSON() // The set was read from JSON.
	entry := maps.Clone(m.entry)
	entry["fieldsV1"] = json.RawMessage(raw)
	return entry
}

// patch sends a merge patch for the object.
func (w *overwrite) patch(ctx context.Context, patch map[string]any, dryRun bool) (result *unstructured.Unstructured, err error) {
	body, err := json.Marshal(patch)
	if err != nil {
		return nil, err
	}
	options := metav1.PatchOptions{FieldManager: w.a.manager()}
	if dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	err = retryOnPolicyLag(ctx, w.a.owner, func() (err error) {
		result, err = w.a.client.Patch(ctx, w.live.GetName(), types.MergePatchType, body, options)
		return err
	})
	return result, err
}

// patchTo returns the merge patch that turns the live object into another, apart from what the cluster maintains.
func (w *overwrite) patchTo(object map[string]any) (patch map[string]any, err error) {
	before, _ := json.Marshal(withoutInstanceFields(w.live)) // Both were decoded from JSON.
	after, _ := json.Marshal(withoutInstanceFields(&unstructured.Unstructured{Object: object}))
	raw, err := jsonpatch.CreateMergePatch(before, after)
	if err != nil {
		return nil, err
	}
	return patch, utiljson.Unmarshal(raw, &patch)
}

// maxTrials limits the fields that are tried one by one.
const maxTrials = 32

// keepMost adds fields of the live object to an object, as far as the cluster accepts them. It returns the dry run of the result, and
// the fields that the cluster has refused.
func (w *overwrite) keepMost(
	ctx context.Context, object map[string]any, fields []fieldpath.Path,
) (preview *unstructured.Unstructured, refused []fieldpath.Path, err error) {
	try := func(more ...fieldpath.Path) error {
		next := runtime.DeepCopyJSON(object)
		for _, path := range more {
			with(next, w.live.Object, path)
		}
		patch, err := w.patchTo(next)
		if err != nil {
			return err
		}
		result, err := w.patch(ctx, patch, true)
		if err == nil {
			object, preview = next, result
		}
		return err
	}
	if err = try(fields...); !apierrors.IsInvalid(err) || len(fields) == 0 || len(fields) > maxTrials {
		return preview, nil, err
	}
	if err := try(); err != nil {
		return nil, nil, err
	}
	for range 2 { // A field may need a later one, as a mount needs its volume.
		refused = nil
		for _, path := range fields {
			if err := try(path); apierrors.IsInvalid(err) {
				refused = append(refused, path)
			} else if err != nil {
				return nil, nil, err
			}
		}
		if fields = refused; len(fields) < 2 {
			break
		}
	}
	return preview, refused, nil
}

// note returns the value of [extension.State].Note.
func (w written) note() string { return strings.Join(w.warnings, "; ") }
