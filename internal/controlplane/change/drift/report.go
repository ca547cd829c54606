package drift

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/view/freetext"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// These limit a report, which is stored in the status of its owner. The last two are in bytes.
const (
	maxObjects, maxFields, maxUnchecked = 20, 10, 10
	maxValue, maxReason                 = 200, 500
)

// modified returns the finding for the differences of an object, or nil if there are none. It leaves out every secret.
func modified(ctx context.Context, o arm.DriftedObject, differences []extension.Difference) *finding {
	if len(differences) == 0 {
		return nil
	}
	o.Omitted = max(len(differences)-maxFields, 0)
	for _, d := range differences[:len(differences)-o.Omitted] {
		f := arm.DriftedField{Path: core.Truncate(redact.Text(ctx, d.Path), maxValue), Manager: core.Truncate(d.Manager, maxValue), Time: d.Time}
		// The value that has replaced a secret is a secret too.
		if f.Secret = d.Secret || baseline.IsSecret(ctx, d.Expected) || baseline.IsSecret(ctx, d.Actual) || maySetSecret(d); !f.Secret {
			f.Expected, f.Actual = jsonText(d.Expected), jsonText(d.Actual)
		}
		o.Fields = append(o.Fields, f)
	}
	return &finding{DriftedObject: o}
}

// maySetSecret reports whether a value that was set by hand, and that no run knows, may be a secret by its place, its name or its text.
func maySetSecret(d extension.Difference) bool {
	name := path.Base(d.Path)
	if strings.EqualFold(name, "key") { // On its own, it is the name of a label or of an entry.
		name = ""
	}
	return d.Actual != nil && (freetext.At(d.Path, d.Actual) || !secrecy.Guess{Named: secrecy.Hidden}.Value(name, d.Actual).IsPublic())
}

func jsonText(v any) string {
	if v == nil {
		return ""
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(v) // It was decoded from JSON.
	return core.Truncate(strings.TrimSuffix(text.String(), "\n"), maxValue)
}

func firstOf(notes []string) []string {
	if more := len(notes) - maxUnchecked; more > 1 {
		return append(slices.Clone(notes[:maxUnchecked]), fmt.Sprintf("and %d more", more))
	}
	return notes
}

// nextState returns the state of the owner with the findings.
func (in *inspection) nextState(now time.Time) baseline.State {
	next := in.owner.state
	next.Report, next.Deleted, next.Scaled = in.report(in.owner, now), in.deleted, in.scaled
	if in.owner.state.Report.Summary != "" && next.Report.Summary == "" {
		next.Warning = ""
	}
	return next
}

// report returns the report to store for the findings.
func (in *inspection) report(o *owner, now time.Time) arm.DriftReport {
	last, listed := o.state.Report, min(len(in.findings), maxObjects)
	r := arm.DriftReport{Unchecked: firstOf(in.failures), Repair: last.Repair, Omitted: len(in.findings) - listed + in.omitted}
	for _, f := range in.findings[:listed] {
		r.Objects = append(r.Objects, f.DriftedObject)
	}
	if len(r.Objects) > 0 {
		r.Summary, r.Detected = summarize(r), cmp.Or(last.Detected, now)
	}
	if len(r.Objects) == 0 && r.Repair != nil && r.Repair.State != arm.RepairRepaired {
		r.Repair = nil // It has nothing more to say.
	}
	if len(r.Objects)+len(r.Unchecked) > 0 || r.Repair != nil {
		r.Mode = o.policy.Mode
	}
	return r
}

func title(o arm.DriftedObject) string {
	if o.Namespace != "" {
		return o.Kind + " " + o.Namespace + "/" + o.Name
	}
	return o.Kind + " " + o.Name
}

// summarize describes the first change of a report that has one. It quotes no value.
func summarize(r arm.DriftReport) string {
	first := r.Objects[0]
	text := title(first) + " was deleted; nothing records by whom"
	if len(first.Fields) > 0 {
		f := first.Fields[0]
		text = fmt.Sprintf("%s: %s was changed by %s", title(first), f.Path, cmp.Or(f.Manager, "an unknown client"))
		if !f.Time.IsZero() {
			text += " at " + f.Time.Format(time.RFC3339)
		}
	}
	more := r.Omitted - 1
	for _, o := range r.Objects {
		more += max(len(o.Fields)+o.Omitted, 1)
	}
	if more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	return text
}

// reportOf returns the report of a resource or a stack as the API shows it.
func reportOf(r core.Resource, state baseline.State) arm.DriftReport {
	report := state.Report
	if report.ID = r.ID.String(); state.Outdated != "" {
		report.Unchecked = append(slices.Clone(report.Unchecked), state.Outdated)
	}
	if !r.Application.IsZero() {
		report.Application = r.Application.String()
	}
	if environment := deployment.EnvironmentOf(r); !environment.IsZero() {
		report.Environment = environment.String()
	}
	return report
}

// storedReport is [reportOf] for the state that a resource has.
func storedReport(r core.Resource, state baseline.State) arm.DriftReport {
	report := reportOf(r, state)
	if r.State.Terminal() && r.State != core.StateSucceeded {
		report.Unchecked = append(report.Unchecked, hasFailed)
	}
	if repair := report.Repair; repair != nil && repair.State == arm.RepairRunning && r.State.Terminal() {
		repair.State, repair.Reason = arm.RepairIncomplete, "its operation was canceled or has failed"
	}
	return report
}

// withReadableValues returns a report with the values of only those objects that a caller may read. mayRead answers for all objects of a
// report, which usually takes one question.
func withReadableValues(r arm.DriftReport, mayRead func(arm.DriftReport) bool) arm.DriftReport {
	if mayRead(r) {
		return r
	}

	limited := WithoutValues(r)
	for i, o := range r.Objects {
		if len(r.Objects) > 1 && mayRead(arm.DriftReport{Objects: []arm.DriftedObject{o}}) {
			limited.Objects[i] = o
		}
	}
	return limited
}

// WithoutValues returns a report for a caller who may not see the content of objects.
func WithoutValues(r arm.DriftReport) arm.DriftReport {
	r.Objects = slices.Clone(r.Objects)
	for i, o := range r.Objects {
		r.Objects[i].Fields = slices.Clone(o.Fields)
		for j := range o.Fields {
			f := &r.Objects[i].Fields[j]
			f.Expected, f.Actual, f.Secret = "", "", true
		}
	}
	return r
}
