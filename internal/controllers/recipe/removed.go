package recipe

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// Where an environment keeps data, a deleted Recipe waits neither for the users of its database nor for approval, because its tool would
// wait too. The server keeps the resource as a pending deletion. The controller records the Recipe, leaves its Secret, and cleans up when
// the resource is deleted or taken back.

// kindRemoved is the kind under which the Waker tracks the resources of the removed Recipes of one name.
const kindRemoved = "RemovedRecipe"

// updateRole is the advice for a request that the controller's role does not allow.
const updateRole = "upgrade the chart or run radial init to update the controller's role"

// requestRemoval asks for the deletion of the Recipe's resources, and records the Recipe if one of them becomes a pending deletion.
func (p *pass) requestRemoval(ctx context.Context, id core.ID, version string) (out pairing.Outcome, err error) {
	remover, before := p.remover(), p.record
	if p.r.Removed != nil {
		remover.NamespaceUID, err = pairing.NamespaceUID(ctx, p.r.live, p.recipe.Namespace)
		if apierrors.IsForbidden(err) { // Only a pending deletion depends on the namespace.
			p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "PermissionsMissing", "Delete",
				"if its deletion needs approval, the Recipe stays until then: %v; %s", err, updateRole)
		} else if err != nil {
			return out, err
		}
	}

	removed := pairing.RemovedRecipe{Recipe: p.recipe, NamespaceUID: remover.NamespaceUID, Time: p.r.Now(), Release: releaseOf(p.recipe)}
	mayPend := remover.NamespaceUID != "" && !remover.Retain
	isDeleting := p.record.Operation != nil && p.record.Operation.OperationKind == pairing.DELETE && len(p.record.Previous) == 0
	if mayPend && !remover.Forget && !isDeleting {
		remover.Use, removed.Users = p.r.useOf(ctx, removed)
	}

	out, err = remover.Remove(ctx, id, version, string(p.recipe.UID), &p.record)
	if !mayPend {
		return out, err
	}
	if err := p.recordIfPending(ctx, out.Answered, removed); err != nil {
		p.record = before // The next attempt must find the same resources.
		return out, err
	}
	return out, err
}

// recordIfPending stores the record of the Recipe with the newest of its resources that is a pending deletion, if there is one.
func (p *pass) recordIfPending(ctx context.Context, resources []pairing.Former, removed pairing.RemovedRecipe) error {
	for i, r := range slices.Backward(resources) {
		id, _ := core.ParseID(r.ID) // It has just been used.
		live, err := p.r.getResource(ctx, id, r.APIVersion)
		if err != nil {
			return err
		}
		if live == nil || live.Tags[radapp.TagPendingDeletion] == "" {
			continue
		}

		p.leavesPending = true
		removed.Recipe = remainsOf(p.recipe, live, r.APIVersion)
		for _, earlier := range resources[:i] {
			removed.Recipe.Status.Pairing.Previous = append(removed.Recipe.Status.Pairing.Previous, radapp.Former(earlier))
		}
		if err := p.r.Removed.Add(ctx, removed); err != nil {
			return err
		}

		waits := "stays until its deletion is approved"
		if users := live.Tags[radapp.TagUsedBy]; users != "" {
			waits = "keeps running for " + users
		}
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, radapp.ReasonDeletionPending, "Delete",
			"%s %s; to keep it, create the Recipe again", live.ID, waits)
		return p.leaveSecretToResource(ctx, live, id, r.APIVersion)
	}
	return nil
}

// getResource returns a resource, or nil if it does not exist.
func (r *reconciler) getResource(ctx context.Context, id core.ID, version string) (*arm.Resource, error) {
	live, _, err := r.Server.Get(ctx, id, version)
	if core.IsCode(err, core.CodeInvalidAPIVersion) {
		var t client.Type
		if t, err = r.Server.Type(ctx, id.Type()); err == nil {
			live, _, err = r.Server.Get(ctx, id, t.APIVersion)
		}
	}
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeInvalidResourceType) {
		return nil, nil
	}
	return live, err
}

// remainsOf returns what workloads need of a deleted Recipe. It is Ready if the resource is.
func remainsOf(recipe *radapp.Recipe, live *arm.Resource, version string) *radapp.Recipe {
	ready := metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionTrue, Reason: radapp.ReasonReady}
	if client.State(live) != core.StateSucceeded {
		ready.Status, ready.Reason = metav1.ConditionFalse, radapp.ReasonDeletionPending
		ready.Message = "it was deleted before its last change had succeeded"
	}

	status := recipe.Status.DeepCopy()
	status.Resource, status.Pairing = live.ID, &radapp.Pairing{APIVersion: version}
	status.Operation = nil
	status.ObservedGeneration, status.Conditions = 0, []metav1.Condition{ready}
	return &radapp.Recipe{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: recipe.Namespace, Name: recipe.Name, UID: recipe.UID, CreationTimestamp: recipe.CreationTimestamp,
		},
		Spec:   *recipe.Spec.DeepCopy(),
		Status: *status,
	}
}

// leaveSecretToResource makes the Secret outlive the Recipe. A foreground deletion may have taken one that the Recipe still owned, as
// after an upgrade, and that is written again if possible.
func (p *pass) leaveSecretToResource(ctx context.Context, live *arm.Resource, id core.ID, version string) error {
	name := secretName(p.recipe)
	if name == "" {
		return nil
	}
	s, err := p.getSecret(ctx, name)
	if err != nil {
		return err
	}
	if s != nil {
		if err := p.disown(ctx, s, p.recipe.Name); !apierrors.IsNotFound(err) {
			return p.secretError(name, err)
		}
	}

	keys, invalid := recipespec.ParseSecretKeys(p.recipe.Spec)
	values, err := pairing.Values(ctx, p.r.Server, live, id, version)
	if err != nil {
		return err
	}
	_, refused := pairing.ResolveCloudAccess(ctx, p.r.live, p.recipe, id, p.recipe.Namespace, values)
	data, incomplete := composeSecret(keys, values)
	if invalid != nil || refused != nil || incomplete != nil || client.State(live) != core.StateSucceeded {
		return nil
	}
	if err := p.r.cache.Create(ctx, p.newSecret(name, data), kube.FieldOwner(fieldManager)); err != nil {
		p.log.Info("the Secret of the deleted Recipe is not written again", "secret", name) // Its namespace may be terminating.
	}
	return nil
}

