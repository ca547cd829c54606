package cmdutil

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// SavePlanFlag adds --save-plan.
func SavePlanFlag(c *cobra.Command, save *bool) {
	c.Flags().BoolVar(save, "save-plan", false, "save the preview as a plan for radial plan apply")
}

// PlanFlag adds --plan.
func (f *Factory) PlanFlag(c *cobra.Command, name *string) {
	c.Flags().StringVar(name, "plan", "", "make exactly the changes of this saved plan, or fail")
	f.CompleteFlag(c, "plan", CompletePlans)
}

// ApprovalFlag adds --approval.
func (f *Factory) ApprovalFlag(c *cobra.Command, level *string) {
	c.Flags().StringVar(level, "approval", "", "changes that a second person must approve: None, Destructive or All")
	f.CompleteFlag(c, "approval", OneOf(arm.ApprovalNone, arm.ApprovalDestructive, arm.ApprovalAll))
}

// CompletePlans completes the names of plans.
func CompletePlans(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]arm.Plan, error) { return cp.API.Plans(ctx, "") },
		func(p arm.Plan) string { return p.Name + "\t" + p.State + ", " + ui.OneLine(ui.NameAndType(p.Target)) })
}

// awaitApproval implements [client.Options].AwaitApproval for every command.
func (f *Factory) awaitApproval(ctx context.Context, refusal error) error {
	waiting, ok := client.PlanOf(refusal)
	if !ok || f.NoWait {
		return refusal
	}
	api := f.Connection.API
	if f.approved != "" && f.approved != waiting.Name {
		if before, err := api.Plan(ctx, f.approved); err == nil && before.State == arm.PlanStale {
			f.Term.PrintLine(ui.OneLine("Plan " + before.Name + " is stale: " + before.Reason + "."))
		}
	}
	f.Term.ReportApproval(refusal.Error())
	plan, err := api.AwaitDecision(ctx, waiting.Name)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return core.Errorf(core.CodePlanRefused, "plan %s was deleted, and nothing was changed", waiting.Name)
	case err != nil:
		return err
	}
	switch f.Term.Progress = ""; plan.State {
	case arm.PlanApproved:
		f.approved = plan.Name
		f.Term.PrintLine(ui.OneLine("Plan " + plan.Name + " was approved by " + plan.Decision.By + "."))
		return nil
	case arm.PlanRejected:
		return nil // The repeated request says who has rejected it, and why.
	case arm.PlanApplied:
		return core.Errorf(core.CodePlanRefused, "another command has applied plan %s: see radial plan show %[1]s", plan.Name)
	}
	return core.Errorf(core.CodePlanRefused, "plan %s is %s, and nothing was changed: see radial plan show %[1]s", plan.Name, plan.State)
}
