package pairing

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// providerSecrets has the same key in every Secret.
type providerSecrets struct{ kube.Reader }

func (providerSecrets) Get(_ context.Context, _ kube.ObjectKey, o kube.Object, _ ...kube.GetOption) error {
	o.(*corev1.Secret).Data = map[string][]byte{v1alpha1.EntryAccessKey: []byte("id"), v1alpha1.EntrySecretKey: []byte("a/b")}
	return nil
}

func TestOnlyARecipesOwnCloudAccessIsResolved(t *testing.T) {
	const storage = "Radius.Storage/objectStorage"
	own := v1alpha1.RecipeSubjectName("photos") + v1alpha1.StorageSecretEnding
	recipe := &radapp.Recipe{}
	recipe.Namespace = "ankka-shop"
	for name, c := range map[string]struct{ resourceType, secret, from, to, want string }{
		"its own":                   {storage, own, "ankka-shop", "ankka-shop", "https://id:a%2Fb@s3.example/bucket"},
		"for another namespace":     {storage, own, "ankka-shop", "ankka-other", ""},
		"of another namespace":      {storage, own, "ankka-other", "ankka-shop", ""},
		"of another Recipe":         {storage, "x" + own, "ankka-shop", "ankka-shop", ""},
		"of a service":              {storage, "photos-cloud-storage", "ankka-shop", "ankka-shop", ""},
		"among a user's properties": {"Applications.Core/extenders", own, "ankka-shop", "ankka-shop", ""},
	} {
		values := map[string]any{
			"endpoint": "https://s3.example", "containerName": "bucket", "cloudAccess": map[string]any{"namespace": c.from, "name": c.secret},
		}
		_, err := ResolveCloudAccess(t.Context(), providerSecrets{}, recipe, core.GroupID("g").Resource(c.resourceType, "photos"), c.to, values)
		if core.StringAt(values, "connectionString") != c.want || (values["accountKey"] == nil) != (c.want == "") {
			t.Errorf("%s: got %v (%v), want the connection string %q", name, values, err, c.want)
		}
	}
}