// removedAtStart queues the names of the Recipes that an earlier process has recorded.
func (r *reconciler) removedAtStart() source.Source {
	return source.Func(func(ctx context.Context, q pairing.Queue) error {
		go func() {
			for retry := 0; ctx.Err() == nil; retry++ {
				all, err := r.Removed.All(ctx)
				if err == nil {
					for _, removed := range all {
						q.Add(reconcile.Request{NamespacedName: kube.ObjectKeyFromObject(removed.Recipe)})
					}
					return
				}
				r.Log.Warn("the Secrets of deleted Recipes are not cleaned up; will retry", "error", err.Error())
				_ = core.Sleep(ctx, core.Backoff{Initial: time.Second, Max: time.Minute}.Delay(retry))
			}
		}()
		return nil
	})
}

// followRemoved follows the resources of the removed Recipes of a name, and cleans up after those that no longer wait. It returns when to
// look again without an event, or 0.
func (r *reconciler) followRemoved(ctx context.Context, key types.NamespacedName) (again time.Duration, _ error) {
	all, err := r.Removed.Named(ctx, key)
	if err != nil {
		return 0, err
	}
	object := pairing.Object{Kind: kindRemoved, Namespace: key.Namespace, Name: key.Name}
	if len(all) == 0 {
		r.Waker.Forget(object)
		return 0, nil
	}

	var ids []core.ID
	for _, removed := range all {
		id, _ := core.ParseID(removed.Recipe.Status.Resource) // The server has written it.
		ids = append(ids, id)
	}
	r.Waker.Track(object, true, ids...)

	for _, removed := range all {
		inUse, err := r.followUse(ctx, removed)
		if err != nil {
			return 0, err
		}
		if inUse {
			again = min(max(r.Now().Sub(removed.Time)/4, minUseRecheck), maxUseRecheck)
			continue
		}

		live, err := r.pendingResource(ctx, removed.Recipe, resourcesOf(removed)[0])
		if err != nil {
			return 0, err
		}
		if live != nil {
			continue
		}
		if err := r.cleanUpRemoved(ctx, removed); err != nil {
			return 0, err
		}
		r.states.update(removed.Recipe.UID, func(s *state) { s.repeatedDeletion = time.Time{} })
	}
	return again, nil
}

// resourcesOf returns the resource of a removed Recipe, and then those that it has had before.
func resourcesOf(removed pairing.RemovedRecipe) []radapp.Former {
	status := removed.Recipe.Status
	return append([]radapp.Former{{ID: status.Resource, APIVersion: status.Pairing.APIVersion}}, status.Pairing.Previous...)
}

// pendingResource returns a resource of a removed Recipe if it still exists without another owner, and is not retained for good. In a
// restored store it may lack both tags.
func (r *reconciler) pendingResource(ctx context.Context, recipe *radapp.Recipe, resource radapp.Former) (*arm.Resource, error) {
	id, _ := core.ParseID(resource.ID) // The server has written it.
	live, err := r.getResource(ctx, id, resource.APIVersion)
	if core.IsCode(err, core.CodeForbidden) { // It is another namespace's.
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if live == nil || live.Owner == nil || live.Owner.UID != string(recipe.UID) {
		return nil, nil
	}
	if live.Tags[radapp.TagPendingDeletion] == "" && live.Tags[radapp.TagRetained] != "" {
		return nil, nil
	}
	return live, nil
}

// cleanUpRemoved does what the deletion of a Recipe has left undone. Its keys pass to a Recipe that waits to write the Secret.
func (r *reconciler) cleanUpRemoved(ctx context.Context, removed pairing.RemovedRecipe) error {
	p := newPass(r, removed.Recipe.DeepCopy())
	p.recipe.DeletionTimestamp = &metav1.Time{Time: removed.Time}

	name := secretName(p.recipe)
	uid, err := pairing.NamespaceUID(ctx, r.live, p.recipe.Namespace)
	if err != nil {
		return err
	}
	if name == "" || uid != removed.NamespaceUID {
		return r.Removed.Remove(ctx, removed)
	}

	var present radapp.RecipeList
	if err := r.live.List(ctx, &present, kube.InNamespace(p.recipe.Namespace)); err != nil {
		return err
	}
	for i, other := range present.Items {
		hasOwnKeys := other.Name != p.recipe.Name && secretName(&other) == name
		if other.Spec.SecretName == name && other.DeletionTimestamp == nil && !hasOwnKeys {
			p.successor = &present.Items[i]
		}
		if p.successor != nil && p.successor.Name == p.recipe.Name { // It has taken the keys back.
			break
		}
	}
	namesakes, err := r.Removed.Named(ctx, kube.ObjectKeyFromObject(p.recipe))
	if err != nil {
		return err
	}

	hasItNow := func(other pairing.RemovedRecipe) bool {
		return other.Time.After(removed.Time) && secretName(other.Recipe) == name
	}
	if !slices.ContainsFunc(namesakes, hasItNow) {
		if err := p.cleanUpSecret(ctx, name); err != nil {
			return err
		}
	}
	return r.Removed.Remove(ctx, removed)
}
