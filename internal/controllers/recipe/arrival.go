package recipe

import (
	"context"
	"encoding/json"
	"path"
	"slices"

	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// A release that renames a Recipe together with its workloads leaves no object that knows both names, and Helm creates the new Recipe
// before it deletes the old one. So the controller tells the server which Recipes stay and which go.

// describeArrival adds that to the request of a Recipe that has no resource yet.
func (p *pass) describeArrival(ctx context.Context) error {
	if p.record.AppliedHash != "" {
		return nil
	}

	var list radapp.RecipeList
	if err := p.r.cache.List(ctx, &list, kube.InNamespace(p.recipe.Namespace), kube.UnsafeDisableDeepCopy); err != nil {
		return err
	}

	var newest revision
	if p.parents.PostponesDeletions && !p.resourceIsProvisioned(ctx) {
		var err error
		if newest, err = p.readRevision(ctx, list.Items); err != nil {
			return err
		}
	}

	p.undeclared = newest.drops(p.recipe)
	p.desired.Body.Usage.Arrival = new(arrivalOf(p.recipe, list.Items, newest))
	return nil
}

// resourceIsProvisioned reports whether the Recipe is known to take over a resource, as a hook does in every release.
func (p *pass) resourceIsProvisioned(ctx context.Context) bool {
	live, _, _ := p.r.Server.Get(ctx, p.desired.ID, p.desired.APIVersion) // The next steps report a failure.
	return live != nil && client.State(live) == core.StateSucceeded
}

// arrivalOf describes the other Recipes of a namespace, with what the newest revision of a Recipe's release does to them. It is pure.
func arrivalOf(recipe *radapp.Recipe, live []radapp.Recipe, newest revision) arm.Arrival {
	arrival := arm.Arrival{Created: recipe.CreationTimestamp.Time}
	staying := slices.Clone(newest.recipes)

	// A rollback brings the earlier Recipe back before it deletes the waiting one. That must not look like an addition.
	var alternatives []radapp.Recipe
	if recipe.WaitsToStartEmpty() && newest.drops(recipe) {
		alternatives, staying = staying, nil
	}

	for _, other := range live {
		switch {
		case other.Name == recipe.Name:
		case other.DeletionTimestamp != nil, newest.drops(&other), slices.ContainsFunc(alternatives, isNamed(other.Name)):
			arrival.Dropped = append(arrival.Dropped, other.Name)
		default:
			staying = append(staying, other)
		}
	}

	for _, other := range slices.DeleteFunc(staying, isNamed(recipe.Name)) {
		arrival.Declared = append(arrival.Declared, other.Name)
		if other.Spec.Continues != "" {
			arrival.Declared = append(arrival.Declared, path.Base(other.Spec.Continues))
		}
	}
	slices.Sort(arrival.Declared)
	arrival.Declared = slices.Compact(arrival.Declared)

	arrival.Restores = recoversArchive(recipe) || slices.Contains(arrival.Declared, recipe.Annotations[radapp.AnnotationRestoredFrom])
	return arrival
}

// recoversArchive reports whether a Recipe asks CloudNativePG to fill its database from a backup.
func recoversArchive(recipe *radapp.Recipe) bool {
	var parameters map[string]any
	if p := recipe.Spec.Parameters; p != nil {
		_ = json.Unmarshal(p.Raw, &parameters) // An earlier step has refused invalid ones.
	}
	return core.StringAt(parameters, "restoreFrom") != ""
}

// mayBeReleasedBy reports whether a Recipe may wait for approval only because another one was missing.
func mayBeReleasedBy(waiting, changed *radapp.Recipe) bool {
	return waiting.Name != changed.Name && waiting.WaitsToStartEmpty()
}
