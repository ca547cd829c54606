// Package arm defines the wire types that clients and the server of Radial's ARM-style API exchange.
package arm

import (
	"encoding/json"
	"time"
)

// Resource is the JSON representation of a resource.
type Resource struct {
	ID         string            `json:"id,omitempty"`
	Name       string            `json:"name,omitempty"`
	Type       string            `json:"type,omitempty"`
	Location   string            `json:"location,omitempty"`
	Tags       map[string]string `json:"tags,omitzero"`
	SystemData json.RawMessage   `json:"systemData,omitempty"`
	// Properties contains the properties of the resource's type, plus provisioningState and status.
	Properties map[string]any `json:"properties"`
	// Owner is the cluster object that the resource represents. Controllers set it, and all clients can read
	// it.
	Owner *Owner `json:"owner,omitempty"`
}

// Put is the body of a controller's PUT request: a Resource plus options that are applied in the same
// transaction.
type Put struct {
	Resource
	// ImplicitParents creates the resource's group and application if they do not exist. Parents created this
	// way are deleted with their last resource.
	ImplicitParents bool `json:"implicitParents,omitempty"`
	// Replaces is the UID of the stored owner. A controller sets it when it knows that the owner no longer
	// exists. With [NoOwner], it asks for a resource that has none.
	Replaces string `json:"replaces,omitempty"`
	// Prune lists the ids in status.replacedOutputs that no workload uses anymore, so that they can be deleted.
	Prune []string `json:"prune,omitempty"`
	// SecretParameters lists paths in properties.recipe.parameters that are secrets, whatever the recipe declares.
	SecretParameters []string `json:"secretParameters,omitempty"`
	// Existing takes the place of a recipe's result. It requires manual provisioning.
	Existing *Existing `json:"existing,omitempty"`
	// Usage is sent for a Recipe. It is no input of the recipe.
	Usage *Usage `json:"usage,omitempty"`
}

// Usage is what the controller of a Recipe knows about the use of its data.
type Usage struct {
	// Release is the Helm release that declares the Recipe, if one does.
	Release string `json:"release,omitempty"`
	// GitOpsRelease identifies the Application of Argo CD or the Kustomization of Flux that declares a Recipe without a Helm release.
	GitOpsRelease string `json:"gitOpsRelease,omitempty"`
	// ThroughSecret means that workloads may read its values without a connection.
	ThroughSecret bool `json:"throughSecret,omitempty"`
	// Provisioned means that the Recipe has been ready with a resource that the server lacks, or has in another version.
	Provisioned bool `json:"provisioned,omitempty"`
	// Arrival is sent until the Recipe has its resource.
	Arrival *Arrival `json:"arrival,omitempty"`
}

// NoOwner is the value of [Put].Replaces with which an object takes over a detached resource.
const NoOwner = "none"

// ActionForget removes a resource from the control plane, and deletes nothing that it has created.
const ActionForget = "forget"

// Existing is the connection data of something that Radial did not provision. The schema of the resource's type need
// not declare the names.
type Existing struct {
	Values map[string]any `json:"values,omitempty"`
	// Secrets are sealed, and only listSecrets returns them.
	Secrets map[string]any `json:"secrets,omitempty"`
}

// Owner identifies the Kubernetes object that owns a resource.
type Owner struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	UID       string `json:"uid"`
}

// HeaderOwnerUID makes a DELETE conditional on the UID of the stored owner.
const HeaderOwnerUID = "Radial-Owner-Uid"

// HeaderOwnerManager names the field manager that last changed the owner of a written resource, for [Operation].Manager.
const HeaderOwnerManager = "Radial-Owner-Manager"

// HeaderOwnerNamespace names the namespace on whose behalf a controller sends a request, as
// "<cluster>/<namespace>". The server limits the request to the permissions of that namespace.
const HeaderOwnerNamespace = "Radial-Owner-Namespace"

// HeaderEnvironment has the id of the environment that the user has chosen. The server refuses to change anything in another one.
const HeaderEnvironment = "Radial-Environment"

// List is a page of resources.
type List struct {
	Value    []Resource `json:"value"`
	NextLink string     `json:"nextLink,omitempty"`
}

// Page is a page of any list. NextLink is the URL of the next page, and empty on the last.
type Page[T any] struct {
	Value    []T    `json:"value"`
	NextLink string `json:"nextLink,omitempty"`
}

