package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Delete implements [extension.Target]. With a UID, it sends a single request, except for a StatefulSet. Otherwise it
// reads the object first to check its owner.
func (t *Target) Delete(ctx context.Context, ref extension.Ref) error {
	a, err := t.handleForRef(ctx, ref, extension.Access{Write: true})
	if isNotServed(err) {
		// Deleting a definition deletes all its objects, provided that this is the right cluster.
		return t.c.checkSameCluster(ctx, ref, "delete", ref.ID.String())
	}
	if err != nil {
		return err
	}
	if err := t.c.checkSameCluster(ctx, ref, "delete", a.description); err != nil {
		return err
	}
	if isCloudResource(a.gvk.GroupKind()) {
		return nil // A cloud request is garbage collected with its owner.
	}
	if ref.UID == "" {
		live, err := t.getLive(ctx, a)
		if err != nil || live == nil {
			return err
		}
		if !ref.Unverified && !isOwner(live, ref.Owner) {
			return nil // The planned object was never created; this one only shares its name.
		}
		if err := t.authorizeChange(ctx, a, live); err != nil {
			return err
		}
		ref.UID = string(live.GetUID())
	}
	a.hooks = ref.Hooks
	if isStatefulSet(a.gvk) {
		return t.deleteSet(ctx, a, ref)
	}
	return t.deleteObject(ctx, a, ref)
}

// deleteObject deletes the object with the UID of a reference, and waits until it is gone.
func (t *Target) deleteObject(ctx context.Context, a objectHandle, ref extension.Ref) (err error) {
	uid := types.UID(ref.UID)
	if isDefinition(a.gvk) {
		_, group, _ := strings.Cut(a.object.GetName(), ".")
		defer t.c.invalidateGroup(group)
	}
	var remaining *unstructured.Unstructured
	err = retryOnPolicyLag(ctx, ref.Owner, func() (err error) {
		remaining, err = t.c.remove(ctx, a, uid, ref.Version)
		return err
	})
	switch {
	case apierrors.IsConflict(err) && ref.Version != "":
		return extension.ErrChanged
	case isNotFound(err), apierrors.IsConflict(err) && isUIDMismatch(err):
		return nil // The object was already deleted or replaced.
	case err != nil:
		return t.c.apiError(ctx, err, "delete", a.description)
	case remaining == nil:
		return nil
	}
	return t.waitDeleted(ctx, a, remaining, uid)
}

// Detach implements [extension.Target].
func (t *Target) Detach(ctx context.Context, ref extension.Ref) error {
	a, err := t.handleForRef(ctx, ref, extension.Access{Write: true})
	if isNotServed(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := t.c.checkSameCluster(ctx, ref, "detach", a.description); err != nil {
		return err
	}
	live, err := t.getLive(ctx, a)
	if err != nil || live == nil || !isOwner(live, ref.Owner) || ref.UID != "" && string(live.GetUID()) != ref.UID {
		return err
	}
	annotations := map[string]any{OwnerKey: nil}
	if !isStack(ref.Owner) || appliedOnlyMetadata(live) { // Otherwise the applied fields let a stack take the object over.
		annotations[formerOwnerKey] = ref.Owner.String()
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": live.GetUID(), "annotations": annotations, "labels": map[string]any{OwnerKey: nil}},
	})
	if err != nil {
		return err
	}
	err = retryOnPolicyLag(ctx, ref.Owner, func() error {
		_, err := a.client.Patch(ctx, a.object.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
		return err
	})
	if err != nil && !isNotFound(err) && !isUIDMismatch(err) {
		return t.c.apiError(ctx, err, "detach", a.description)
	}
	return nil
}

// propagation returns foreground deletion for kinds that may create other objects, so that their pods are
// deleted first. Other kinds need not wait for the garbage collector.
func propagation(gvk schema.GroupVersionKind) metav1.DeletionPropagation {
	switch gvk.Group {
	case "", "rbac.authorization.k8s.io", "networking.k8s.io", "policy", "storage.k8s.io", "autoscaling", "gateway.networking.k8s.io":
		if gvk.Kind != "ReplicationController" {
			return metav1.DeletePropagationBackground
		}
	}
	return metav1.DeletePropagationForeground
}

// stackType is the only owner type that may take over objects created by a deployment without an owner.
const stackType = "Microsoft.Resources/deploymentStacks"

func isStack(owner core.ID) bool {
	return !owner.IsZero() && strings.EqualFold(owner.Type(), stackType)
}

var errDeleteTimeout = errors.New("timed out waiting for deletion")
