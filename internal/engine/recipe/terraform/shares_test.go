package terraform

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/sharetest"
)

func TestGreedyTenantLeavesTerraformRunsAndPlans(t *testing.T) {
	// The work fails soon after it has got its slot, because there can be no directory below a device.
	d := New(Options{Concurrency: 2, Program: "sh", Dir: "/dev/null/runs", Disabled: "no module is needed"})
	sharetest.Greedy(t, d.runs, func(ctx context.Context) {
		_ = d.inWorkspace(ctx, &job{progress: func(string) {}}, func(*workspace) error { return nil })
	})
	sharetest.Greedy(t, d.plans, func(ctx context.Context) { _, _, _ = d.plan(ctx, recipe.Run{}) })
}
