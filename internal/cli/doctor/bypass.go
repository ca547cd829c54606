package doctor

import (
	"fmt"
	"slices"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// bypass is the advice on the emergency label for one workload.
type bypass struct {
	note string
	// urgent means that the workload needs it whatever else is found.
	urgent bool
}

// holdingOutages are the reasons of the findings during which no connected workload can roll out.
var holdingOutages = []string{"ControllerDown", "WebhookDown", "WebhookCertificate"}

// collectBypass remembers the advice for a workload, because other checks have yet to show whether it is needed.
func (e *examination) collectBypass(w *workload.Workload) {
	advice := diagnose.BypassAdvice(w)
	if advice == "" {
		return
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.bypasses = append(e.bypasses, bypass{diagnose.ObjectOf(w).String() + ": " + advice, diagnose.HoldIsEmergency(w)})
}

// noteBypasses prints the command for the workloads that cannot roll out without it, the held ones first.
func (e *examination) noteBypasses() {
	outage := slices.ContainsFunc(e.report.Findings, func(f *Finding) bool { return slices.Contains(holdingOutages, f.Reason) })
	var urgent, others []string
	for _, b := range e.bypasses {
		if b.urgent {
			urgent = append(urgent, b.note)
		} else if outage {
			others = append(others, b.note)
		}
	}
	slices.Sort(urgent)
	slices.Sort(others)

	notes := slices.Concat(urgent, others)
	if more := len(notes) - listedConsequences; more > 0 {
		notes = append(notes[:listedConsequences], fmt.Sprintf("%d more workloads can use that label (docs/guides/outages.md)", more))
	}
	e.report.Notes = append(e.report.Notes, notes...)
}
