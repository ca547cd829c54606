package arm

import "time"

// PlansPath is the path of the saved plans. Its routes take api-version=2023-10-01-preview.
//
//	GET    PlansPath                 a [PlanList]; the query parameters state and target filter it
//	GET    PlansPath/{name}          a [Plan] with its changes
//	DELETE PlansPath/{name}
//	POST   PlansPath/{name}/approve  takes a [PlanComment], and returns the Plan
//	POST   PlansPath/{name}/reject   the same
//	POST   PlansPath/{name}/apply    sends the plan's request for its author, and returns the Plan
//
// With "Prefer: wait=<seconds>", the list first waits for a revision other than that of the query parameter revision, and a
// plan for a state other than that of the query parameter state.
//
// The action whatIf of a deployment or a stack saves a plan if it has the query parameter savePlan=true. The action
// planRollout of an environment or a recipe pack takes a [RolloutStart] and returns a Plan. A request with the query parameter
// plan=<name> is carried out only as that plan.
const PlansPath = "/planes/radius/local/providers/System.Resources/plans"

// Plan is the saved preview of one request. Applying it makes exactly its changes, or fails.
type Plan struct {
	ID string `json:"id"`
	// Name is a keyed hash of the request, of what its preview has read, and of its changes.
	Name string `json:"name"`
	Kind string `json:"kind"`
	// Target is the id of what the request writes or deletes. For a rollout, it is the environment or the recipe pack.
	Target string `json:"target"`
	State  string `json:"state"`
	// Reason says why the plan needs approval, beginning with its worst effect, or why it is stale or superseded.
	Reason string `json:"reason,omitempty"`
	// Author is the principal that sent the request, such as user:ann. It is "anonymous" on a server without authentication,
	// and "radial" for a refresh.
	Author string `json:"author"`
	// Owner is the Kubernetes object for which a controller sent the request.
	Owner     *Owner    `json:"owner,omitempty"`
	CreatedAt time.Time `json:"createdAt"`
	ExpiresAt time.Time `json:"expiresAt"`
	// Environments lists the ids of the environments that demand approval of this plan.
	Environments []string `json:"environments,omitempty"`
	// Destructive reports that the plan deletes or replaces something or may do so, moves a resource out of its environment,
	// or weakens an environment's approval.
	Destructive bool `json:"destructive,omitempty"`
	// Summary counts the changes, such as "1 to create, 2 to delete".
	Summary string `json:"summary"`
	// Decision is the approval or the rejection.
	Decision *PlanDecision `json:"decision,omitempty"`
	// AppliedAt is when the request was accepted. Operation is the name of the [Operation] that it started, if any.
	AppliedAt *time.Time `json:"appliedAt,omitempty"`
	Operation string     `json:"operation,omitempty"`
	// Affected is set in a list with the query parameter affected=true, for a plan that waits for approval. It has the ids of the
	// applications and the resources that the plan changes, as far as the caller may read them.
	Affected []string `json:"affected,omitempty"`

	// The remaining fields are not set in lists.

	// Effects says what the plan puts at stake: data that is lost or left behind, then restarts, then the rest. Each text continues
	// a sentence that begins with "it".
	Effects []string `json:"effects,omitempty"`
	// Changes contain no secrets. A stack's plan also has the change type Detach. Of a resource that the caller may not
	// read, there is only the change type.
	Changes []WhatIfChange `json:"changes,omitempty"`
	// Unknown describes the values that are known only during the run, and that the plan therefore does not bind.
	Unknown []string `json:"unknown,omitempty"`
	// CannotApprove says why the caller may not approve a plan that waits for approval. It is empty if the caller may.
	CannotApprove string `json:"cannotApprove,omitempty"`
	// CannotApply says who applies a plan that is ready or approved, if the caller cannot do that with the action apply.
	CannotApply string `json:"cannotApply,omitempty"`
}

// The values of [Plan].Kind.
const (
	PlanOfDeployment = "Deployment"
	PlanOfStack      = "Stack"
	PlanOfRollout    = "Rollout"
	// PlanOfWrite is for the PUT or PATCH of one resource.
	PlanOfWrite = "Write"
	// PlanOfDeletion is for the deletion of a resource, of a stack, or of something with its dependents.
	PlanOfDeletion = "Deletion"
	// PlanOfRefresh is for a run of a recipe that the server starts by itself.
	PlanOfRefresh = "Refresh"
	// PlanOfRotation is for a new password. The refreshes that deliver it inherit its approval.
	PlanOfRotation = "Rotation"
)

// The values of [Plan].State. Only a plan that is Ready or Approved can be applied.
const (
	// PlanReady means that the plan needs no approval.
	PlanReady    = "Ready"
	PlanWaiting  = "WaitingForApproval"
	PlanApproved = "Approved"
	PlanRejected = "Rejected"
	PlanApplied  = "Applied"
	// PlanSuperseded means that its author has sent another request for the same target.
	PlanSuperseded = "Superseded"
	// PlanStale means that its request would now make other changes.
	PlanStale   = "Stale"
	PlanExpired = "Expired"
)

// PlanDecision is the approval or the rejection of a plan.
type PlanDecision struct {
	Approved bool      `json:"approved"`
	By       string    `json:"by"`
	At       time.Time `json:"at"`
	Comment  string    `json:"comment,omitempty"`
}

// PlanComment is the body of the actions approve and reject.
type PlanComment struct {
	Comment string `json:"comment,omitempty"`
}

// PlanList is a page of the plans that the caller may read.
type PlanList struct {
	Value    []Plan `json:"value"`
	NextLink string `json:"nextLink,omitempty"`
	// Revision differs whenever the page does.
	Revision string `json:"revision"`
}

// InfoPlan is the type of the [ErrorInfo] whose value is a [Plan] without its changes. A request that waits for approval is not
// accepted: it fails with the code ApprovalRequired, or PlanRejected, and this information. When the plan's state changes,
// the change stream reports a change of its target. The same request succeeds once the plan is approved.
const InfoPlan = "plan"

// The values of an environment's property approval.
const (
	ApprovalNone = "None"
	// ApprovalDestructive demands approval of the plans that are [Plan].Destructive.
	ApprovalDestructive = "Destructive"
	ApprovalAll         = "All"
)

// PlanAuthorServer is the author of the plans that the server makes and applies by itself.
const PlanAuthorServer = "radial"
