package recipe

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
)

// A database outlives its Recipe while it is in use, as a PVC outlives its deletion while a pod mounts it. Only the controller sees the
// users, so each deletion names them, and is repeated when they have changed. The server decides whether they keep the resource.

const (
	// The controller caches no pods, so it looks for users on a timer, which slows down between these bounds.
	minUseRecheck, maxUseRecheck = time.Second, 30 * time.Second
)

// useOf returns what keeps the database of a removed Recipe, and the workloads among that. They are nil if they cannot be found out, which
// keeps the database too.
func (r *reconciler) useOf(ctx context.Context, removed pairing.RemovedRecipe) (pairing.Use, []pairing.Workload) {
	use, users, err := r.findUse(ctx, removed)
	if err != nil {
		r.Log.Warn("cannot find the users of a deleted Recipe's resource; will retry", "recipe",
			kube.ObjectKeyFromObject(removed.Recipe).String(), "error", err.Error())
		return pairing.Use{By: "the workloads that the controller cannot list, as its log says"}, nil
	}
	return use, users
}

func (r *reconciler) findUse(ctx context.Context, removed pairing.RemovedRecipe) (pairing.Use, []pairing.Workload, error) {
	recipe, workloads := removed.Recipe, []pairing.Workload{}
	var namespace corev1.Namespace
	if err := r.live.Get(ctx, kube.ObjectKey{Name: recipe.Namespace}, &namespace); kube.IgnoreNotFound(err) != nil {
		return pairing.Use{}, nil, err
	}
	if string(namespace.UID) != removed.NamespaceUID || namespace.DeletionTimestamp != nil {
		return pairing.Use{}, workloads, nil
	}

	var list radapp.RecipeList
	if err := r.cache.List(ctx, &list, kube.InNamespace(recipe.Namespace), kube.UnsafeDisableDeepCopy); err != nil {
		return pairing.Use{}, nil, err
	}
	others := slices.DeleteFunc(list.Items, func(o radapp.Recipe) bool { return o.UID == recipe.UID || o.DeletionTimestamp != nil })
	users, err := r.UsersOf(ctx, recipe, remainingKeys(recipe, others))
	if err != nil {
		return pairing.Use{}, nil, err
	}

	users = slices.DeleteFunc(users, func(u pairing.User) bool { return !removed.Admits(u.Workload) })
	for _, u := range users {
		workloads = append(workloads, u.Workload)
	}
	return describeUse(removed, users, others), workloads, nil
}

// remainingKeys returns the keys of a removed Recipe's Secret that no other Recipe has taken over.
func remainingKeys(recipe *radapp.Recipe, others []radapp.Recipe) []string {
	if recipe.Status.Secret == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(recipe.Status.Secret.Keys), func(key string) bool {
		return slices.ContainsFunc(others, func(other radapp.Recipe) bool {
			return secretName(&other) == secretName(recipe) && slices.Contains(other.Status.Secret.Keys, key)
		})
	})
}

// describeUse says how its users and the other Recipes of its namespace keep the database of a removed Recipe. It is pure.
func describeUse(removed pairing.RemovedRecipe, users []pairing.User, others []radapp.Recipe) pairing.Use {
	var lasting, limited []string
	for _, u := range users {
		switch {
		case u.Stopped:
			limited = append(limited, "the stopped "+u.String())
		case u.Namespace != removed.Recipe.Namespace:
			limited = append(limited, u.String())
		default:
			lasting = append(lasting, u.String())
		}
	}

	for _, other := range others {
		switch {
		case !maySucceed(&other, removed):
		case other.WaitsToStartEmpty():
			lasting = append(lasting, "the held Recipe "+other.Name)
		case removed.Time.Sub(other.CreationTimestamp.Time) < dataloss.OneUpgrade: // It may yet be held.
			limited = append(limited, "the new Recipe "+other.Name)
		}
	}
	return pairing.NewUse(lasting, limited)
}

// maySucceed reports whether a Recipe that has no resource yet may have come to take the place of a removed one.
func maySucceed(recipe *radapp.Recipe, removed pairing.RemovedRecipe) bool {
	if p := recipe.Status.Pairing; p != nil && p.AppliedHash != "" {
		return false
	}
	hasItsSecret := strings.EqualFold(recipe.Annotations[annotationEarlierSource], removed.Recipe.Status.Resource)
	if recipe.Name == removed.Recipe.Name || (hasItsSecret && removed.Recipe.Status.Resource != "") {
		return true
	}
	return strings.EqualFold(recipe.Spec.Type, removed.Recipe.Spec.Type) && releaseOf(recipe) == removed.Release &&
		recipe.CreationTimestamp.After(removed.Recipe.CreationTimestamp.Time)
}

// followUse repeats the deletion of each resource that a removed Recipe has left in use, if that use has changed. It reports whether there
// was such a resource.
func (r *reconciler) followUse(ctx context.Context, removed pairing.RemovedRecipe) (inUse bool, _ error) {
	remover := r.runner
	remover.NamespaceUID, remover.Log = removed.NamespaceUID, nil

	for i, resource := range resourcesOf(removed) {
		live, err := r.pendingResource(ctx, removed.Recipe, resource)
		if err != nil {
			return false, err
		}
		if live == nil || live.Tags[radapp.TagUsedBy] == "" {
			continue
		}

		inUse = true
		if i == 0 { // The earlier resources stay only as long as the last one.
			remover.Use, _ = r.useOf(ctx, removed)
		}
		if !r.isDeletionDue(removed, live, remover.Use) {
			continue
		}

		r.Log.Info("repeating the deletion of a resource whose users have changed", "resource", live.ID, "usedBy", remover.Use.By)
		r.states.update(removed.Recipe.UID, func(s *state) { s.repeatedDeletion = r.Now() })
		id, _ := core.ParseID(resource.ID) // It has just been used.
		if _, err := remover.Delete(ctx, id, resource.APIVersion, string(removed.Recipe.UID), deletion.Removed); err != nil {
			return false, err
		}
	}
	return inUse, nil
}

// isDeletionDue reports whether the server has yet to hear of the present use of a resource, or that use has had its time.
func (r *reconciler) isDeletionDue(removed pairing.RemovedRecipe, live *arm.Resource, use pairing.Use) bool {
	state := client.State(live)
	last := r.states.get(removed.Recipe.UID).repeatedDeletion
	hasJustFailed := state == core.StateFailed && !last.IsZero() && r.Now().Sub(last) < maxUseRecheck
	if !state.Terminal() || hasJustFailed {
		return false
	}

	until, err := time.Parse(time.RFC3339, live.Tags[radapp.TagUsedUntil])
	told := pairing.Use{By: live.Tags[radapp.TagUsedBy], OneWindow: err == nil}
	return use != told || (told.OneWindow && r.Now().After(until))
}
