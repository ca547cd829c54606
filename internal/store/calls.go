package store

import (
	"context"
	"time"
)

// These kinds of changes concern [Calls]. [Change.Operation] is the name of the cluster or the id of the call.
const (
	// ChangeCalls means that a cluster may have calls to lease.
	ChangeCalls ChangeKind = "calls"
	// ChangeAnswer means that a call was answered.
	ChangeAnswer ChangeKind = "answer"
)

// Call is a request that waits for the controller of a registered cluster.
type Call struct {
	ID, Cluster string
	// Object identifies what the call uses, and Writes is true if the call changes it.
	Object string
	Writes bool
	// Expires is the time after which the call must no longer run. It never changes.
	Expires time.Time
	// Lease is empty until the call is leased.
	Lease string
	// Request and Answer are sealed. Answer is empty until the call is answered.
	Request, Answer string
	// Size is the length of Request. The store sets it.
	Size int
}

// Calls holds requests to registered clusters for the seconds that they take. Calls are not resources and are not exported.
type Calls interface {
	// PostCall adds a call that is neither leased nor answered.
	PostCall(ctx context.Context, c Call) error
	// OpenCalls returns a cluster's calls that are neither answered nor expired, oldest first and without their requests.
	OpenCalls(ctx context.Context, cluster string, now time.Time) ([]Call, error)
	// LeaseCalls leases and returns those of the calls that have no lease or this one. A call never gets a second lease.
	LeaseCalls(ctx context.Context, ids []string, lease string) ([]Call, error)
	// AnswerCall stores the first answer to a leased call of the cluster. It ignores any other answer.
	AnswerCall(ctx context.Context, cluster, id, answer string) error
	// Call returns a call without its request, or the zero Call if there is none.
	Call(ctx context.Context, id string) (Call, error)
	// WithdrawCall deletes a call, unless it is a write that may be running because it is leased and not answered.
	WithdrawCall(ctx context.Context, id string) error
	// SweepCalls deletes the calls that have expired.
	SweepCalls(ctx context.Context, now time.Time) error
}
