package recipe

import (
	"context"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/delivery"
	"github.com/radial-project/radial/internal/platform/radius"
)

// This file handles a Recipe that a release deletes and then writes again, as a hook or in a new installation.

const (
	annotationHelmHook = "helm.sh/hook"
	// terminatingNote follows the release's name in its annotation. Helm quotes it when it refuses to take the Recipe over.
	terminatingNote = " (this Recipe is being deleted; try again when it is gone)"
)

// leaveHelmRelease keeps a new installation from taking over a terminating Recipe. Helm 3 does that without a write, so the
// policy terminating.radapp.io cannot refuse it.
func (p *pass) leaveHelmRelease(ctx context.Context) error {
	release := p.recipe.Annotations[delivery.AnnotationHelmRelease]
	if release == "" || strings.HasSuffix(release, terminatingNote) {
		return nil
	}
	return p.patchMetadata(ctx, "annotations", map[string]string{delivery.AnnotationHelmRelease: release + terminatingNote})
}

// isRetainedHook reports whether a Recipe leaves its resource and its Secret to the Recipe of the next release.
func isRetainedHook(recipe *radapp.Recipe) bool {
	return radapp.IsHook(recipe.Annotations) && recipespec.HasPolicyRetain(recipe)
}

// needsFinalizer is false for a retained hook of Helm. Helm 4 may write the next hook without waiting for the deletion of
// the last one, so that must vanish at once. Consent and protection must end with their Recipe, which takes a finalizer.
func needsFinalizer(recipe *radapp.Recipe) bool {
	replacedByHelm := recipe.Annotations[annotationHelmHook] != "" && recipespec.HasPolicyRetain(recipe)
	return !replacedByHelm || len(recipe.Spec.AllowedNamespaces) > 0 || recipespec.IsProtected(recipe)
}

// removeFinalizerOfHook removes a finalizer that is no longer needed. It runs last, when the resource has its policy.
func (p *pass) removeFinalizerOfHook(ctx context.Context) error {
	if !hasFinalizer(p.recipe) || needsFinalizer(p.recipe) || len(p.record.Previous) > 0 {
		return nil
	}
	return p.patchMetadata(ctx, "finalizers", otherFinalizers(p.recipe))
}

// noteDeletedHook queues a Recipe that had a resource and was deleted without a finalizer.
func (r *reconciler) noteDeletedHook(_ context.Context, e event.DeleteEvent, q pairing.Queue) {
	recipe, ok := e.Object.(*radapp.Recipe)
	if !ok || needsFinalizer(recipe) || recipe.Status.Resource == "" || radius.Provisioned(recipe) {
		return
	}

	key := kube.ObjectKeyFromObject(recipe)
	r.deletedHooks.add(key, recipe)
	q.Add(reconcile.Request{NamespacedName: key})
}

// retainDeletedHook marks the resource of a deleted hook as retained, unless its successor owns it. It returns when to try
// again, or zero. The data does not depend on it, because the resource has the policy Retain.
func (r *reconciler) retainDeletedHook(ctx context.Context, key types.NamespacedName) time.Duration {
	noted := r.deletedHooks.get(key)
	if noted == nil {
		return 0
	}

	p := newPass(r, noted.DeepCopy())
	if err := p.removeResource(ctx); err != nil {
		p.log.Debug("the resource of the deleted hook is not marked as retained yet", "error", err)
		return r.nextOutageDelay(p.recipe.UID)
	}

	// A successor may still need the passwords in the checkpoint.
	if _, err := r.fetch(ctx, key); apierrors.IsNotFound(err) && p.removeOwnerlessCheckpoint(ctx) != nil {
		return r.nextOutageDelay(p.recipe.UID)
	}

	r.deletedHooks.remove(key, noted)
	r.forget(pairing.Object{Kind: Kind, Namespace: key.Namespace, Name: key.Name}, p.recipe.UID)
	return 0
}
