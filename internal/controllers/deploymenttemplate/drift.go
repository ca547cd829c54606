package deploymenttemplate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// reportDrift sets or removes the condition Drifted, from the reports of the stack and of its resources in the same group. It
// leaves the condition as it is while they cannot be read.
func (p *pass) reportDrift(ctx context.Context) {
	status := &p.template.Status
	stack, err := core.ParseID(status.Stack)
	if err != nil || status.Operation != nil || !p.template.DeletionTimestamp.IsZero() {
		p.setCondition(radapp.ConditionDrifted, false, "", "")
		return
	}
	owners := []core.ID{stack}
	for _, text := range status.OutputResources {
		if id, err := core.ParseID(text); err == nil && id.Scope().Equal(stack.Scope()) {
			owners = append(owners, id)
		}
	}
	p.track(owners...)
	list, err := p.r.Server.Drift(ctx, stack.Scope())
	if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
		return
	}
	reason, message := describeDrift(list.Value, owners)
	message = p.clean(message)
	if last := meta.FindStatusCondition(status.Conditions, radapp.ConditionDrifted); reason != "" && (last == nil || last.Reason != reason) {
		p.r.events.Eventf(p.template, nil, corev1.EventTypeWarning, reason, "Deploy", "%s", core.Truncate(message, maxNote))
	}
	p.setCondition(radapp.ConditionDrifted, reason != "", reason, message)
}

// describeDrift summarizes the reports of some owners. The reason is empty if none of them has drifted.
func describeDrift(reports []arm.DriftReport, owners []core.ID) (reason, message string) {
	var lines []string
	for _, r := range reports {
		id, err := core.ParseID(r.ID)
		if err != nil || r.Summary == "" || !slices.ContainsFunc(owners, id.Equal) {
			continue
		}
		text := r.Summary
		if reason = cmp.Or(reason, radapp.ReasonDriftDetected); r.Repair != nil && r.Repair.State == arm.RepairStopped {
			reason, text = radapp.ReasonRepairStopped, r.Repair.Reason
		}
		lines = append(lines, fmt.Sprintf("%s %s: %s", id.Type(), id.Name(), text))
	}
	return reason, strings.Join(lines, "\n")
}
