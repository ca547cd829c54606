package kubernetes

import (
	"cmp"
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// The StatefulSet of a recipe gets two things that Kubernetes does not give it: its claims grow with their templates (resize.go), and a
// change is refused if the namespace would refuse the new pods after the running ones are gone (limits.go). Deployments and stacks get
// neither, because they may declare the claims and the limits themselves.

// claimSizeKey holds the size of a StatefulSet's PVCs. Terraform's provider would apply a change of a claim template by deleting the
// StatefulSet with its data, so a module ignores such changes and sets this instead.
//
//radial:annotation on StatefulSets of Terraform modules; by the recipe
const claimSizeKey = "radapp.io/claim-size"

func (a objectHandle) isOfRecipe() bool { return !a.owner.IsZero() && !isStack(a.owner) }

func (a objectHandle) isSetOfRecipe() bool { return isStatefulSet(a.gvk) && a.isOfRecipe() }

// previewUpdate returns the object that an update would produce, and a note for the user.
func (t *Target) previewUpdate(
	ctx context.Context, a objectHandle, desired, live *unstructured.Unstructured,
) (*unstructured.Unstructured, string, error) {
	replaces, err := t.replacesUnbound(ctx, a, live)
	if err != nil {
		return nil, "", err
	}
	if replaces {
		return desired, "it is created again, because its PVCs have never had a volume", nil
	}

	classes, err := t.correctedClasses(ctx, a, live)
	if err != nil {
		return nil, "", err
	}
	if len(classes) > 0 {
		desired = classes.asIn(live).writtenInto(desired)
	}

	var sizes claimSizes
	if a.isSetOfRecipe() {
		sizes = sizesOf(desired).changedFrom(live)
	}
	if len(sizes) > 0 {
		desired = sizesOf(live).writtenInto(desired) // The cluster validates the rest of the change.
	}

	w := t.newOverwrite(a, desired, live)
	preview, err := w.preview(ctx)
	if err != nil || !a.isSetOfRecipe() {
		return preview, w.note(), err
	}
	if err := t.checkLimits(ctx, a, preview, live, func() *unstructured.Unstructured { return preview }); err != nil {
		return nil, "", err
	}
	if _, err := t.removedClaims(ctx, a, live, preview); err != nil {
		return nil, "", err
	}
	return classes.writtenInto(sizes.writtenInto(preview)), w.note(), t.checkResize(ctx, a, live, sizes)
}

// readForVolumes returns the live object if its write may concern volumes, and otherwise nil. A StatefulSet that must be created again for
// other claims is deleted instead.
func (t *Target) readForVolumes(ctx context.Context, a objectHandle) (*unstructured.Unstructured, error) {
	if !a.hasMinimumSizes() && claimsToDelete(a.object) == nil {
		return nil, nil
	}
	live, err := t.getLive(ctx, a)
	if err != nil {
		return nil, err
	}
	if live == nil {
		return nil, nil
	}

	replaces, err := t.replacesUnbound(ctx, a, live)
	if err != nil {
		return nil, err
	}
	if replaces {
		return nil, t.deleteUnbound(ctx, a, live)
	}
	return live, nil
}

// isNewSetWithoutClaims reports whether a write creates the StatefulSet of a recipe, and finds no earlier claims for it. The live object
// is that of [Target.readForVolumes].
func (t *Target) isNewSetWithoutClaims(
	ctx context.Context, a objectHandle, r extension.Resource, live *unstructured.Unstructured,
) (bool, error) {
	if !a.isSetOfRecipe() || live != nil || r.UID != "" {
		return false, nil
	}
	earlier, err := t.claimsToSettle(ctx, a, a.object, a.object)
	if err != nil {
		return false, err
	}
	return len(earlier) == 0, nil
}

// prepareVolumes keeps the sizes that an object's volumes have reached, and marks the claims of removed replicas. It also checks the update
// of a recipe's StatefulSet, and resizes its claims. It returns the StatefulSet if it has created it again, even with an error.
func (t *Target) prepareVolumes(ctx context.Context, a objectHandle, live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	if live == nil || live.GetDeletionTimestamp() != nil || isNoop(a.object, live, a.manager()) {
		return nil, nil
	}

	if err := t.markRemovedClaims(ctx, a, live, a.object); err != nil {
		return nil, err
	}
	if err := t.disownBeforeUpdate(ctx, a, live); err != nil {
		return nil, err
	}
	warning, err := t.keepReachedSizes(ctx, a, a.object, live)
	extension.Warn(ctx, warning)
	if err != nil || !a.isSetOfRecipe() {
		return nil, err
	}

	classes, err := t.correctedClasses(ctx, a, live)
	if err != nil {
		return nil, err
	}
	if sizes := sizesOf(a.object).changedFrom(live); len(sizes) > 0 || len(classes) > 0 {
		if _, err := t.previewApply(ctx, a, live.DeepCopy(), false); err != nil {
			return nil, err
		}
		return t.resize(ctx, a, classes.writtenInto(live), sizes)
	}

	if err := t.checkOwnership(ctx, a, live, a.owner); err != nil {
		return nil, err
	}
	a.force = true
	return nil, t.checkLimits(ctx, a, a.object, live, func() *unstructured.Unstructured {
		next, _ := t.dryRun(ctx, a, a.object, live) // The update resolves or reports a refusal.
		return next
	})
}

// disownBeforeUpdate disowns the claims of a StatefulSet whose update ends Kubernetes' deletion of them. Afterwards, nothing might show
// that a stray still has an owner.
func (t *Target) disownBeforeUpdate(ctx context.Context, a objectHandle, live *unstructured.Unstructured) error {
	if !endsOwnership(live, a.object) {
		return nil
	}
	if err := t.checkOwnership(ctx, a, live, a.owner); err != nil {
		return err
	}
	claims, err := t.claimsToSettle(ctx, a, live, a.object)
	if err != nil {
		return err
	}
	return t.disownClaims(ctx, a, a.object, claims)
}

// prepareSet is [Target.prepareVolumes] for a module. It returns errStale after it has created the StatefulSet again. The volumes grow
// before the annotation changes, so that the next plan repeats an attempt that has failed.
func (c *proxyCall) prepareSet(ctx context.Context, live *unstructured.Unstructured) error {
	t, a := c.target, c.moduleHandle()
	if !a.isSetOfRecipe() || c.dryRun() {
		return nil
	}
	next, err := c.send(ctx, c.request().Param("dryRun", metav1.DryRunAll))
	if err != nil {
		return nil // The update resolves or reports the refusal.
	}
	if err := t.checkLimits(ctx, a, next, live, func() *unstructured.Unstructured { return next }); err != nil {
		return err
	}
	if err := t.markRemovedClaims(ctx, a, live, next); err != nil {
		return err
	}

	size := next.GetAnnotations()[claimSizeKey]
	if size == "" {
		return nil
	}
	sizes, err := sizesOf(live).allSetTo(size)
	if err != nil {
		return core.Errorf(core.CodeInvalidTemplate, "%s: annotation %s must be a size such as 8Gi", a.description, claimSizeKey)
	}
	warning, err := t.atLeastReached(ctx, a, live, sizes)
	if err != nil {
		return err
	}
	extension.Warn(ctx, warning)

	sizes = sizes.changedFrom(live)
	if len(sizes) == 0 {
		return c.settleBeforeUpdate(ctx, live, next)
	}
	if err := t.checkResize(ctx, a, live, sizes); err != nil {
		return err
	}

	successor, err := t.resize(ctx, a, live, sizes)
	if successor != nil {
		err = cmp.Or(err, c.record(ctx, successor))
	}
	return cmp.Or(err, errStale)
}

// settleBeforeUpdate does the parts of [Target.settleClaims] that must not be lost in an interruption. After the update, the program
// would find nothing to change, and send no further write.
func (c *proxyCall) settleBeforeUpdate(ctx context.Context, live, next *unstructured.Unstructured) error {
	t, a := c.target, c.moduleHandle()
	claims, err := t.claimsToSettle(ctx, a, live, next)
	if err != nil {
		return err
	}
	if err := t.disownClaims(ctx, a, next, claims); err != nil {
		return err
	}
	return t.finishResize(ctx, a, live, claims)
}

// settleClaims brings the claims of a StatefulSet in line with it after any write. It does nothing for other objects.
func (t *Target) settleClaims(ctx context.Context, a objectHandle, set *unstructured.Unstructured) error {
	if !a.isSetOfRecipe() && claimsToDelete(set) == nil {
		return nil
	}
	if a.withoutClaims { // Its controller creates them as it declares them.
		return nil
	}
	claims, err := t.claimsToSettle(ctx, a, set, set)
	if err != nil {
		return err
	}

	if err := t.disownClaims(ctx, a, set, claims); err != nil {
		return err
	}
	claims, err = t.deleteRemovedClaims(ctx, a, set, claims)
	if err != nil {
		return err
	}
	if !a.isSetOfRecipe() {
		return nil
	}
	return t.finishResize(ctx, a, set, claims)
}

// claimsToSettle returns the claims of a StatefulSet that may need work before or after it becomes next. Strays are among them if their
// owners must change: when Kubernetes stops deleting claims, and when another claim shows that such work is unfinished.
func (t *Target) claimsToSettle(ctx context.Context, a objectHandle, set, next *unstructured.Unstructured) ([]setClaim, error) {
	isUnsettled := func(c setClaim) bool {
		isOwned := slices.ContainsFunc(c.OwnerReferences, func(r metav1.OwnerReference) bool { return ownsAsSet(set.GetName(), r) })
		return c.hasSpareAnchor() || (isOwned && disownsClaims(next))
	}

	claims, err := t.searchClaims(ctx, set, func(used []setClaim) bool {
		return endsOwnership(set, next) || slices.ContainsFunc(used, isUnsettled)
	})
	if err != nil && !apierrors.IsForbidden(err) { // Without that permission, no work on the claims can have begun.
		return nil, t.c.apiError(ctx, err, "list the PVCs of", a.description)
	}
	return claims, nil
}

// coreClient returns the client for a resource of the core group in the namespace of an object.
func (t *Target) coreClient(resource string, beside *unstructured.Unstructured) dynamic.ResourceInterface {
	return t.c.dynamic.Resource(claimKind.GroupVersion().WithResource(resource)).Namespace(beside.GetNamespace())
}

// listAs lists objects as their Go type.
func listAs[T any](ctx context.Context, client dynamic.ResourceInterface, options metav1.ListOptions) ([]T, error) {
	list, err := client.List(ctx, options)
	if err != nil {
		return nil, err
	}

	all := make([]T, len(list.Items))
	for i, item := range list.Items {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &all[i]); err != nil {
			return nil, err
		}
	}
	return all, nil
}
