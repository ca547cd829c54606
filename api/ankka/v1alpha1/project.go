package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AnkkaProject describes a project. It has the project's name and is in the project's namespace. The cloud
// account and location are set per installation, not here.
//
// +kubebuilder:object:root=true
type AnkkaProject struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   AnkkaProjectSpec   `json:"spec"`
	Status AnkkaProjectStatus `json:"status,omitempty"`
}

// AnkkaProjectSpec is the desired state of a project, written by the control plane.
type AnkkaProjectSpec struct {
	// ProjectID equals metadata.name. [Namespace] derives the namespace from it.
	ProjectID string `json:"projectId"`
	// Organization is the organization that the project belongs to.
	Organization string `json:"organization,omitempty"`
	// DisplayName is a human-readable name.
	DisplayName string `json:"displayName,omitempty"`
	// Secrets lists the project's secrets, without their values.
	Secrets []ProjectSecret `json:"secrets,omitempty"`
	// Backups is true if the project has a database to back up. The installation's settings determine the
	// destination.
	Backups bool `json:"backups,omitempty"`
	// BackupCredentialGeneration is raised to get a new credential for the
	// backup bucket. Absent means 1; the control plane never owns it.
	BackupCredentialGeneration *int64 `json:"backupCredentialGeneration,omitempty"`
	// Keyring is true if the project has a keyring. The installation's settings determine how its keys are
	// wrapped.
	Keyring bool `json:"keyring,omitempty"`
}

// CredentialGeneration returns the requested backup credential generation.
func (s *AnkkaProjectSpec) CredentialGeneration() int64 {
	if s.BackupCredentialGeneration == nil {
		return 1
	}
	return *s.BackupCredentialGeneration
}

// ProjectSecret is a secret whose entries the project's services can use.
type ProjectSecret struct {
	Name string `json:"name"`
	// Entries are the names of its entries.
	Entries []string `json:"entries,omitempty"`
	// EntryGeneration is raised whenever a value changes. The rollout of a service that uses an entry is held
	// until the synced Secret reaches this generation.
	EntryGeneration int64 `json:"entryGeneration,omitempty"`
}

// AnkkaProjectStatus is the observed state of a project, written by the operator.
type AnkkaProjectStatus struct {
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Lifecycle is UpdateInProgress, Ready or Failed.
	Lifecycle          Lifecycle    `json:"lifecycle,omitempty"`
	Detail             string       `json:"detail,omitempty"`
	LastTransitionTime *metav1.Time `json:"lastTransitionTime,omitempty"`

	// Identity is the cloud identity of the project's database.
	Identity *IdentityStatus       `json:"identity,omitempty"`
	Secrets  []ProjectSecretStatus `json:"secrets,omitempty"`
	Backups  *BackupStatus         `json:"backups,omitempty"`
	Keyring  *KeyringStatus        `json:"keyring,omitempty"`

	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// ProjectSecretStatus is the status of a synced secret.
type ProjectSecretStatus struct {
	Name   string `json:"name"`
	Phase  Phase  `json:"phase,omitempty"`
	Detail string `json:"detail,omitempty"`
	// SecretName is the Secret that it is synced into.
	SecretName string `json:"secretName,omitempty"`
	// EntryGeneration is the generation that is in the Secret.
	EntryGeneration int64 `json:"entryGeneration,omitempty"`
}

// BackupStatus describes the project's backup bucket.
type BackupStatus struct {
	// Phase is Waiting, Provisioned, Recovered or Failed.
	Phase      Phase  `json:"phase,omitempty"`
	Detail     string `json:"detail,omitempty"`
	Bucket     string `json:"bucket,omitempty"`
	Endpoint   string `json:"endpoint,omitempty"`
	Region     string `json:"region,omitempty"`
	SecretName string `json:"secretName,omitempty"`
	// CredentialGeneration is the generation of the credential in the Secret.
	CredentialGeneration int64 `json:"credentialGeneration,omitempty"`
	Recovered            bool  `json:"recovered,omitempty"`
}

// KeyringStatus is the key that the project's keyring is wrapped with.
type KeyringStatus struct {
	Phase  Phase  `json:"phase,omitempty"`
	Detail string `json:"detail,omitempty"`
	Key    string `json:"key,omitempty"`
}

// AnkkaProjectList is a list of projects.
//
// +kubebuilder:object:root=true
type AnkkaProjectList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []AnkkaProject `json:"items"`
}
