package recipe

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// reportDrift sets or removes the condition Drifted from the resource that the reconcile has read anyway.
func (p *pass) reportDrift(ctx context.Context, live *arm.Resource) {
	if live == nil {
		return
	}
	reason, message := radapp.ReasonDriftDetected, core.StringAt(live.Properties, "status", "drift", "summary")
	if stopped := core.StringAt(live.Properties, "status", "drift", "repairStopped"); stopped != "" && message != "" {
		reason, message = radapp.ReasonRepairStopped, stopped
	}
	p.setWarning(ctx, radapp.ConditionDrifted, reason, message)
}

// reportAbandonment does the same for the condition DataAbandoned, after it has passed on the Recipe's acknowledgements.
func (p *pass) reportAbandonment(ctx context.Context, live *arm.Resource) {
	if live == nil {
		return
	}
	messages, err := pairing.Abandoned(ctx, p.r.Server, live, p.recipe.Annotations)
	if err != nil {
		p.log.Warn("cannot acknowledge abandoned data; will retry", "error", err)
		p.requeueAfter = p.r.FirstRetry
	}
	p.setWarning(ctx, radapp.ConditionDataAbandoned, radapp.ConditionDataAbandoned, strings.Join(messages, "; "))
}

// reportNoVolume does the same for the condition NoVolume.
func (p *pass) reportNoVolume(ctx context.Context, live *arm.Resource) {
	if live != nil {
		p.setWarning(ctx, radapp.ConditionNoVolume, radapp.ConditionNoVolume, core.StringAt(live.Properties, "status", "noVolume"))
	}
}

// reportRefusal does the same for the condition ChangeRefused.
func (p *pass) reportRefusal(ctx context.Context, live *arm.Resource) {
	if live != nil {
		p.setWarning(ctx, radapp.ConditionChangeRefused, radapp.ReasonDataLossRefused, core.StringAt(live.Properties, "status", "refused"))
	}
}

// setWarning sets a condition that does not affect Ready, with an event for each new reason. Without a message, it removes it.
func (p *pass) setWarning(ctx context.Context, kind, reason, message string) {
	conditions := &p.recipe.Status.Conditions
	if message == "" {
		meta.RemoveStatusCondition(conditions, kind)
		return
	}

	// With prefetched responses the status cannot be written, and the reconcile that follows sends the event.
	if last := condition(p.recipe, kind); (last == nil || last.Reason != reason) && client.PrefetchedFrom(ctx) == nil {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, reason, "Provision", "%s", core.Truncate(message, maxNote))
	}
	meta.SetStatusCondition(conditions, metav1.Condition{
		Type: kind, Status: metav1.ConditionTrue, Reason: reason, Message: message,
		ObservedGeneration: p.recipe.Generation, LastTransitionTime: metav1.NewTime(p.r.Now()),
	})
}
