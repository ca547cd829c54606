package core

import (
	"encoding/json"
	"time"
)

// State is the provisioning state of a resource and the status of an operation.
type State string

// These are the provisioning states. Succeeded, Failed and Canceled are terminal.
const (
	StateAccepted  State = "Accepted"
	StateUpdating  State = "Updating"
	StateDeleting  State = "Deleting"
	StateSucceeded State = "Succeeded"
	StateFailed    State = "Failed"
	StateCanceled  State = "Canceled"
)

// Terminal reports whether s is a final state. The empty state counts as final.
func (s State) Terminal() bool {
	return s == StateSucceeded || s == StateFailed || s == StateCanceled || s == ""
}

// Owner is the Kubernetes object that a resource represents. The UID distinguishes objects that map to the same
// id.
type Owner struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	UID       string `json:"uid"`
}

// IsZero reports whether there is no owner, as for a resource created through the API.
func (o Owner) IsZero() bool { return o == Owner{} }

// SystemData records who created and last modified a resource and when, in ARM's format.
type SystemData struct {
	CreatedBy          string    `json:"createdBy,omitempty"`
	CreatedByType      string    `json:"createdByType,omitempty"`
	CreatedAt          time.Time `json:"createdAt,omitzero"`
	LastModifiedBy     string    `json:"lastModifiedBy,omitempty"`
	LastModifiedByType string    `json:"lastModifiedByType,omitempty"`
	LastModifiedAt     time.Time `json:"lastModifiedAt,omitzero"`
	// RequestID identifies the last write, if its client gave it a key. It is stored, but neither shown nor exported.
	RequestID string `json:"-"`
}

// Resource is a stored resource. Sensitive values in Properties and Secrets are already sealed.
type Resource struct {
	ID         ID
	APIVersion string
	Location   string
	Tags       map[string]string
	// Properties is the JSON object of the properties bag, without
	// provisioningState and status; sensitive values are sealed in place.
	Properties json.RawMessage
	// Status is the JSON object returned as properties.status (computedValues, recipe, …), or nil. It
	// excludes output resources, which are stored in the inventory.
	Status json.RawMessage
	// Secrets are the sealed secrets that a recipe returned, by name.
	Secrets map[string]json.RawMessage
	// Keyset is the oldest data keyset version that sealed a value in Properties or Secrets, or 0 if no value
	// is sealed.
	Keyset int64
	State  State
	// ETag changes with every change of the resource.
	ETag string
	// Application and Environment are the ids of the resource's application and environment, or zero. Both are
	// indexed.
	Application ID
	Environment ID
	Owner       Owner
	// Implicit marks a group or application that is created with its first resource and deleted with its last.
	Implicit   bool
	SystemData SystemData
	// Tenant is the tenant whose storage quota the resource counts against, if any. See package tenant.
	Tenant string `json:",omitempty"`
}

// OutputState is the creation state of an output resource.
type OutputState string

// All outputs are recorded as planned in one commit before the first is created.
const (
	OutputPlanned OutputState = "Planned"
	OutputCreated OutputState = "Made"
)

// Output is an inventory entry for a resource that a recipe has created or is about to create.
type Output struct {
	ID ID
	// LocalID is the symbolic name in the template, if any.
	LocalID string
	State   OutputState
	// Managed outputs are deleted with their resource. Other outputs are only listed.
	Managed bool
	// Claimed marks exclusive ownership. Among the resources that have an output with this id, at most one can
	// claim it.
	Claimed bool
	// DependsOn lists the outputs of the same resource that this one depends on. Dependents are deleted first.
	DependsOn []ID
	// Handle is the data that the Target needs to delete the output: a JSON object with the extension, scope,
	// identifiers and uid. It contains no credentials.
	Handle json.RawMessage
}

// EdgeKind is the relationship that a graph edge represents.
type EdgeKind string

// These are the edge kinds.
const (
	EdgeConnection EdgeKind = "Connection"
	EdgeDependency EdgeKind = "Dependency"
	EdgeReference  EdgeKind = "Reference"
)

// Edge links a resource to a resource that it uses.
type Edge struct {
	From ID
	To   ID
	Kind EdgeKind
	// Name is the connection's name.
	Name string
}
