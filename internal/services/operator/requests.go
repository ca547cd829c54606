package operator

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// requestSpec is the desired state of a cloud request.
type requestSpec struct {
	Kind    string
	Subject v1alpha1.Subject
	// Secret is the project secret's name. It is set only for secret-sync requests.
	Secret     string
	Parameters map[string]string
	// CredentialGeneration is set only for bucket-credential requests.
	CredentialGeneration int64
}

// ownerRef identifies the controlling owner of an object, with which it is garbage collected.
type ownerRef struct {
	APIVersion, Kind, Name string
	UID                    string
	// BlockDeletion makes foreground deletion of the owner wait for the object.
	BlockDeletion bool
}

func (o ownerRef) reference() map[string]any {
	r := map[string]any{"apiVersion": o.APIVersion, "kind": o.Kind, "name": o.Name, "uid": o.UID, "controller": true}
	if o.BlockDeletion {
		r["blockOwnerDeletion"] = true
	}
	return r
}

// ownerOf returns the owner reference to a service or project.
func ownerOf(kind string, m metav1.ObjectMeta) ownerRef {
	return ownerRef{APIVersion: v1alpha1.GroupVersion.String(), Kind: kind, Name: m.Name, UID: string(m.UID), BlockDeletion: true}
}

// requestObject builds the CloudResource to apply for a request.
func requestObject(a requestSpec, provider string, owner ownerRef) (*unstructured.Unstructured, error) {
	name, err := v1alpha1.RequestName(a.Subject, a.Kind, a.Secret)
	if err != nil {
		return nil, err
	}
	subject := map[string]any{"project": a.Subject.Project}
	if a.Subject.Service != "" {
		subject["service"] = a.Subject.Service
	}
	spec := map[string]any{"provider": provider, "kind": a.Kind, "subject": subject, "parameters": toAnyMap(a.Parameters)}
	if a.CredentialGeneration > 0 {
		spec["credentialGeneration"] = a.CredentialGeneration
	}
	return newObject(v1alpha1.GroupVersion.String(), v1alpha1.CloudResourceKind, v1alpha1.Namespace(a.Subject.Project),
		name, subjectLabels(a.Subject), owner, map[string]any{"spec": spec}), nil
}

// newObject builds an object for server-side apply.
func newObject(
	apiVersion, kind, namespace, name string, labels map[string]string, owner ownerRef, content map[string]any,
) *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{}}
	maps.Copy(u.Object, content)
	u.Object["apiVersion"], u.Object["kind"] = apiVersion, kind
	u.Object["metadata"] = map[string]any{
		"name": name, "namespace": namespace, "labels": toAnyMap(labels), "ownerReferences": []any{owner.reference()},
	}
	return u
}

func toAnyMap(m map[string]string) map[string]any {
	out := make(map[string]any, len(m))
	for k, v := range m {
		out[k] = v
	}
	return out
}

// subjectLabels returns the labels that identify the project and service of an object.
func subjectLabels(s v1alpha1.Subject) map[string]string {
	l := map[string]string{v1alpha1.LabelManagedBy: v1alpha1.ManagedBy, v1alpha1.LabelProject: s.Project}
	if s.Service != "" {
		l[v1alpha1.LabelName], l[v1alpha1.LabelService] = s.Service, s.Service
	}
	return l
}

// cloudNeeds lists the cloud features that a service needs.
type cloudNeeds struct{ Identity, Storage, Access bool }

// cloudNeedsOf derives a service's needs from its spec and the installation's settings. Without a provider
// there are none.
func cloudNeedsOf(spec *v1alpha1.AnkkaServiceSpec, s cloud.Settings) cloudNeeds {
	if !s.HasProvider() {
		return cloudNeeds{}
	}
	w := cloudNeeds{Storage: spec.ProvisionObjectStorage && s.ObjectStorage && !suppliesStorage(spec), Access: s.ProjectSecrets}
	w.Identity = w.Storage || w.Access
	return w
}

// suppliesStorage reports whether the service configures its own object store.
func suppliesStorage(spec *v1alpha1.AnkkaServiceSpec) bool {
	return slices.ContainsFunc(spec.Env, func(e v1alpha1.EnvVar) bool { return strings.HasPrefix(e.Name, "ANKKA_S3_") })
}

func subjectOf(spec *v1alpha1.AnkkaServiceSpec) v1alpha1.Subject {
	return v1alpha1.Subject{Project: spec.ProjectID, Service: spec.ServiceName}
}

// identityRequest builds the request for a ServiceAccount's identity.
func identityRequest(s v1alpha1.Subject, serviceAccount string) (requestSpec, error) {
	p, err := v1alpha1.IdentityAsk{ServiceAccount: serviceAccount}.Parameters()
	return requestSpec{Kind: v1alpha1.KindIdentity, Subject: s, Parameters: p}, err
}

// bucketRequest builds the request for a service's bucket.
func bucketRequest(spec *v1alpha1.AnkkaServiceSpec, s cloud.Settings) (requestSpec, error) {
	a := v1alpha1.BucketAsk{
		Purpose: v1alpha1.PurposeService, Location: s.Location, KMSKey: s.KMSKey, NamePrefix: s.NamePrefix,
		Versioning: spec.ObjectStorageVersioning, SoftDeleteDays: spec.ObjectStorageSoftDeleteDays,
		NoncurrentVersionDays: spec.ObjectStorageVersionAgeDays,
	}
	if spec.ExposeObjectStorage {
		a.CORSOrigins = spec.ObjectStorageOrigins
	}
	p, err := a.Parameters()
	return requestSpec{Kind: v1alpha1.KindBucket, Subject: subjectOf(spec), Parameters: p}, err
}

