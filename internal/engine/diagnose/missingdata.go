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
func (q *inquiry) findMissingData(ctx context.Context, id core.ID, all parts) *arm.Finding {
	suspect := slices.ContainsFunc(all.outputs, func(l *link) bool { return l != nil && (l.stopped || l.Reason == ReasonNotFound) })
	if !suspect {
		return nil
	}

	found := q.askForFindings(ctx, arm.SourceMissingData, id)
	if len(found) == 0 {
		return nil
	}
	return &found[0]
}

// restoreStep returns the next step for a resource with a missing output. What had volumes would come back empty.
func restoreStep(id core.ID, all parts) advice {
	step := suggest("restore it with ", "radial drift repair "+id.Name()+" -g "+id.Group()).
		followedBy(", or by running the recipe again (docs/guides/drift.md)")
	hadVolumes := func(l *link) bool {
		if l == nil || l.Reason != ReasonNotFound {
			return false
		}
		output, _ := core.ParseID(l.ID) // It is zero if its cluster is not known.
		return output.IsResource() && dataloss.MayHaveVolumes(output)
	}
	if slices.ContainsFunc(all.outputs, hadVolumes) {
		return suggest("if ", "radial recovery list").followedBy(" has the data of " + id.Name() + ", undelete that; otherwise " + step.text)
	}
	return step
}
