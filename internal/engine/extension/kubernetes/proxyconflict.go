package kubernetes

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// A program knows nothing of Radial's rule for the fields of other managers, so the proxy applies that rule to its writes.

// moduleHandle returns the handle with what an [overwrite] needs.
func (c *proxyCall) moduleHandle() objectHandle {
	a := c.handle
	a.module, a.owner, a.conflicts, a.hashKey = true, c.Owner, c.Conflicts, c.HashKey
	a.conflicts.LastApplied = func(id core.ID) string {
		refs := c.Inventory.Objects()
		if i := slices.IndexFunc(refs, func(ref extension.Ref) bool { return ref.ID.Equal(id) }); i >= 0 {
			return refs[i].Applied
		}
		return ""
	}
	return a
}

func (c *proxyCall) noteWritten(ctx context.Context, w written) {
	if !c.dryRun() {
		ref := c.target.c.ref(w.object, c.Owner)
		ref.Applied = c.moduleHandle().fingerprintsOf(ctx, w)
		c.Inventory.Update(ref, w.mark())
	}
}

// isContested reports whether another client has changed an object.
func (c *proxyCall) isContested(live *unstructured.Unstructured) bool {
	return slices.ContainsFunc(managersOf(live), manager.isForeign) || hasUnmanagedReplicas(live)
}

// updateContested is [proxyCall.update] for an object that another client has changed.
func (c *proxyCall) updateContested(ctx context.Context, live *unstructured.Unstructured) (written, error) {
	if c.contentType == string(types.ApplyYAMLPatchType) {
		return c.applyContested(ctx, live)
	}
	effect, err := c.send(ctx, c.request().Param("dryRun", metav1.DryRunAll))
	if err != nil {
		return written{}, err
	}
	a := c.moduleHandle()
	a.conflicts.Force = true // A patch has no conflicts.
	w := c.target.newOverwrite(a, effect.DeepCopy(), live)
	added, err := w.restoreLeft(ctx, effect.Object)
	if err != nil {
		return written{}, err
	}
	if len(added) > 0 {
		if effect, _, err = w.keepMost(ctx, effect.Object, added); err != nil {
			return written{}, err
		}
	}
	if len(added)+len(w.left) > 0 {
		patch, err := w.patchTo(effect.Object)
		if err != nil {
			return written{}, err
		}
		(&unstructured.Unstructured{Object: patch}).SetResourceVersion(live.GetResourceVersion())
		c.method, c.contentType = http.MethodPatch, string(types.MergePatchType)
		c.body, _ = json.Marshal(patch) // It was decoded from JSON.
	}
	result, err := c.update(ctx, live)
	result.left = w.left
	return result, err
}

// restoreLeft gives the effect of a patch the live values that stay with their managers. It returns the fields that others have added
// and that the patch must not remove. A switch or a number is not among them, because to the program it has changed from zero.
func (w *overwrite) restoreLeft(ctx context.Context, effect map[string]any) (added []fieldpath.Path, _ error) {
	restore := func(path fieldpath.Path) {
		w.leave(ctx, path)
		with(effect, w.live.Object, path)
	}
	if w.leavesUnmanagedReplicas(ctx) {
		restore(replicasPath)
	}
	for _, m := range w.others {
		if !m.isForeign() {
			continue
		}
		for _, path := range pathsOf(m.fields().Leaves()) {
			actual, _ := locate(w.live.Object, path)
			if declared, _ := locate(w.declared, path); sameValue(declared, actual) {
				continue
			}
			c, err := w.contestOf(ctx, m, path)
			if err != nil {
				return nil, err
			}
			root := firstAbsent(w.declared, path)
			switch whole, _ := locate(w.live.Object, root); {
			case root == nil && c.decide() >= leave, root != nil && c.ignored && !c.undone && len(root) == len(path):
				restore(path)
			case root != nil && w.a.conflicts.KeepAdded && !isSwitchOrNumber(whole) && !slices.ContainsFunc(added, root.Equals):
				added = append(added, root)
			}
		}
	}
	return added, nil
}

func isSwitchOrNumber(v any) bool {
	switch v.(type) {
	case bool, int64, float64:
		return true
	}
	return false
}

// applyContested carries out a program's server-side apply to an object that another client has changed. It resolves the conflicts by the
// same rule as for a template.
func (c *proxyCall) applyContested(ctx context.Context, live *unstructured.Unstructured) (written, error) {
	o, a := &unstructured.Unstructured{}, c.moduleHandle()
	if err := decodeBody(c.body, o); err != nil {
		return written{}, apierrors.NewBadRequest("the request does not contain a valid object")
	}
	o.SetResourceVersion("") // The write is tied to the version that the decision has seen.
	a.conflicts.Force = a.conflicts.Force || c.query.Get("force") == "true"
	w := c.target.newOverwrite(a, o, live)
	effect, err := w.preview(ctx)
	if err == nil {
		err = c.target.authorize(ctx, c.handle, extension.Access{Write: true, Object: effect.Object})
	}
	result := written{object: effect}
	if err == nil && !c.dryRun() {
		result, err = w.commit(ctx)
	}
	if err != nil {
		return written{}, err
	}
	for _, path := range w.leftPaths { // The program fails unless the answer has the values that it has sent.
		with(result.object.Object, w.declared, path)
	}
	return result, nil
}
