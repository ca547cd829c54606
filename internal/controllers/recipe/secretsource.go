package recipe

import (
	"context"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/controllers/pairing"
)

// annotationEarlierSource is the id of the resource whose values were in the Recipe's Secret before, as after a rename.
//
//radial:annotation on Recipes; by the controller
const annotationEarlierSource = "radapp.io/earlier-source"

// maxSecretSources limits the Secrets whose last resource the controller remembers.
const maxSecretSources = 20_000

// secretSource is the resource whose values a Secret had last.
type secretSource struct {
	resource      string
	recipeCreated time.Time
}

// findEarlierSource tells the server whose data the readers of a new Recipe's Secret leave. They need have no connection, and the earlier
// Recipe may be gone with its Secret. The annotation outlasts a restart, because an approval can take days.
func (p *pass) findEarlierSource(ctx context.Context) error {
	secret := types.NamespacedName{Namespace: p.recipe.Namespace, Name: p.recipe.Spec.SecretName}
	if isNew := p.record.Resource == ""; isNew && secret.Name != "" {
		source, err := p.lastSourceOf(ctx, secret)
		if source != "" && !strings.EqualFold(source, p.desired.ID.String()) {
			err = p.patchMetadata(ctx, "annotations", map[string]any{annotationEarlierSource: source})
		}
		if err != nil {
			return err
		}
	}

	p.desired.Predecessor = p.recipe.Annotations[annotationEarlierSource]
	return nil
}

// removedSourceOf returns the id of the pending deletion whose values a Secret has.
func (r *reconciler) removedSourceOf(ctx context.Context, secret types.NamespacedName) (id string, _ error) {
	all, err := r.Removed.All(ctx)
	for _, removed := range all {
		if removed.Recipe.Namespace != secret.Namespace || secretName(removed.Recipe) != secret.Name {
			continue
		}
		uid, err := pairing.NamespaceUID(ctx, r.live, secret.Namespace)
		if err != nil {
			return "", err
		}
		if uid == removed.NamespaceUID {
			return removed.Recipe.Status.Resource, nil
		}
	}
	return "", err
}

// lastSourceOf returns the id of the resource whose values a Secret had last, or "". An earlier namespace of its name does not count.
func (p *pass) lastSourceOf(ctx context.Context, secret types.NamespacedName) (string, error) {
	if noted, known := p.r.secretSources.Get(secret); known {
		source := noted.(secretSource)
		recreated, err := p.namespace.IsYoungerThan(ctx, source.recipeCreated)
		if err != nil {
			return "", err
		}
		if !recreated {
			return source.resource, nil
		}
	}
	return p.r.removedSourceOf(ctx, secret)
}

// noteSecretSource remembers whose values the Recipe's Secret has now.
func (p *pass) noteSecretSource(context.Context) error {
	if name := secretName(p.recipe); name != "" {
		source := secretSource{p.desired.ID.String(), p.recipe.CreationTimestamp.Time}
		p.r.secretSources.Add(types.NamespacedName{Namespace: p.recipe.Namespace, Name: name}, source)
	}
	return nil
}
