package deploymenttemplate

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core"
)

// reportRecoverable sends an event for each entry in the recovery window whose resource the template declares.
func (p *pass) reportRecoverable(ctx context.Context) {
	status := p.template.Status
	stack, err := core.ParseID(status.Stack)
	if err != nil {
		return
	}
	list, _ := p.r.Server.Deleted(ctx, stack.Scope()) // The log of the stack's operation says the same.
	for _, e := range list.Value {
		if !e.RecordLost && slices.ContainsFunc(append([]string{status.Stack}, status.OutputResources...), func(id string) bool {
			return strings.EqualFold(id, e.ResourceID)
		}) {
			p.r.events.Eventf(p.template, nil, corev1.EventTypeWarning, "DataRecoverable", "Recover-"+e.Name,
				"earlier data of %s (created %s, deleted %s) is not in use, and can be brought back with `radial recovery undelete %s`",
				e.ResourceID, e.CreateTime.Format(time.RFC3339), e.DeleteTime.Format(time.RFC3339), e.Name)
		}
	}
}
