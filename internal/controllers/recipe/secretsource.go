package recipe

import (
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/types"
)

// annotationEarlierSource is the id of the resource whose values were in the Recipe's Secret before, as after a rename.
//
//radial:annotation on Recipes; by the controller
const annotationEarlierSource = "radapp.io/earlier-source"

// maxSecretSources limits the Secrets whose last resource the controller remembers.
const maxSecretSources = 20_000

// findEarlierSource tells the server whose data the readers of a new Recipe's Secret leave. They need have no connection, and the earlier
// Recipe may be gone with its Secret. The annotation outlasts a restart, because an approval can take days.
func (p *pass) findEarlierSource(ctx context.Context) error {
	secret := types.NamespacedName{Namespace: p.recipe.Namespace, Name: p.recipe.Spec.SecretName}
	isNew := p.record.Resource == ""
	source, known := p.r.secretSources.Get(secret)
	if isNew && !known && secret.Name != "" {
		var err error
		if source, known, err = p.r.removedSourceOf(ctx, secret); err != nil {
			return err
		}
	}
	if isNew && known && !strings.EqualFold(source.(string), p.desired.ID.String()) {
		if err := p.patchMetadata(ctx, "annotations", map[string]any{annotationEarlierSource: source}); err != nil {
			return err
		}
	}

	p.desired.Predecessor = p.recipe.Annotations[annotationEarlierSource]
	return nil
}

// removedSourceOf returns the id of the pending deletion whose values a Secret has.
func (r *reconciler) removedSourceOf(ctx context.Context, secret types.NamespacedName) (id string, found bool, _ error) {
	all, err := r.Removed.All(ctx)
	for _, removed := range all {
		if removed.Recipe.Namespace == secret.Namespace && secretName(removed.Recipe) == secret.Name {
			return removed.Recipe.Status.Resource, true, nil
		}
	}
	return "", false, err
}

// noteSecretSource remembers whose values the Recipe's Secret has now.
func (p *pass) noteSecretSource(context.Context) error {
	if name := secretName(p.recipe); name != "" {
		p.r.secretSources.Add(types.NamespacedName{Namespace: p.recipe.Namespace, Name: name}, p.desired.ID.String())
	}
	return nil
}
