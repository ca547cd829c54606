package pairing

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
)

const cloudAccessValue = "cloudAccess"

// CloudAccess refers to the Secret in which the cloud provider keeps the key of a bucket. A recipe returns it in place of the key, which
// therefore never leaves its namespace.
type CloudAccess struct {
	Namespace  string    `json:"namespace"`
	Name       string    `json:"name"`
	Generation int64     `json:"generation"`
	ReportedAt time.Time `json:"reportedAt"`
}

// CloudAccessEntries maps the properties that a [CloudAccess] replaces to the entries of its Secret.
var CloudAccessEntries = map[string]string{"accountName": v1alpha1.EntryAccessKey, "accountKey": v1alpha1.EntrySecretKey}

// ResolveCloudAccess replaces the reference among a Recipe's [Values] with the values of a bucket in the cluster, for use in a namespace.
// It returns the reference, or zero if there is none. Users can write values, so it reads only the Secret of the Recipe's resource id.
func ResolveCloudAccess(
	ctx context.Context, secrets kube.Reader, recipe *radapp.Recipe, id core.ID, namespace string, values map[string]any,
) (CloudAccess, error) {
	var access CloudAccess
	if json.Unmarshal([]byte(connection.Text(values[cloudAccessValue])), &access) != nil || !v1alpha1.IsRecipeStorageSecret(access.Name) {
		return CloudAccess{}, nil
	}

	isProvisioned := recipe.Spec.Values == nil && recipe.Spec.ValuesFrom == nil
	isBucket := strings.EqualFold(id.Type(), "Radius.Storage/objectStorage")
	isOwn := access.Namespace == recipe.Namespace && access.Name == v1alpha1.RecipeSubjectName(id.Name())+v1alpha1.StorageSecretEnding
	if !isProvisioned || !isBucket || !isOwn || namespace != recipe.Namespace {
		return access, core.Errorf(core.CodeConflict,
			"the key of a cloud provider's bucket is available only through the Recipe that has requested it, and only in its namespace")
	}

	var secret corev1.Secret
	if err := secrets.Get(ctx, kube.ObjectKey{Namespace: namespace, Name: access.Name}, &secret); err != nil && !apierrors.IsNotFound(err) {
		return access, core.Errorf(core.CodeInternal, "cannot read Secret %s: %w", access.Name, err)
	}
	for property, entry := range CloudAccessEntries {
		if len(secret.Data[entry]) == 0 {
			return access, core.Errorf(core.CodeConflict, "Secret %s of the cloud provider is missing or has no key: set the parameter "+
				"credentialGeneration of Recipe %s to %d to get a new one", access.Name, recipe.Name, access.Generation+1)
		}
		values[property] = string(secret.Data[entry])
	}

	address, err := url.Parse(core.StringAt(values, "endpoint"))
	if err != nil {
		return access, core.Errorf(core.CodeConflict, "the endpoint that the cloud provider has reported is no URL")
	}
	values["host"] = address.Hostname()
	values["port"] = cmp.Or(address.Port(), map[string]string{"http": "80", "https": "443"}[address.Scheme])
	values["secrets"] = map[string]any{"name": access.Name}

	address.User = url.UserPassword(core.StringAt(values, "accountName"), core.StringAt(values, "accountKey"))
	values["connectionString"] = address.JoinPath(core.StringAt(values, "containerName")).String()
	delete(values, cloudAccessValue)
	return access, nil
}
