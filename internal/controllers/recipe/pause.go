package recipe

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// reportPause sets or removes the condition Paused from the result of a reconcile. A server that is down says nothing about it.
func (p *pass) reportPause(err error) {
	conditions := &p.recipe.Status.Conditions
	if paused := core.PauseOf(err); paused != nil {
		meta.SetStatusCondition(conditions, metav1.Condition{
			Type: radapp.ConditionPaused, Status: metav1.ConditionTrue, Reason: radapp.ReasonStoreMismatch, Message: paused.Message,
			ObservedGeneration: p.recipe.Generation, LastTransitionTime: metav1.NewTime(p.r.Now()),
		})
	} else if !core.IsCode(err, core.CodeUnavailable) {
		meta.RemoveStatusCondition(conditions, radapp.ConditionPaused)
	}
}
