package adoption

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

// The variables with the key of a cloud provider's bucket refer to the provider's own Secret, so that the operator sees which pods use a
// key. The key is still part of the connection data, whose hash replaces the pods after a rotation.

// resolveCloudAccess completes a delivery that refers to a provider's Secret.
func (r *Reconciler) resolveCloudAccess(ctx context.Context, recipe *radapp.Recipe, id core.ID, namespace string, d *delivery) error {
	access, err := pairing.ResolveCloudAccess(ctx, r.Reader, recipe, id, namespace, d.values)
	d.ProviderSecret = access.Name
	if err != nil || access.Generation <= 1 {
		return err
	}

	// A pod from the second of the report, which is rounded up, would count as a user of the old key and keep it valid.
	if remaining := access.ReportedAt.Add(time.Second).Sub(r.now()); remaining > 0 {
		return core.Sleep(ctx, min(remaining, 2*time.Second))
	}
	return nil
}

// providerReferences returns the sources of the variables that come from a provider's Secret.
func providerReferences(recipes []recipeView) map[string]corev1.SecretKeySelector {
	references := map[string]corev1.SecretKeySelector{}
	for _, v := range recipes {
		if !v1alpha1.IsRecipeStorageSecret(v.data.ProviderSecret) {
			continue
		}
		for property, entry := range pairing.CloudAccessEntries {
			references[connection.VariableName(v.Name, property)] = keyOfSecret(v.data.ProviderSecret, entry)
		}
	}
	return references
}

// isProviderReference reports whether a variable is one of the [providerReferences]. Users may refer to the same Secret.
func isProviderReference(e corev1.EnvVar) bool {
	ref := secretRef(e)
	name, ok := strings.CutPrefix(e.Name, "CONNECTION_")
	if !ok || !v1alpha1.IsRecipeStorageSecret(ref.Name) {
		return false
	}
	for property, entry := range pairing.CloudAccessEntries {
		if ref.Key == entry && strings.HasSuffix(name, "_"+strings.ToUpper(property)) {
			return true
		}
	}
	return false
}
