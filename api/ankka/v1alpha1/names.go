package v1alpha1

import (
	"fmt"
	"regexp"
	"strings"
)

// These names are shared by the operator and providers.
const (
	// NamespacePrefix is the prefix of project namespaces.
	NamespacePrefix = "ankka-"
	// PlatformNamespace contains the platform, and ProviderNamespace the cloud provider. The matching project
	// ids are reserved.
	PlatformNamespace = "ankka-platform"
	ProviderNamespace = "ankka-cloud-provider"
	// ProviderAccount and OperatorAccount are the ServiceAccounts of the provider and the operator.
	ProviderAccount = "ankka-cloud-provider"
	OperatorAccount = "ankka-operator"
	// SettingsConfigMap contains the installation's settings in PlatformNamespace. ProviderConfigMap contains
	// the six cloud settings in ProviderNamespace.
	SettingsConfigMap = "ankka-platform"
	ProviderConfigMap = "ankka-cloud"
	// FieldManagerOperator applies requests and workloads. FieldManagerControlPlane applies services and
	// projects.
	FieldManagerOperator     = "ankka-operator"
	FieldManagerControlPlane = "ankka-control-plane"
)

// These labels identify an object's owner.
const (
	LabelManagedBy = "app.kubernetes.io/managed-by"
	LabelName      = "app.kubernetes.io/name"
	// LabelProject names the project that owns an object.
	//
	//radial:label on the namespace and the objects of a project; by the server, the operator or a provider
	LabelProject = Group + "/project"
	// LabelService names the service that owns an object.
	//
	//radial:label on the objects of a service; by the server, the operator or a provider
	LabelService = Group + "/service"
	// ManagedBy is LabelManagedBy's value.
	ManagedBy = "ankka"
)

// AnnotationCredentialGeneration holds the current generation of the storage credential in a pod template, so that a
// rotation replaces the instances.
//
//radial:annotation on pod templates of services; by the operator
const AnnotationCredentialGeneration = Group + "/storage-credential-generation"

// AnnotationCredentialID holds the id of the credential in a Secret. A provider can test it with a conditional
// patch, without reading the Secret.
//
//radial:annotation on Secrets with a storage credential; by a provider
const AnnotationCredentialID = Group + "/credential-id"

// These are the storage environment variables of a service's instances. The first two are also the keys of the
// credential's Secret.
const (
	EntryAccessKey   = "ANKKA_S3_ACCESS_KEY"
	EntrySecretKey   = "ANKKA_S3_SECRET_KEY"
	VariableEndpoint = "ANKKA_S3_ENDPOINT"
	VariableRegion   = "ANKKA_S3_REGION"
	VariableBucket   = "ANKKA_S3_BUCKET"
)

// These are the suffixes of request names.
const (
	SuffixIdentity          = "identity"
	SuffixSecretAccess      = "secret-access"
	SuffixBucket            = "bucket"
	SuffixStorageCredential = "storage-credential"
	// SuffixSecretSync is followed by a dot and the secret's name.
	SuffixSecretSync       = "secret-sync"
	SuffixBackupBucket     = "backup-bucket"
	SuffixBackupCredential = "backup-credential"
	SuffixWrappingKey      = "wrapping-key"
)

// ServiceSuffixes returns the suffixes of a service's requests. No suffix ends in a hyphen followed by another
// suffix, so the request names of two services cannot collide.
func ServiceSuffixes() []string {
	return []string{SuffixIdentity, SuffixSecretAccess, SuffixBucket, SuffixStorageCredential}
}

// Namespace returns a project's namespace.
func Namespace(project string) string { return NamespacePrefix + project }

// ServiceRequestName returns <service>-<suffix>.
func ServiceRequestName(service, suffix string) string { return service + "-" + suffix }

// ProjectRequestName returns <project>.<suffix>. It cannot collide with a service's request, because service
// names have no dots.
func ProjectRequestName(project, suffix string) string { return project + "." + suffix }

// SecretSyncName returns the name of the request that syncs a project secret.
func SecretSyncName(project, secret string) string {
	return ProjectRequestName(project, SuffixSecretSync+"."+secret)
}

