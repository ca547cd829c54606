package provision

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// maxReported limits the resources in an [arm.ValuesReport].
const maxReported = 500

// ValuesReport lists the readable resources whose charts get other values at their next write.
func (c *Controller) ValuesReport(ctx context.Context, mayRead func(core.ID) bool, without Exclusion) (arm.ValuesReport, error) {
	report := arm.ValuesReport{Resources: []arm.UnmergedValues{}}
	for _, name := range c.provider.Types.Types() {
		if !c.provider.Types.Provisioned(name) {
			continue
		}

		for r, err := range without.Remaining(ctx, c.provider.Store, store.Query{Type: name}) {
			if err != nil {
				return report, err
			}

			report.Truncated = len(report.Resources) == maxReported || budget.From(ctx).Take(1) == 0
			if report.Truncated {
				return report, nil
			}
			if err := c.reportValues(ctx, &report, r, mayRead); err != nil {
				return report, err
			}
		}
	}
	return report, nil
}

// reportValues adds a resource to the report if it belongs there. One whose recipe cannot run is left out.
func (c *Controller) reportValues(ctx context.Context, report *arm.ValuesReport, r core.Resource, mayRead func(core.ID) bool) error {
	if !mayRead(r.ID) {
		return nil
	}
	names, err := c.unmergedValues(ctx, r)
	if core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	if err == nil && len(names) > 0 {
		found := arm.UnmergedValues{ID: r.ID.String(), Names: names}
		if !r.Owner.IsZero() {
			found.Owner = (*arm.Owner)(&r.Owner)
		}
		report.Resources = append(report.Resources, found)
	}
	return nil
}

// unmergedValues returns the top-level values of a chart that the next write of a resource would change, because an earlier
// release has replaced registered values with the resource's instead of merging them.
func (c *Controller) unmergedValues(ctx context.Context, stored core.Resource) ([]string, error) {
	reader, ok := c.recipes.(settingsReader)
	status, err := resource.ReadStatus(stored)
	if !ok || err != nil || status.Recipe == nil || !recipe.IsChart(status.Recipe.Kind) || status.Inputs == nil || status.Inputs.Current {
		return nil, err
	}
	r, err := c.provider.Open(ctx, stored)
	if r == nil || err != nil {
		return nil, err
	}
	_, req, err := c.InputsWith(ctx, r, registration.New(c.provider).OpenFor(r.ID))
	if err != nil {
		return nil, err
	}
	req.Legacy = false
	settings, err := reader.Settings(ctx, req)
	return settings.Merged, err
}