// parameterSources says where [bucketRequest] takes the parameters from whose names a user cannot know.
var parameterSources = []struct{ parameter, source string }{
	{v1alpha1.ParamVersioning, "the descriptor's objectStorageVersioning"},
	{v1alpha1.ParamSoftDeleteDays, "the descriptor's objectStorageSoftDeleteDays"},
	{v1alpha1.ParamNoncurrentVersionDays, "the descriptor's objectStorageVersionAgeDays"},
	{v1alpha1.ParamCORSOrigins, "the descriptor's objectStorageOrigins"},
	{v1alpha1.ParamKMSKey, "the installation's cloudKmsKey"},
	{v1alpha1.ParamNamePrefix, "the installation's objectStorageNamePrefix"},
}

// withParameterSources adds to a provider's refusal of a bucket where each parameter that it names is set. A provider knows only the
// request, and a member only the descriptor.
func withParameterSources(detail string) string {
	// A hyphen does not end a word, because the name of a bucket can contain that of a parameter.
	words := strings.FieldsFunc(detail, func(r rune) bool { return !unicode.IsLetter(r) && r != '-' })
	var sources []string
	for _, p := range parameterSources {
		if slices.Contains(words, p.parameter) {
			sources = append(sources, p.parameter+" is "+p.source)
		}
	}
	if len(sources) == 0 {
		return detail
	}
	return v1alpha1.Clean(detail + " (" + strings.Join(sources, "; ") + ")")
}

// credentialRequest builds the request for a credential that gives identity access to bucket. Both names are
// outputs of earlier requests.
func credentialRequest(s v1alpha1.Subject, bucket, identity string, generation int64) (requestSpec, error) {
	p, err := v1alpha1.CredentialAsk{Bucket: bucket, Identity: identity, SecretName: v1alpha1.StorageSecretName(s)}.Parameters()
	return requestSpec{Kind: v1alpha1.KindBucketCredential, Subject: s, Parameters: p, CredentialGeneration: generation}, err
}

// secretAccessRequest builds the request that lets a service manage its own secrets and read those of its
// project.
func secretAccessRequest(s v1alpha1.Subject, identity string) (requestSpec, error) {
	p, err := v1alpha1.SecretAccessAsk{Identity: identity,
		Own: []string{v1alpha1.ServiceSecretPrefix(s.Project, s.Service)}, Read: []string{v1alpha1.ProjectSecretPrefix(s.Project)}}.Parameters()
	return requestSpec{Kind: v1alpha1.KindSecretAccess, Subject: s, Parameters: p}, err
}

// secretSyncRequest builds the request to sync a project secret into the cluster.
func secretSyncRequest(project string, secret v1alpha1.ProjectSecret) (requestSpec, error) {
	entries := make(map[string]string, len(secret.Entries))
	for _, e := range secret.Entries {
		entries[e] = v1alpha1.ProjectSecretID(project, secret.Name, e)
	}
	p, err := v1alpha1.SecretSyncAsk{
		SecretName: v1alpha1.SyncedSecretName(secret.Name), Entries: entries, EntryGeneration: secret.EntryGeneration,
	}.Parameters()
	return requestSpec{Kind: v1alpha1.KindSecretSync, Subject: v1alpha1.Subject{Project: project}, Secret: secret.Name, Parameters: p}, err
}

// backupBucketRequest builds the request for a project's backup bucket.
func backupBucketRequest(project string, s cloud.Settings) (requestSpec, error) {
	p, err := v1alpha1.BucketAsk{
		Purpose: v1alpha1.PurposeBackup, Location: s.Location, KMSKey: s.KMSKey, NamePrefix: s.NamePrefix,
	}.Parameters()
	return requestSpec{Kind: v1alpha1.KindBucket, Subject: v1alpha1.Subject{Project: project}, Parameters: p}, err
}

// wrappingKeyRequest builds the request that lets a project's identity use the installation's wrapping key.
func wrappingKeyRequest(project, identity string, s cloud.Settings) (requestSpec, error) {
	p, err := v1alpha1.WrappingKeyAsk{Identity: identity, Key: s.KMSKey}.Parameters()
	return requestSpec{Kind: v1alpha1.KindWrappingKey, Subject: v1alpha1.Subject{Project: project}, Parameters: p}, err
}

// validateService checks a service. The control plane does the same, but an
// AnkkaService can also be created directly.
func validateService(s *v1alpha1.AnkkaService) error {
	spec := &s.Spec
	if err := cmp.Or(subjectOf(spec).Validate(), v1alpha1.ValidateServiceName(s.Name)); err != nil {
		return err
	}
	if s.Namespace != v1alpha1.Namespace(spec.ProjectID) || s.Name != spec.ServiceName {
		return fmt.Errorf("a service of project %s must be in namespace %s, and its name must match spec.serviceName",
			spec.ProjectID, v1alpha1.Namespace(spec.ProjectID))
	}
	for _, e := range spec.Env {
		if err := cloud.CheckVariable(e.Name); err != nil {
			return err
		}
		if e.SecretName == "" {
			continue
		}
		if err := cloud.CheckSecretReference(e.SecretName); err != nil {
			return err
		}
	}
	if spec.ProvisionObjectStorage && suppliesStorage(spec) {
		return errors.New("object storage: the descriptor sets ANKKA_S3_ variables for its own store " +
			"and also sets provisionObjectStorage; remove one of them")
	}
	return nil
}