// OperationStatus is the response of operationStatuses/{id}.
type OperationStatus struct {
	ID        string     `json:"id"`
	Name      string     `json:"name"`
	Status    string     `json:"status"`
	StartTime time.Time  `json:"startTime"`
	EndTime   *time.Time `json:"endTime,omitempty"`
	Error     *Error     `json:"error,omitempty"`
}

// Operation extends the status that pollers read with the other fields that operationStatuses returns. Lists of
// operations are ordered by the time they were accepted, newest first.
type Operation struct {
	OperationStatus
	ResourceID string `json:"resourceId"`
	// Verb is PUT, PATCH or DELETE.
	Verb       string `json:"verb"`
	APIVersion string `json:"apiVersion,omitempty"`
	// Parent is the operation that waits for this one.
	Parent string `json:"parent,omitempty"`
	// Parked reports that the operation is waiting for child operations without occupying a worker. Children is
	// their number.
	Parked   bool `json:"parked,omitempty"`
	Children int  `json:"children,omitempty"`
	// Attempts is the number of times a worker has claimed the operation.
	Attempts int `json:"attempts,omitempty"`
	// CancelRequested is the time of a cancellation request that arrived while a worker was running the
	// operation.
	CancelRequested *time.Time `json:"cancelRequested,omitempty"`
	Deadline        *time.Time `json:"deadline,omitempty"`

	// The remaining fields say who changed what. An operation that an earlier release accepted lacks them. The lists are
	// pointers, nil if empty, because programs may compare operations with ==.

	// Kind is Write, Delete or Undelete for a client's request. The server starts the kinds Refresh, Retry, Repair, Revoke and RevokeOnly.
	Kind string `json:"kind,omitempty"`
	// Author is the name of the sender, as in the systemData of a resource. For a refresh, it names who wrote its cause. It is empty
	// without authentication, except that a requested repair then has "anonymous".
	Author string `json:"author,omitempty"`
	// Owner is the Kubernetes object that the resource represents, as in "Deployment shop/web". Manager is the field manager that
	// last changed that object, such as helm. Kubernetes does not record the user.
	Owner   string `json:"owner,omitempty"`
	Manager string `json:"manager,omitempty"`
	// Adopted is true if Owner is a workload. The status Succeeded then means that Radial has recorded the change, and says nothing about
	// the workload's rollout.
	Adopted bool `json:"adopted,omitempty"`
	// Plan is the name of the [Plan] that the operation carries out.
	Plan string `json:"plan,omitempty"`
	// Causes are the ids of the resources whose changes a refresh follows, as far as the caller may read them.
	Causes *[]string `json:"causes,omitempty"`
	// ChangeType is set for the write of a resource. It is Create, Modify, NoChange, or Deploy for an unchanged resource that is
	// provisioned again. For a refresh that is part of a rotation, it is the step, such as [RotationApply].
	ChangeType string `json:"changeType,omitempty"`
	// Changes are the first fields that a write modifies, and Omitted is the number of further ones.
	Changes *[]FieldChange `json:"changes,omitempty"`
	Omitted int            `json:"omitted,omitempty"`
}

// FieldChange is a field of a resource that an [Operation] modifies. It never contains a secret.
type FieldChange struct {
	// Path joins the names of the field and of its parents with dots, as in "properties.container.image".
	Path string `json:"path"`
	// Before and After are JSON texts. Each is empty if the field is absent, and both are if Hidden is set.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Hidden means that a value may be a secret, or is too long to record.
	Hidden bool `json:"hidden,omitempty"`
}

// OperationMessage is one line of an operation's log, at
// operationStatuses/{id}/messages.
type OperationMessage struct {
	// Seq starts at 1. The query parameter "after" selects the messages with a higher Seq.
	Seq  int64     `json:"seq"`
	Time time.Time `json:"time"`
	Text string    `json:"text"`
	// Reason is the kind of a line that is more than a record of a step, such as NotReady or Warning. Summary says in a few words what
	// the operation is waiting for or doing.
	Reason  string `json:"reason,omitempty"`
	Summary string `json:"summary,omitempty"`
	// Event is a deployment's machine-readable progress report for one of its resources.
	Event json.RawMessage `json:"event,omitempty"`
}

// ErrorEnvelope is the body of an ARM response with a status of 400 or above.
type ErrorEnvelope struct {
	Error Error `json:"error"`
}

