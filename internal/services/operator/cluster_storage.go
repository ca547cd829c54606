package operator

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
)

// Without a provider, a service's bucket comes from a Recipe with the service's name. The policy ankka-operator-places
// admits no other type or Secret.
const (
	storageType                = "Radius.Storage/objectStorage"
	clusterStorageSecretEnding = "-cluster" + v1alpha1.ReservedSecretEnding
	maxBucketName              = 63
)

// storageKeys pairs each variable of a service with the key of the Recipe's Secret that has its value.
var storageKeys = [][2]string{
	{v1alpha1.VariableEndpoint, "endpoint"}, {v1alpha1.VariableRegion, "region"}, {v1alpha1.VariableBucket, "containerName"},
	{v1alpha1.EntryAccessKey, "accountName"}, {v1alpha1.EntrySecretKey, "accountKey"},
}

// ensureClusterStorage applies the Recipe of a service that is served from inside the cluster, and returns the state of its bucket.
// It returns nil if the service needs no bucket or the provider makes it.
// A service stays where its data is when the installation gains or loses a provider.
func (r *serviceReconciler) ensureClusterStorage(ctx context.Context, p *reconcileState) (*v1alpha1.ObjectStorageStatus, error) {
	spec := &p.service.Spec
	if !spec.ProvisionObjectStorage {
		return nil, nil
	}
	recipe, err := r.findRecipe(ctx, p)
	ours := recipe != nil && ownershipOf(recipe, p.owner) == owned
	switch {
	case err != nil || !ours && r.settings.ObjectStorage:
		return nil, err
	case !ours && r.settings.HasProvider():
		return failedStorage("it is not enabled in this installation"), nil
	case !r.recipesServed:
		return failedStorage("the cluster has no Recipe kind, which serves buckets without a cloud provider: " +
			"install Radial's controller, and restart the operator"), nil
	case !ours && usesCloudBucket(p):
		return failedStorage("the bucket is with a cloud provider, and the installation now has none: restore the provider, " +
			"or apply the service once without provisionObjectStorage to start with an empty bucket in the cluster"), nil
	case recipe != nil && ownershipOf(recipe, p.owner) == awaitingDeletion:
		return &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseWaiting, Detail: detailAwaitingDeletion}, nil
	case recipe != nil && !ours:
		return failedStorage("a Recipe with this name already exists and does not belong to the service; rename the service"), nil
	}
	if fields := cloudOnlyFields(spec); len(fields) > 0 {
		return failedStorage("a bucket in the cluster does not support " + strings.Join(fields, ", ")), nil
	}
	if recipe, err = apply(ctx, r.applier, p.key, renderInput{Service: p.service}.storageRecipe(), recipe, true); err != nil {
		return nil, err
	}
	return evaluateRecipe(recipe, spec), nil
}

// findRecipe returns the Recipe with the service's name, or nil.
func (r *serviceReconciler) findRecipe(ctx context.Context, p *reconcileState) (*radapp.Recipe, error) {
	switch {
	case !r.recipesServed:
		return nil, nil
	case r.settings.HasProvider():
		return find[radapp.Recipe](ctx, r.base, p.key.Namespace, p.key.Name)
	}
	return findBeforeCreate[radapp.Recipe](ctx, r.base, p.key.Namespace, p.key.Name)
}

// usesCloudBucket reports whether the service's instances have the credential of a provider.
func usesCloudBucket(p *reconcileState) bool {
	return p.deployment != nil && p.deployment.Spec.Template.Annotations[v1alpha1.AnnotationCredentialGeneration] != ""
}

// cloudOnlyFields lists the fields of a service that only a provider can fulfil.
func cloudOnlyFields(spec *v1alpha1.AnkkaServiceSpec) (fields []string) {
	for name, set := range map[string]bool{
		"exposeObjectStorage": spec.ExposeObjectStorage, "objectStorageVersioning": spec.ObjectStorageVersioning,
		"objectStorageSoftDeleteDays": spec.ObjectStorageSoftDeleteDays > 0,
		"objectStorageVersionAgeDays": spec.ObjectStorageVersionAgeDays != nil,
	} {
		if set {
			fields = append(fields, name)
		}
	}
	slices.Sort(fields)
	return fields
}

// storageRecipe renders the Recipe for the service's bucket. Like a bucket in the cloud, the data outlives the service.
func (r renderInput) storageRecipe() *unstructured.Unstructured {
	return r.object(radapp.GroupVersion.String(), "Recipe", map[string]any{"spec": map[string]any{
		"type": storageType, "secretName": r.Service.Name + clusterStorageSecretEnding, "deletionPolicy": "Retain",
		"parameters": map[string]any{"containerName": clusterBucketName(&r.Service.Spec)},
	}})
}

func clusterBucketName(spec *v1alpha1.AnkkaServiceSpec) string {
	name := spec.ProjectID + "-" + spec.ServiceName
	return strings.TrimRight(name[:min(len(name), maxBucketName)], "-")
}

// evaluateRecipe returns the state of the bucket that a Recipe provides.
func evaluateRecipe(recipe *radapp.Recipe, spec *v1alpha1.AnkkaServiceSpec) *v1alpha1.ObjectStorageStatus {
	status := &recipe.Status
	ready := meta.FindStatusCondition(status.Conditions, radapp.ConditionReady)
	switch {
	case ready == nil || status.ObservedGeneration != recipe.Generation:
		return &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseWaiting, Detail: "waiting for Radial's controller to read the Recipe"}
	case meta.IsStatusConditionTrue(status.Conditions, radapp.ConditionStalled):
		return failedStorage(ready.Message)
	case ready.Status != metav1.ConditionTrue:
		return &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseWaiting, Detail: v1alpha1.Clean(cmp.Or(ready.Message, ready.Reason))}
	}
	for _, pair := range storageKeys {
		if status.Secret == nil || !slices.Contains(status.Secret.Keys, pair[1]) {
			return failedStorage("the environment's recipe for " + storageType + " returns no " + pair[1])
		}
	}
	result := &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseProvisioned, Bucket: clusterBucketName(spec)}
	if spec.CredentialGeneration() > 1 {
		result.Detail = "storageCredentialGeneration does not rotate the key of a bucket in the cluster"
	}
	return result
}

func failedStorage(detail string) *v1alpha1.ObjectStorageStatus {
	return &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseFailed, Detail: v1alpha1.Clean(detail)}
}