// RequestName returns the required name of a subject's request of the given kind. secret is the project
// secret's name and is used only for secret-sync. It returns an error if the kind is unknown or not available
// to the subject.
func RequestName(s Subject, kind, secret string) (string, error) {
	if err := s.Validate(); err != nil {
		return "", err
	}
	if s.Service != "" {
		suffix := map[string]string{
			KindIdentity: SuffixIdentity, KindSecretAccess: SuffixSecretAccess,
			KindBucket: SuffixBucket, KindBucketCredential: SuffixStorageCredential,
		}[kind]
		if suffix == "" {
			return "", fmt.Errorf("a service has no request of kind %s", printable(kind))
		}
		return ServiceRequestName(s.Service, suffix), nil
	}
	switch kind {
	case KindIdentity:
		return ProjectRequestName(s.Project, SuffixIdentity), nil
	case KindSecretSync:
		if err := ValidateName("secret", secret); err != nil {
			return "", err
		}
		return SecretSyncName(s.Project, secret), nil
	case KindBucket:
		return ProjectRequestName(s.Project, SuffixBackupBucket), nil
	case KindBucketCredential:
		return ProjectRequestName(s.Project, SuffixBackupCredential), nil
	case KindWrappingKey:
		return ProjectRequestName(s.Project, SuffixWrappingKey), nil
	}
	return "", fmt.Errorf("a project has no request of kind %s", printable(kind))
}

// SyncedSecret extracts the project secret's name from the name of a secret-sync request.
func SyncedSecret(project, requestName string) (secret string, ok bool) {
	secret, ok = strings.CutPrefix(requestName, SecretSyncName(project, ""))
	return secret, ok && ValidateName("secret", secret) == nil
}

// These are the name suffixes of Secrets that providers write. The admission policy in installation/ankka
// enforces them.
const (
	// StorageSecretEnding is the suffix of Secrets with a storage credential.
	StorageSecretEnding = "-cloud-storage"
	// SyncedSecretEnding is the suffix of Secrets that are synced from the cloud account.
	SyncedSecretEnding = "-cloud-secret"
	// ReservedSecretEnding, like SyncedSecretEnding, is a suffix of Secrets that descriptors must not refer to.
	ReservedSecretEnding = "-storage"
)

// StorageSecretName returns the name of the Secret with a subject's storage credential:
// <service>-cloud-storage, or <project>.backup-cloud-storage for a project's backups.
func StorageSecretName(s Subject) string {
	if s.Service == "" {
		return s.Project + ".backup" + StorageSecretEnding
	}
	return s.Service + StorageSecretEnding
}

// SyncedSecretName returns the name of the Secret that a project secret is synced into.
func SyncedSecretName(secret string) string { return secret + SyncedSecretEnding }

// ReservedSecret reports whether a Secret name is reserved for the platform. Descriptors and project secrets
// must not use such a name.
func ReservedSecret(name string) bool {
	return strings.HasSuffix(name, ReservedSecretEnding) || strings.HasSuffix(name, SyncedSecretEnding)
}

// ServiceAccountName returns the service's name, or <project>.database for a project. The dot prevents
// collisions with services.
func ServiceAccountName(s Subject) string {
	if s.Service == "" {
		return s.Project + ".database"
	}
	return s.Service
}

var (
	label     = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
	subdomain = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
)

const (
	maxName = 63
	// maxProject allows for NamespacePrefix in the namespace's name.
	maxProject = maxName - len(NamespacePrefix)
	// maxSecret keeps the derived Secret and request names within their limits.
	maxSecret = maxName
)

// ReservedProjects returns the project ids whose namespaces are reserved for the platform.
func ReservedProjects() []string { return []string{"platform", "local", "cloud-provider"} }

// ValidateProject checks that id is a DNS label of at most 57 characters and is not reserved.
func ValidateProject(id string) error {
	if len(id) > maxProject || !label.MatchString(id) {
		return fmt.Errorf("project %s: an id must be at most %d characters of a-z, 0-9 and hyphens, with no hyphen at either end",
			printable(id), maxProject)
	}
	for _, r := range ReservedProjects() {
		if id == r {
			return fmt.Errorf("project %s: the id is reserved for the platform; choose another", printable(id))
		}
	}
	return nil
}

// ValidateName checks the name of a service or project secret. The argument what is the noun to use in the
// error.
func ValidateName(what, name string) error {
	if len(name) > maxSecret || !label.MatchString(name) {
		return fmt.Errorf("%s %s: a name must be at most %d characters of a-z, 0-9 and hyphens, with no hyphen at either end",
			what, printable(name), maxName)
	}
	return nil
}

// Validate checks the subject's project id and service name.
func (s Subject) Validate() error {
	if err := ValidateProject(s.Project); err != nil {
		return err
	}
	if s.Service == "" {
		return nil
	}
	return ValidateName("service", s.Service)
}

// String returns project/service, or only the project if there is no service.
func (s Subject) String() string {
	if s.Service == "" {
		return s.Project
	}
	return s.Project + "/" + s.Service
}

// printable truncates and quotes untrusted input for use in a message.
func printable(s string) string {
	const limit = 80
	r := []rune(s)
	if len(r) > limit {
		r = append(r[:limit:limit], '…')
	}
	return fmt.Sprintf("%q", string(r))
}