// Error is an error in the ARM format.
type Error struct {
	Code           string      `json:"code"`
	Message        string      `json:"message"`
	Target         string      `json:"target,omitempty"`
	Details        []Error     `json:"details,omitempty"`
	AdditionalInfo []ErrorInfo `json:"additionalInfo,omitempty"`
}

// ErrorInfo is additional information of a named type, such as "owner".
type ErrorInfo struct {
	Type string          `json:"type"`
	Info json.RawMessage `json:"info"`
}

// Graph is the response of the getGraph action.
type Graph struct {
	Resources []GraphResource `json:"resources"`
}

// GraphResource is a node of a [Graph].
type GraphResource struct {
	ID                string            `json:"id"`
	Name              string            `json:"name"`
	Type              string            `json:"type"`
	ProvisioningState string            `json:"provisioningState"`
	Connections       []GraphConnection `json:"connections"`
	OutputResources   []GraphOutput     `json:"outputResources"`
	// Health is set in the graph of the installation, and in other graphs if the request has format=json.
	Health string `json:"health,omitempty"`
	// HealthReason explains any health other than HealthProvisioned.
	HealthReason string `json:"healthReason,omitempty"`
	// Incomplete says why the resource may lack connections of the kind [EdgeFound]. It is set only with [FoundParameter].
	Incomplete string `json:"incomplete,omitempty"`
	// Team and Outline are as in a [TopologyNode], and are set only with [FoundParameter]. An outline has no provisioning state.
	Team    string `json:"team,omitempty"`
	Outline bool   `json:"outline,omitempty"`
	// Stopped is as in a [TopologyNode], and is set only with [FoundParameter].
	Stopped bool `json:"stopped,omitempty"`
	// Technology is as in a [TopologyNode], and is set only with [FoundParameter].
	Technology string `json:"technology,omitempty"`
	// Application, Namespace and Owner are as in a [TopologyNode] too, and are set only with [FoundParameter].
	Application string `json:"application,omitempty"`
	Namespace   string `json:"namespace,omitempty"`
	Owner       string `json:"owner,omitempty"`
}

// These are the values of [GraphResource.Health]. It equals [TopologyNode.OverallHealth], except that a graph writes
// HealthProvisioned for HealthReady. An application or an environment has the worst health of its members.
const (
	HealthFailed      = "Failed"      // Provisioning failed or was canceled, or the resource's workload does not run.
	HealthProgressing = "Progressing" // The resource is being created, updated or deleted, or its workload is not ready yet.
	HealthDegraded    = "Degraded"    // The resource uses a resource or an object that is failed or degraded.
	HealthUnknown     = "Unknown"     // Its state cannot be read, or it uses a resource that is missing or hidden from the caller.
	HealthProvisioned = "Provisioned" // Provisioning succeeded, and no other value applies.
)

// GraphConnection is one end of an edge. Direction is Outbound on the consumer and Inbound on the resource that
// it uses.
type GraphConnection struct {
	ID        string `json:"id"`
	Direction string `json:"direction"`
	Kind      string `json:"kind,omitempty"`
	Name      string `json:"name,omitempty"`
	// FoundIn says where the address of a connection of the kind [EdgeFound] is, as in "variable DB_HOST".
	FoundIn string `json:"foundIn,omitempty"`
	// Shared is set at both ends of a connection of the kind [EdgeFound] that is not the workload's own.
	Shared SharedSettings `json:"shared,omitzero"`
}

// GraphOutput is an output resource.
type GraphOutput struct {
	ID   string `json:"id"`
	Type string `json:"type"`
	Name string `json:"name"`
	// Role is the role that the output grants to the identity of a workload. Only graphs with health have it.
	Role string `json:"role,omitempty"`
}

// Change is one event of the newline-delimited JSON stream at /watch/changes. Reset is set on the first event
// and after any gap. Earlier state may then be stale, so clients must poll their pending operations again.
type Change struct {
	Seq       int64  `json:"seq"`
	ID        string `json:"id,omitempty"`
	Operation string `json:"operation,omitempty"`
	State     string `json:"state,omitempty"`
	Deleted   bool   `json:"deleted,omitempty"`
	Reset     bool   `json:"reset,omitempty"`
	// Source comes with Reset, and identifies the server process whose stream this is.
	Source string `json:"source,omitempty"`
}
