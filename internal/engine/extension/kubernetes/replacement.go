package kubernetes

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"
)

// replacement is a field that another manager has set in place of a declared one, such as the value of a variable that came from a
// Secret. The cluster refuses an object with both. No schema says which fields exclude each other, so dry runs find that out.
type replacement struct {
	path    fieldpath.Path
	manager manager
}

// isBeside reports whether a path names a field of the same map or list as the replacement, or a part of one.
func (r replacement) isBeside(path fieldpath.Path) bool {
	return isWithin(path, r.path[:len(r.path)-1])
}

// merged returns the live object with the desired values and without the fields that go, and the fields that differ.
func (w *overwrite) merged() (object map[string]any, changed []fieldpath.Path) {
	object = overlay(nil, managedFields(w.live), w.desired.Object, w.live.DeepCopy().Object, &changed).(map[string]any)
	for _, path := range pathsOf(w.own.Leaves()) {
		if root := w.undeclared(path); root != nil {
			without(object, root)
		}
	}
	for _, path := range w.removed {
		without(object, path)
	}
	return object, changed
}

// suspects returns the undeclared fields that outsiders have set beside changed ones.
func (w *overwrite) suspects(changed []fieldpath.Path) (all []replacement) {
	for _, m := range w.others {
		if !m.isOutsider() {
			continue
		}
		for _, path := range pathsOf(m.fields().Leaves()) {
			r := replacement{firstAbsent(w.declared, path), m}
			if r.path != nil && !slices.ContainsFunc(w.removed, r.path.Equals) &&
				!slices.ContainsFunc(all, func(other replacement) bool { return other.path.Equals(r.path) }) &&
				slices.ContainsFunc(changed, func(path fieldpath.Path) bool { return len(path) == len(r.path) && r.isBeside(path) }) {
				all = append(all, r)
			}
		}
	}
	return all
}

// previewWithoutReplacements looks for the replacements that have caused the refusal of a forced apply, and returns the preview
// without them. One that is ignored stays instead of the declared fields. It returns the refusal if that has another cause.
func (w *overwrite) previewWithoutReplacements(ctx context.Context, refusal error) (*unstructured.Unstructured, error) {
	object, changed := w.merged()
	suspects := w.suspects(changed)
	if len(suspects)+len(w.removed) == 0 {
		return nil, refusal
	}
	paths := make([]fieldpath.Path, len(suspects))
	for i, r := range suspects {
		paths[i], object = r.path, without(object, r.path).(map[string]any)
	}
	preview, refused, err := w.keepMost(ctx, object, paths)
	if apierrors.IsInvalid(err) || err == nil && len(refused)+len(w.removed) == 0 {
		return nil, refusal
	} else if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(suspects, func(r replacement) bool { return !slices.ContainsFunc(refused, r.path.Equals) })
	if w.leaveIgnored(ctx, found, changed) {
		return w.previewForced(ctx)
	}
	w.replacements, w.removed = found, append(w.removed, refused...)
	return preview, nil
}

// leaveIgnored leaves out the changed fields beside the replacements that are ignored, and reports whether there were any.
func (w *overwrite) leaveIgnored(ctx context.Context, found []replacement, changed []fieldpath.Path) (left bool) {
	for _, r := range found {
		_, pointer := locate(w.live.Object, r.path)
		for _, path := range changed {
			if w.ignores(pointer) && len(path) == len(r.path) && r.isBeside(path) {
				w.leave(ctx, path)
				left = true
			}
		}
	}
	return left
}
