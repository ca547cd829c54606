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

// Verb is the HTTP method that started an operation.
type Verb string

// These are the operation verbs.
const (
	VerbPut    Verb = "PUT"
	VerbPatch  Verb = "PATCH"
	VerbDelete Verb = "DELETE"
)

// Operation is an asynchronous operation. The same record serves as the queue entry, the status that clients
// poll, and the history entry.
//
// An accepted operation waits for a worker. Worker then leases it under Fence until LeaseUntil, and the lease
// is renewed or taken over until the operation finishes. While it waits for its children, an operation is
// parked and has neither a worker slot nor a lease.
type Operation struct {
	// ID is a UUID, the last segment of the operation status's id.
	ID         string
	ResourceID ID
	Verb       Verb
	APIVersion string
	State      State
	// Error is the reason for a Failed or Canceled state. It never contains a secret.
	Error *Error
	// Owner is the namespace whose object owned the resource when the operation was accepted. The store sets it. It is zero
	// if the resource had no owner, or if a release that stored none accepted the operation.
	Owner Namespace `json:",omitzero"`
	// Tenant is the tenant whose share of the workers the operation uses. It is empty if a release without
	// tenants accepted the operation.
	Tenant string `json:",omitempty"`
	// Group is the resource group. The groups of one tenant are served in turn.
	Group string
	// Parent is the ID of the operation that waits for this one, if any.
	Parent string
	// Parked is true while the operation waits for its children. Children is their number.
	Parked   bool
	Children int
	// Worker, Fence and LeaseUntil describe the newest lease.
	Worker     string
	Fence      int64
	LeaseUntil time.Time
	// Attempts counts leases, except those that ended in parking.
	Attempts int
	// Crashes counts the workers that were lost while they held the operation. Blame is a score that rises with
	// each crash, most if the operation ran alone; at a limit, the worker pool fails the operation. Parking resets both.
	Crashes int `json:",omitempty"`
	Blame   int `json:",omitempty"`
	// CancelRequested is the time at which cancellation of the leased operation was requested, or zero. The
	// current or next worker finishes the operation as Canceled.
	CancelRequested time.Time
	// Trace is the W3C traceparent of the originating request, so that workers can continue the trace. It is
	// empty if tracing is off.
	Trace    string
	Created  time.Time
	Started  time.Time
	Ended    time.Time
	Deadline time.Time
}

// Precedes reports whether the operation had finished before a resource or a group was created. It then concerns an earlier one
// with the same id.
func (o Operation) Precedes(r Resource) bool {
	return !o.Ended.IsZero() && o.Ended.Before(r.SystemData.CreatedAt)
}

// Failure returns the error of a finished operation, or nil if it succeeded. If no error was recorded, the
// message refers to the operation by description, such as "the deletion".
func (o Operation) Failure(description string) error {
	switch {
	case o.State == StateSucceeded:
		return nil
	case o.Error != nil:
		return o.Error
	}
	return Errorf(CodeInternal, "%s finished with status %s", description, o.State)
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
