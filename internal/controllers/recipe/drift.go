package recipe

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// reportDrift sets or removes the condition Drifted from the resource that the reconcile has read anyway.
func (p *pass) reportDrift(ctx context.Context, live *arm.Resource) {
	if live == nil {
		return
	}
	conditions := &p.recipe.Status.Conditions
	reason, message := radapp.ReasonDriftDetected, core.StringAt(live.Properties, "status", "drift", "summary")
	if message == "" {
		meta.RemoveStatusCondition(conditions, radapp.ConditionDrifted)
		return
	}
	if stopped := core.StringAt(live.Properties, "status", "drift", "repairStopped"); stopped != "" {
		reason, message = radapp.ReasonRepairStopped, stopped
	}
	// With prefetched responses the status cannot be written, and the reconcile that follows sends the event.
	if last := condition(p.recipe, radapp.ConditionDrifted); (last == nil || last.Reason != reason) && client.PrefetchedFrom(ctx) == nil {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, reason, "Provision", "%s", core.Truncate(message, maxNote))
	}
	meta.SetStatusCondition(conditions, metav1.Condition{
		Type: radapp.ConditionDrifted, Status: metav1.ConditionTrue, Reason: reason, Message: message,
		ObservedGeneration: p.recipe.Generation, LastTransitionTime: metav1.NewTime(p.r.Now()),
	})
}
