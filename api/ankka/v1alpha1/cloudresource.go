package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// CloudResource is a request to the installation's cloud provider. The requester writes only the spec, and the
// provider only the status. It is in the namespace of its subject's project, is owned by the subject and is
// deleted with it. Deleting it deletes nothing in the cloud.
//
// +kubebuilder:object:root=true
type CloudResource struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   CloudResourceSpec   `json:"spec"`
	Status CloudResourceStatus `json:"status,omitempty"`
}

// CloudResourceSpec describes the requested resource.
type CloudResourceSpec struct {
	// Provider is the installation's ANKKA_CLOUD_PROVIDER. A provider ignores requests for other providers.
	Provider string `json:"provider"`
	// Kind is one of [Kinds], or a kind from a later version. A provider reports Failed for kinds that it does
	// not implement. The field is immutable.
	Kind string `json:"kind"`
	// Subject is the service or project that the resource is for. The field is immutable.
	Subject Subject `json:"subject"`
	// CredentialGeneration applies only to bucket-credential and starts at 1. Raising it requests a new
	// credential. It cannot decrease.
	CredentialGeneration int64 `json:"credentialGeneration,omitempty"`
	// Parameters has a fixed set of keys for each kind; see [ParameterNames].
	Parameters map[string]string `json:"parameters,omitempty"`
}

// Subject is a service of a project, or a project itself when Service is empty.
type Subject struct {
	Project string `json:"project"`
	Service string `json:"service,omitempty"`
}

// Phase is the progress of a request, or of a cloud resource that a service or project uses.
type Phase string

// A request has one of these phases.
const (
	// PhaseWaiting means that the provider is working on the step named in the detail.
	PhaseWaiting Phase = "Waiting"
	// PhaseReady means that the request is fulfilled and its outputs are set.
	PhaseReady Phase = "Ready"
	// PhaseRecovered is like PhaseReady, but the subject's resource already existed. The status has Recovered
	// set.
	PhaseRecovered Phase = "Recovered"
	// PhaseFailed means that the request cannot be fulfilled. The detail explains why to project members and
	// contains no secrets.
	PhaseFailed Phase = "Failed"
)

// Done reports whether the request is fulfilled and its outputs are set.
func (p Phase) Done() bool { return p == PhaseReady || p == PhaseRecovered }

// CloudResourceStatus is the provider's response. It applies to the current spec only if ObservedGeneration
// equals metadata.generation.
type CloudResourceStatus struct {
	// ObservedGeneration is set no later than the phase. It is zero until a provider has read the request.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	Phase              Phase `json:"phase,omitempty"`
	// Detail is the provider's message for project members. It never contains a secret.
	Detail string `json:"detail,omitempty"`
	// Recovered is true, and stays true, if the resource existed before this request.
	Recovered bool `json:"recovered,omitempty"`
	// Account and Location are where the resource was created. It is never moved: if the settings change, the
	// request fails with [DetailMoved].
	Account  string `json:"account,omitempty"`
	Location string `json:"location,omitempty"`
	// ProviderVersion is the provider's name and version, such as "scripted 0.1.0".
	ProviderVersion string `json:"providerVersion,omitempty"`
	// CredentialGeneration is the generation of the credential in the Secret. CredentialReportedAt is when it
	// was reported, which starts the previous credential's grace period; see [ReportTime].
	CredentialGeneration int64        `json:"credentialGeneration,omitempty"`
	CredentialReportedAt *metav1.Time `json:"credentialReportedAt,omitempty"`
	// Outputs has a fixed set of keys for each kind; see [OutputNames].
	Outputs map[string]string `json:"outputs,omitempty"`

	// ReportedAt is when the phase or detail last changed. It is optional, and [SaidAt] provides a fallback.
	ReportedAt *metav1.Time `json:"reportedAt,omitempty"`
	// CheckedAt is when the provider last checked the resource. It is optional.
	CheckedAt *metav1.Time `json:"checkedAt,omitempty"`
	// Credentials is the provider's journal, used to recover from crashes. It contains credential ids, never
	// keys.
	Credentials []CredentialEntry `json:"credentials,omitempty"`
}

// CredentialEntry records a credential that has not been revoked.
type CredentialEntry struct {
	// ID identifies the credential in the cloud. It is not secret, because it grants no access without the key.
	ID string `json:"id"`
	// Generation is the credentialGeneration that the credential was issued for.
	Generation int64 `json:"generation,omitempty"`
	// State determines whether and when the credential may be revoked.
	State CredentialState `json:"state"`
	// Since is when the credential entered State. For Retiring, that is when its successor was reported and the
	// grace period began.
	Since metav1.Time `json:"since"`
}

// CredentialState is the state of a journalled credential.
type CredentialState string

const (
	// CredentialOffered means that the credential was issued and may be in the Secret. It is recorded before
	// the Secret is written. The credential must not be revoked until the result of that write is known.
	CredentialOffered CredentialState = "Offered"
	// CredentialInPlace means that the credential is in the Secret and must not be revoked.
	CredentialInPlace CredentialState = "InPlace"
	// CredentialRetiring means that the credential was replaced in the Secret. It is revoked after the rotation
	// grace period.
	CredentialRetiring CredentialState = "Retiring"
	// CredentialUnused means that the credential never reached a Secret. It is revoked immediately.
	CredentialUnused CredentialState = "Unused"
)

// CloudResourceList is a list of requests.
//
// +kubebuilder:object:root=true
type CloudResourceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []CloudResource `json:"items"`
}
