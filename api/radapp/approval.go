package radapp

import "k8s.io/apimachinery/pkg/api/meta"

// ConditionWaitingForApproval is present while a change of an object waits for the approval of its plan. Its message names
// the plan. Ready is then false with the reason ReasonWaitingForApproval, and with ReasonPlanRejected after a rejection.
// A Recipe whose change would put an empty database in the place of used data is also Stalled.
const (
	ConditionWaitingForApproval = "WaitingForApproval"
	ReasonWaitingForApproval    = "WaitingForApproval"
	ReasonPlanRejected          = "PlanRejected"
)

// AnnotationRestoredFrom names the Recipe whose backup this one receives. While that Recipe exists, this one takes nobody's place.
//
//radial:annotation on Recipes; by `radial backup restore`
const AnnotationRestoredFrom = "radapp.io/restored-from"

// WaitsToStartEmpty reports whether the change that waits for approval would put an empty database in the place of used data.
func (r *Recipe) WaitsToStartEmpty() bool {
	stalled := meta.FindStatusCondition(r.Status.Conditions, ConditionStalled)
	return stalled != nil && stalled.Reason == ReasonWaitingForApproval
}
