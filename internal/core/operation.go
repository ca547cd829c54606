package core

import (
	"encoding/json"
	"time"
)

// Verb is the HTTP method that started an operation.
type Verb string

// These are the operation verbs.
const (
	VerbPut    Verb = "PUT"
	VerbPatch  Verb = "PATCH"
	VerbDelete Verb = "DELETE"
)

// OperationKind says why an operation was started. It is stored, and selects the controller that runs the operation.
type OperationKind string

// These are the kinds of operations. Clients request writes, deletions, undeletions and purges, and the server starts the others.
const (
	// KindWrite carries out a PUT or a PATCH, and KindDelete a DELETE.
	KindWrite  OperationKind = "Write"
	KindDelete OperationKind = "Delete"
	// KindRefresh runs a recipe again because its inputs have changed, also as a step of a rollout.
	KindRefresh OperationKind = "Refresh"
	// KindRetry runs a recipe again because its last run has failed.
	KindRetry OperationKind = "Retry"
	// KindRevoke deletes the cloud roles that an environment no longer allows, and then provisions the resource without them.
	KindRevoke OperationKind = "Revoke"
	// KindRevokeOnly deletes such roles and then fails, because the last request for the resource had failed.
	KindRevokeOnly OperationKind = "RevokeOnly"
	// KindRepair restores the objects that the last run has applied.
	KindRepair OperationKind = "Repair"
	// KindUndelete brings back the volumes of a stack on request, without deploying it.
	KindUndelete OperationKind = "Undelete"
	// KindPurge destroys kept data outside the cluster on request, and KindExpire at the end of its recovery window.
	KindPurge  OperationKind = "Purge"
	KindExpire OperationKind = "Expire"
)

// Recovery says what is done for the data of a resource before and after an operation.
type Recovery int

const (
	// RecoveryRenew gives the run the passwords of the data that it takes over, and records the new state if it succeeds.
	RecoveryRenew Recovery = iota
	// RecoveryProtectFirst protects every volume beforehand, because the operation deletes the claims.
	RecoveryProtectFirst
	// RecoveryProtectOnly protects new volumes, and leaves the recorded passwords as they are.
	RecoveryProtectOnly
	// RecoveryNone is for an operation that is itself a recovery.
	RecoveryNone
)

// kinds says how the operations of each kind are treated. A kind that is not listed is treated like a client's write.
var kinds = map[OperationKind]struct {
	exempt, noPlanCheck, yields, hidden bool
	recovery                            Recovery
	grace                               time.Duration
}{
	KindWrite:      {},
	KindDelete:     {recovery: RecoveryProtectFirst},
	KindUndelete:   {noPlanCheck: true, recovery: RecoveryNone},
	KindPurge:      {exempt: true, noPlanCheck: true, recovery: RecoveryNone},
	KindExpire:     {exempt: true, noPlanCheck: true, recovery: RecoveryNone},
	KindRefresh:    {yields: true},
	KindRetry:      {yields: true},
	KindRevoke:     {exempt: true, yields: true},
	KindRevokeOnly: {exempt: true, yields: true},
	KindRepair:     {exempt: true, noPlanCheck: true, recovery: RecoveryProtectOnly, yields: true, hidden: true, grace: 10 * time.Second},
}

// NeedsApproval reports whether an operation is subject to plans and approval. A revocation must not wait, and a repair restores
// only what has been admitted before.
func (k OperationKind) NeedsApproval() bool { return !kinds[k].exempt }

// GetsPlanCheck reports whether a worker gives the operation a plan check, which allows everything if the kind needs no approval.
// No engine runs without one, so the controller of any other kind must say itself what it may change.
func (k OperationKind) GetsPlanCheck() bool { return !kinds[k].noPlanCheck }

// Recovery returns what a worker does for the data of the operation's resource.
func (k OperationKind) Recovery() Recovery { return kinds[k].recovery }

// Yields reports whether a client's write or deletion cancels the operation instead of conflicting with it. That holds for the
// operations that the server starts by itself, because clients cannot foresee them.
func (k OperationKind) Yields() bool { return kinds[k].yields }

// Grace returns how long a client's request waits for an operation that yields before it cancels it. A canceled repair would make
// the next write run the recipe.
func (k OperationKind) Grace() time.Duration { return kinds[k].grace }

// ShowsAsState reports whether the progress of the operation counts as the provisioning state of its resource. Otherwise that is
// still the result of the last request, which has succeeded.
func (k OperationKind) ShowsAsState() bool { return !kinds[k].hidden }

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
	// Kind is always set in the live operation of a resource and in a leased one. Elsewhere it is empty if a release without
	// kinds accepted the operation.
	Kind OperationKind `json:",omitempty"`
	// Plan is the name of the plan that binds the operation, if one does.
	Plan string `json:",omitempty"`
	// Causes lists the resources whose changes a refresh follows. The environment stands for the settings of the recipe.
	// In an undeletion, it has the recovery record.
	Causes []ID `json:",omitempty"`
	// Request is zero if a release that stored none accepted the operation.
	Request Request `json:",omitzero"`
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

// Request records who asked for an operation and what that changed, for the history. It never contains a secret. The only
// decision that reads it is about a retry that an upgrade has interrupted.
type Request struct {
	// Author is a name as in [SystemData]. Source is the resource that the author wrote, if the operation only follows from that.
	Author string `json:"author,omitempty"`
	Source ID     `json:"source,omitzero"`
	// Owner is the Kubernetes object of the resource, as in "Deployment shop/web", and Manager the field manager that last changed it.
	Owner   string `json:"owner,omitempty"`
	Manager string `json:"manager,omitempty"`
	// Application is that of the resource, which the operation may outlive.
	Application ID `json:"application,omitzero"`
	// ChangeType is set for the write of a resource. Changes are the first fields that it modifies, and Omitted counts the others.
	ChangeType ChangeType    `json:"changeType,omitempty"`
	Changes    []FieldChange `json:"changes,omitempty"`
	Omitted    int           `json:"omitted,omitempty"`
}

// ChangeType says what a write does to its resource, in the terms of a what-if.
type ChangeType string

// These are the types of changes. ChangeDeploy provisions an unchanged resource again.
const (
	ChangeCreate ChangeType = "Create"
	ChangeModify ChangeType = "Modify"
	ChangeDeploy ChangeType = "Deploy"
	ChangeNone   ChangeType = "NoChange"
)

// FieldChange is a field that a write modifies. Before or After is nil if the field is absent, and both are if the values are hidden.
type FieldChange struct {
	Path   []string        `json:"path"`
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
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
