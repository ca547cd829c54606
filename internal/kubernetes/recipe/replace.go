package recipe

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

// removePrevious reports the new resource as Ready, which gives connected workloads its data. Once they have rolled
// out, it deletes the Recipe's previous resources, and then the objects that the recipe no longer creates.
func (p *pass) removePrevious(ctx context.Context) error {
	status, _ := p.outcome.Resource.Properties["status"].(map[string]any)
	listed, _ := status["replacedOutputs"].([]any)
	var replaced []string
	for _, v := range listed {
		if id, ok := v.(string); ok {
			replaced = append(replaced, id)
		}
	}
	if !p.outcome.NeedsCleanup && len(replaced) == 0 {
		meta.RemoveStatusCondition(&p.recipe.Status.Conditions, radapp.ConditionReplacing)
		return nil
	}
	p.copyRecordToStatus()
	p.setConditions(nil)
	if err := p.writeStatus(ctx); err != nil {
		return err
	}
	if pending, err := p.checkRollouts(ctx); pending || err != nil {
		return err
	}
	out, err := p.remover().Clean(ctx, string(p.recipe.UID), &p.record)
	if err == nil && out.State == pairing.Done && len(replaced) > 0 {
		out, err = p.r.runner.Prune(ctx, p.desired, replaced, &p.record)
	}
	if out.State == pairing.Failed {
		p.setReplacing(radapp.ReasonDeletionFailed, "cannot delete the replaced resource: "+out.Err.Message)
	} else if err == nil {
		meta.RemoveStatusCondition(&p.recipe.Status.Conditions, radapp.ConditionReplacing)
	}
	p.requeueAfter = out.RetryAfter
	return err
}

// checkRollouts reports whether a workload may still use the Recipe's earlier data, and schedules another check if so.
func (p *pass) checkRollouts(ctx context.Context) (pending bool, err error) {
	if p.r.OutdatedWorkload == nil {
		return false, nil
	}
	workload, err := p.r.OutdatedWorkload(ctx, p.recipe)
	if err != nil || workload == "" {
		return false, err
	}
	p.setReplacing(radapp.ReasonWaitingForRollout, "the replaced resource remains because "+workload+
		" may still use it; let it finish rolling out or running, or remove its connection")
	p.requeueAfter = p.r.MaxRetry // The timer covers a check that could not read the connection data.
	return true, nil
}

func (p *pass) setReplacing(reason, message string) {
	meta.SetStatusCondition(&p.recipe.Status.Conditions, metav1.Condition{
		Type: radapp.ConditionReplacing, Status: metav1.ConditionTrue, Reason: reason, Message: message,
		ObservedGeneration: p.recipe.Generation, LastTransitionTime: metav1.NewTime(p.r.Now()),
	})
}
