package cloud

import "github.com/radial-project/radial/api/ankka/v1alpha1"

// Providers record the owner of a cloud resource in these labels or tags.
const (
	// LabelInstallation names the installation that owns the resource.
	//
	//radial:label on cloud resources; by a provider
	LabelInstallation = "radial-installation"
	// LabelProject names the project that owns the resource.
	//
	//radial:label on cloud resources; by a provider
	LabelProject = "radial-project"
	// LabelService names the service that owns the resource. It is empty for a resource of a project.
	//
	//radial:label on cloud resources; by a provider
	LabelService = "radial-service"
	// LabelPurpose says what the resource is for.
	//
	//radial:label on cloud resources; by a provider
	LabelPurpose = "radial-purpose"
)

// OwnerLabels returns the labels of a subject's resource. For a project, the service label is empty.
func OwnerLabels(installation string, s v1alpha1.Subject, purpose string) map[string]string {
	return map[string]string{LabelInstallation: installation, LabelProject: s.Project, LabelService: s.Service, LabelPurpose: purpose}
}

// BucketPurpose returns the purpose of a subject's bucket. A project's own bucket holds its backups.
func BucketPurpose(s v1alpha1.Subject) string {
	if s.Service == "" {
		return v1alpha1.PurposeBackup
	}
	return v1alpha1.PurposeService
}
