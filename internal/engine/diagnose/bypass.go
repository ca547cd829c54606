package diagnose

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

// BypassCommand returns the command that lets a workload roll out without the controller and its webhook, or "" if none can.
func BypassCommand(w *workload.Workload) string {
	switch {
	case !w.CanBypass():
		return ""
	case w.Held():
		return ObjectOf(w).Kubectl("patch") + " -p '" + w.BypassPatch() + "'"
	}
	return ObjectOf(w).Kubectl("label") + " " + radapp.LabelBypassHold + "=true"
}

// BypassAdvice returns [BypassCommand] with its effect, or "".
func BypassAdvice(w *workload.Workload) string {
	command := BypassCommand(w)
	if command == "" {
		return ""
	}
	return "in an emergency, this lets it roll out with the connection data that it has, and without any approval: " + command
}

// HoldIsEmergency reports whether a workload is held while nothing attends to it, or while none of its pods is available.
func HoldIsEmergency(w *workload.Workload) bool {
	down := w.Rollout.Wanted > 0 && w.Rollout.Available == 0
	return w.Held() && (down || w.Assess().Reason == workload.ReasonNotReconciled)
}

// noteBypasses warns of the recent uses of the emergency label on the workloads of a chain, and offers it where it is needed.
func (q *inquiry) noteBypasses(ctx context.Context, first *link) {
	for l := first; l != nil; l = l.cause {
		if l.object == nil {
			continue
		}
		w := workload.Of(l.object.Unstructured)
		if w == nil || !w.CanBypass() {
			continue
		}

		warn := func(reason, message string) {
			c := l.Cause
			c.Reason, c.Message = reason, message
			q.noteWarnings([]arm.Cause{c})
		}
		for _, reason := range []string{radapp.EventHoldBypassed, radapp.EventApprovalSkipped} {
			if e := q.latestEvent(ctx, l.object, reason); e != nil {
				warn(reason, fmt.Sprintf("%s (%s ago)", e.Message, age(e.Time)))
			}
		}
		if HoldIsEmergency(w) {
			warn(string(workload.ReasonHeld), BypassAdvice(w))
		}
	}
}
