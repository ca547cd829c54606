package promises

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/radial-project/radial/test/promises/oracle"
)

// approval is a plan that a step has approved.
type approval struct {
	name    string
	changes *oracle.Preview
}

// approve reads a plan as the approver does, and approves it.
func (r *run) approve(name string) {
	status, text := r.request(approver, http.MethodGet, systemPath+"/plans/"+name, nil)
	if r.radial(approver, "plan", "approve", name).code != 0 {
		var stored struct{ Decision struct{ Approved bool } }
		r.read(systemPath+"/plans/"+name, &stored)
		if !stored.Decision.Approved { // Otherwise only the answer was lost.
			return
		}
	}
	if status != http.StatusOK {
		r.check(fmt.Errorf("the approver cannot read a plan: %s", text))
	}

	var shown struct {
		Kind    string
		Changes []json.RawMessage
	}
	r.check(json.Unmarshal([]byte(text), &shown))
	changes, err := oracle.ParsePreview([]byte(r.aliases().Replace(toJSON(shown.Changes))))
	r.check(err)

	r.note("%s", toJSON(shown))
	r.count("approvals of a plan of the kind %s", shown.Kind)
	r.approvals = append(r.approvals, approval{name, changes})
}

// planState returns the state of a plan, which is empty if it is gone.
func (r *run) planState(name string) string {
	var stored struct{ State string }
	r.read(systemPath+"/plans/"+name, &stored)
	return stored.State
}

// noteUsedApprovals credits the current step with the earlier approvals that it has used. The plan of an interrupted command can be
// approved long before somebody repeats the command.
func (r *run) noteUsedApprovals(s *site) {
	for _, a := range r.approvals {
		s.unused[a.name] = a
	}

	for name, a := range s.unused {
		state := r.planState(name)
		if state == "Applied" && !slices.Contains(r.approvals, a) {
			r.approvals = append(r.approvals, a)
		}
		if state != "Approved" {
			delete(s.unused, name)
		}
	}
}

// approvedPlans returns all that the current step has approved.
func (r *run) approvedPlans() (plans oracle.Plans) {
	for _, a := range r.approvals {
		plans = append(plans, a.changes)
	}
	return plans
}

// checkPlans compares what a successful request has done since a snapshot with the plans that were approved and applied for it.
func (r *run) checkPlans(s *site, before oracle.Snapshot, approvals []approval) {
	var applied oracle.Plans
	for _, a := range approvals {
		if r.planState(a.name) == "Applied" {
			applied = append(applied, a.changes)
		}
	}
	if len(applied) == 0 {
		return
	}

	excuses := oracle.Excuses{}
	for name, d := range s.used {
		if d.manifest != nil || s.touched[name] { // People write these objects themselves.
			excuses[name] = oracle.NoPreview
		}
	}

	r.count("outcomes that were compared with approved plans")
	r.report(applied.CheckOutcome(before, s.seen, s.approval == "All", excuses)...)
}
