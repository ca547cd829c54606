package diagnose

import (
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// maxDrift limits the entries of [arm.Explanation.Drift].
const maxDrift = 10

// driftIn returns the drift that the resources of a chain report.
func driftIn(first *link) (all []arm.Cause) {
	for l := first; l != nil; l = l.cause {
		if r := l.resource; r != nil && !l.hidden {
			at := func(name string) string { return core.StringAt(r.Properties, "status", "drift", name) }
			all = withDrift(all, driftCause(causeOf(r), at("summary"), at("repairStopped")))
		}
		for _, c := range l.drift {
			all = withDrift(all, c)
		}
	}
	return all
}

// AddDrift adds the reports of the members of an application or an environment to its explanation.
func AddDrift(e *arm.Explanation, reports []arm.DriftReport) {
	for _, r := range reports {
		id, _ := core.ParseID(r.ID) // The server has written it.
		stopped := ""
		if r.Repair != nil && r.Repair.State == arm.RepairStopped {
			stopped = r.Repair.Reason
		}
		e.Drift = withDrift(e.Drift, driftCause(arm.Cause{ID: r.ID, Kind: id.Type(), Name: id.Name()}, r.Summary, stopped))
	}
}

func driftCause(c arm.Cause, summary, stopped string) arm.Cause {
	if c.Reason, c.Message = "Drifted", summary; stopped != "" {
		c.Reason, c.Message = "RepairStopped", summary+"; its repair has stopped: "+stopped
	}
	return boundCause(c)
}

func withDrift(all []arm.Cause, c arm.Cause) []arm.Cause {
	if c.Message == "" || len(all) == maxDrift || slices.ContainsFunc(all, func(other arm.Cause) bool { return other.ID == c.ID }) {
		return all
	}
	return append(all, c)
}
