package kubernetes

import (
	"context"
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core/dataloss"
)

// The write that lowers [dataloss.DeclaredReplicasKey] deletes the claims of the removed replicas. It cannot delete them beforehand,
// because it may be refused, and afterwards the StatefulSet no longer has the previous number. So it annotates them beforehand, and every
// write ends by deleting the annotated claims that no replica needs.

// markRemovedClaims annotates the claims that the update of a StatefulSet deletes.
func (t *Target) markRemovedClaims(ctx context.Context, a objectHandle, live, next *unstructured.Unstructured) error {
	names := dataloss.RemovedClaims(t.c.ref(live, a.owner).ID, live.Object, next.Object)
	if len(names) == 0 {
		return nil
	}
	if err := t.checkOwnership(ctx, a, live, a.owner); err != nil {
		return err
	}

	claims, err := t.listClaims(ctx, live)
	if err != nil {
		return t.c.apiError(ctx, err, "list the PVCs of", a.description)
	}
	for _, claim := range claims {
		if !slices.Contains(names, claim.Name) {
			continue
		}
		if err := t.setRemovalMark(ctx, a, claim, claim.UID); err != nil {
			return err
		}
	}
	return nil
}

// deleteRemovedClaims deletes the annotated claims of a StatefulSet, and returns the others. One that is needed loses the annotation.
func (t *Target) deleteRemovedClaims(
	ctx context.Context, a objectHandle, set *unstructured.Unstructured, claims []setClaim,
) (remaining []setClaim, _ error) {
	ref := t.c.ref(set, a.owner)
	for _, claim := range claims {
		if ref.Claims == nil || !dataloss.IsOfRemovedReplica(string(claim.UID), claim.Annotations) {
			remaining = append(remaining, claim)
			continue
		}

		ordinal, _ := ref.Claims.Ordinal(set.GetName(), claim.Name)
		needed := ref.Claims.First <= ordinal && ordinal < ref.Claims.First+ref.Claims.Replicas
		if needed || keepOf(ref, claim.ObjectMeta) != "" {
			if err := t.setRemovalMark(ctx, a, claim, nil); err != nil {
				return nil, err
			}
			remaining = append(remaining, claim)
			continue
		}

		a.hooks.Progress("deleting " + describe(claimKind, claim.Namespace, claim.Name) + " because its replica was removed")
		if err := t.deleteClaim(ctx, claim.ObjectMeta); err != nil {
			return nil, err
		}
	}
	return remaining, nil
}

// setRemovalMark sets the annotation [dataloss.RemovedReplicaKey] of a claim. A nil value removes it.
func (t *Target) setRemovalMark(ctx context.Context, a objectHandle, claim setClaim, value any) error {
	annotations := map[string]any{dataloss.RemovedReplicaKey: value}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": claim.UID, "annotations": annotations}})
	if err != nil {
		return err
	}

	_, err = t.claimClient(a.object).Patch(ctx, claim.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	if err != nil && !isNotFound(err) {
		return t.c.apiError(ctx, err, "annotate", describe(claimKind, claim.Namespace, claim.Name))
	}
	return nil
}
