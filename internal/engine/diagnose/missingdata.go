package diagnose

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// findMissingData asks the control plane about a resource that has a missing or a stopped output. It returns nil if the resource lacks
// neither its server nor its PVC.
func (q *inquiry) findMissingData(ctx context.Context, id core.ID, all parts) *arm.MissingData {
	suspect := slices.ContainsFunc(all.outputs, func(l *link) bool { return l != nil && (l.stopped || l.Reason == ReasonNotFound) })
	if !suspect || q.MissingData == nil {
		return nil
	}

	found, err := read(ctx, q, "missing data "+id.Key(), func(ctx context.Context) ([]arm.MissingData, error) {
		return q.MissingData(ctx, id)
	})
	if err != nil {
		q.skip("the PVCs of " + id.Name() + ": " + err.Error())
	}
	if len(found) == 0 {
		return nil
	}
	return &found[0]
}

// restoreStep returns the next step for a resource with a missing output. What had volumes would come back empty.
func restoreStep(id core.ID, all parts) string {
	step := "restore it with radial drift repair " + id.Name() + " -g " + id.Group() +
		", or by running the recipe again (docs/guides/drift.md)"
	hadVolumes := func(l *link) bool {
		if l == nil || l.Reason != ReasonNotFound {
			return false
		}
		output, _ := core.ParseID(l.ID) // It is zero if its cluster is not known.
		return output.IsResource() && dataloss.MayHaveVolumes(output)
	}
	if slices.ContainsFunc(all.outputs, hadVolumes) {
		return "if radial recovery list has the data of " + id.Name() + ", undelete that; otherwise " + step
	}
	return step
}

// AddMissingData warns of the databases that lack their server or their PVC, unless the chain of an explanation ends at them.
func AddMissingData(e *arm.Explanation, all []arm.MissingData) {
	root := e.Chain[len(e.Chain)-1]
	for _, d := range all {
		if root.ID != d.ResourceID || root.Reason != d.Reason {
			e.Warnings = withWarnings(e.Warnings, missingDataWarning(d))
		}
	}
}

func missingDataWarning(d arm.MissingData) arm.Cause {
	id, _ := core.ParseID(d.ResourceID) // The server has written it.
	return arm.Cause{ID: d.ResourceID, Kind: id.Type(), Name: id.Name(), Reason: d.Reason, Message: d.Message + "; " + d.NextStep}
}
