package arm

import "time"

// Organization is the response of /organizations/{organization}.
type Organization struct {
	ID          string `json:"id"`
	DisplayName string `json:"displayName,omitempty"`
	// Role is the caller's role. It is empty for an administrator who is not a member.
	Role    string   `json:"role,omitempty"`
	Members []Member `json:"members"`
}

// OrganizationRequest creates an organization. Owner is a principal and defaults to the caller.
type OrganizationRequest struct {
	DisplayName string `json:"displayName,omitempty"`
	Owner       string `json:"owner,omitempty"`
}

// Member is a member of an organization.
type Member struct {
	// Principal is user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME.
	Principal string `json:"principal"`
	Role      string `json:"role"`
}

// Project is the response of /projects/{project}.
type Project struct {
	ID           string          `json:"id"`
	Organization string          `json:"organization"`
	DisplayName  string          `json:"displayName,omitempty"`
	Namespace    string          `json:"namespace"`
	Backups      bool            `json:"backups"`
	Keyring      bool            `json:"keyring"`
	Secrets      []ProjectSecret `json:"secrets"`
	// State is the provisioning state of the latest write, and Error says why it failed.
	State string `json:"state"`
	Error string `json:"error,omitempty"`
	// Status is what the operator reports: the status of an AnkkaProject (package api/ankka/v1alpha1).
	Status any `json:"status,omitempty"`
	// Warnings is set only in the answer to a write.
	Warnings []string `json:"warnings,omitempty"`
}

// ProjectRequest creates a project.
type ProjectRequest struct {
	Organization string `json:"organization"`
	DisplayName  string `json:"displayName,omitempty"`
	Backups      bool   `json:"backups,omitempty"`
	Keyring      bool   `json:"keyring,omitempty"`
}

// ProjectSecret names a secret and its entries, without their values.
type ProjectSecret struct {
	Name    string   `json:"name"`
	Entries []string `json:"entries,omitempty"`
	// EntryGeneration increases whenever a value changes.
	EntryGeneration int64 `json:"entryGeneration,omitempty"`
}

// Service is the response of /services/{project}/{service}.
type Service struct {
	Name    string `json:"name"`
	Project string `json:"project"`
	// Generation increases whenever the operator is given a new specification.
	Generation int64       `json:"generation"`
	Spec       ServiceSpec `json:"service"`
	Paused     bool        `json:"paused"`
	Restarts   int64       `json:"restarts"`
	// State is the provisioning state of the latest write. It is Succeeded once the cluster has accepted the write.
	State string `json:"state"`
	Error string `json:"error,omitempty"`
	// Warnings names the fields of Spec that have no effect.
	Warnings []string `json:"warnings,omitempty"`
	// Status is what the operator reports: the status of an AnkkaService (package api/ankka/v1alpha1).
	Status any `json:"status,omitempty"`
}

// ServiceDescriptor is the document that creates or updates a service.
type ServiceDescriptor struct {
	Name    string      `json:"name"`
	Service ServiceSpec `json:"service"`
}

// ServiceSpec is the desired state of a service, as its developer writes it.
type ServiceSpec struct {
	Image                       string            `json:"image"`
	Env                         []EnvVar          `json:"env,omitempty"`
	Labels                      map[string]string `json:"labels,omitempty"`
	Annotations                 map[string]string `json:"annotations,omitempty"`
	HTTP                        bool              `json:"http,omitempty"`
	Port                        *int32            `json:"port,omitempty"`
	Database                    string            `json:"database,omitempty"`
	Runtime                     string            `json:"runtime,omitempty"`
	ProvisionObjectStorage      bool              `json:"provisionObjectStorage,omitempty"`
	ExposeObjectStorage         bool              `json:"exposeObjectStorage,omitempty"`
	ObjectStorageOrigins        []string          `json:"objectStorageOrigins,omitempty"`
	ObjectStorageVersioning     bool              `json:"objectStorageVersioning,omitempty"`
	ObjectStorageSoftDeleteDays int64             `json:"objectStorageSoftDeleteDays,omitempty"`
	ObjectStorageVersionAgeDays *int64            `json:"objectStorageVersionAgeDays,omitempty"`
	Resources                   *ServiceResources `json:"resources,omitempty"`
}

// EnvVar is an environment variable of a service. It has a value or refers to a project secret.
type EnvVar struct {
	Name         string        `json:"name"`
	Value        string        `json:"value,omitempty"`
	SecretKeyRef *SecretKeyRef `json:"secretKeyRef,omitempty"`
}

// SecretKeyRef names an entry of a project secret.
type SecretKeyRef struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// ServiceResources set the size and the number of a service's instances.
type ServiceResources struct {
	CPU         string       `json:"cpu,omitempty"`
	Memory      string       `json:"memory,omitempty"`
	Autoscaling *Autoscaling `json:"autoscaling,omitempty"`
}

// Autoscaling limits the number of instances. MinInstances defaults to 1, and MaxInstances to MinInstances.
type Autoscaling struct {
	MinInstances *int32 `json:"minInstances,omitempty"`
	MaxInstances *int32 `json:"maxInstances,omitempty"`
}

// ServiceOperation is one entry of /services/{project}/{service}/history.
type ServiceOperation struct {
	Operation string `json:"operation"`
	Verb      string `json:"verb"`
	// Action is apply, pause, resume, restart or delete.
	Action string     `json:"action,omitempty"`
	State  string     `json:"state"`
	Error  string     `json:"error,omitempty"`
	Began  time.Time  `json:"began"`
	Ended  *time.Time `json:"ended,omitempty"`
}

// PendingDeletion is the 202 response to a DELETE of an organization, a project or a service.
type PendingDeletion struct {
	Operation string `json:"operation"`
	State     string `json:"state"`
}

// Installation is the response of /installation. Cloud is nil if no cloud provider is configured.
type Installation struct {
	PlatformVersion string             `json:"platformVersion"`
	Cloud           *InstallationCloud `json:"cloud,omitempty"`
}

// InstallationCloud is the cloud account of an installation. Only owners of an organization see KMSKey.
type InstallationCloud struct {
	Provider string  `json:"provider"`
	Account  string  `json:"account"`
	Location string  `json:"location"`
	KMSKey   *string `json:"kmsKey,omitempty"`
}

// FlatError is the error response of the routes of organizations, projects and services. Other routes use [ErrorEnvelope].
type FlatError struct {
	Status   int       `json:"status"`
	Message  string    `json:"error"`
	Code     string    `json:"code"`
	Target   string    `json:"target,omitempty"`
	Problems []Problem `json:"problems,omitempty"`
}

// Problem is one detail of a [FlatError].
type Problem struct {
	Message string `json:"message"`
	Target  string `json:"target,omitempty"`
}
