// Package plan implements radial plan.
package plan

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial plan.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "plan", Aliases: []string{"plans"}, Short: "Show, approve and apply saved plans",
		Long: `A plan is a saved preview. Applying it makes exactly its changes, or fails and names what has moved.

Save one with --save-plan on radial stack what-if, radial deploy or radial recipe what-if. In an
environment that requires approval, a change that needs it gets a plan automatically, and waits.
A second person with the role Approver or Owner then approves it. Without sign-in, anybody can.`,
		Example: `  radial env update production --approval All
  radial plan list
  radial plan show 3f9c01d27ab4
  radial plan approve 3f9c01d27ab4 -m "checked in staging"`,
	}
	c.AddCommand(list(f), show(f), apply(f), decide(f, true), decide(f, false), remove(f))
	return c
}

// named returns a command whose argument is the name of a plan.
func named(f *cmdutil.Factory, use, short string, run func(context.Context, *cmdutil.ControlPlane, string) error) *cobra.Command {
	return &cobra.Command{
		Use: use + " PLAN", Short: short, Args: cobra.ExactArgs(1), ValidArgsFunction: f.CompleteArgs(cmdutil.CompletePlans),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return run(ctx, cp, path.Base(args[0]))
		}),
	}
}

func list(f *cmdutil.Factory) *cobra.Command {
	var all bool
	var filter resolve.Filter
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the plans that can be approved or applied, newest first", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			plans, err := listPlans(ctx, cp, filter)
			if err != nil {
				return err
			}
			plans = slices.DeleteFunc(plans, func(p arm.Plan) bool {
				return !all && p.State != arm.PlanReady && p.State != arm.PlanWaiting && p.State != arm.PlanApproved
			})
			slices.SortFunc(plans, func(a, b arm.Plan) int { return b.CreatedAt.Compare(a.CreatedAt) })
			t := ui.NewTable("PLAN", "KIND", "TARGET", "ENVIRONMENT", "STATE", "CHANGES", "AUTHOR", "REASON").WithWide("GROUP", "CREATED")
			t.Empty = "No plans found."
			names := []string{}
			environmentOf := cp.EnvironmentColumn(ctx)
			for _, p := range plans {
				environment := resolve.Resource{Environments: p.Environments}.EnvironmentName()
				if environment == "" {
					environment = environmentOf(p.Target)
				}
				t.Add(p.Name, p.Kind, ui.NameAndType(p.Target), environment, p.State, p.Summary, p.Author, ui.OneLine(p.Reason),
					ui.GroupFromID(p.Target), ui.FormatTime(p.CreatedAt))
				names = append(names, p.Name)
			}
			return f.Term.Show(ui.View{Data: ui.OrEmpty(plans), Table: t, Names: names})
		}),
	}
	f.ListFlags(c, &filter)
	c.Flags().BoolVar(&all, "all", false, "also list the plans that are applied, rejected, stale, superseded or expired")
	return c
}

// listPlans returns the plans whose target passes a filter, and those that wait for the approval of its environment.
func listPlans(ctx context.Context, cp *cmdutil.ControlPlane, filter resolve.Filter) ([]arm.Plan, error) {
	namespace := filter.Namespace
	inNamespace, err := cp.Names.Concerns(ctx, resolve.Filter{Namespace: namespace})
	if err != nil {
		return nil, err
	}
	filter.Namespace = ""
	concerns, err := cp.Names.Concerns(ctx, filter)
	if err != nil {
		return nil, err
	}

	plans, err := cp.API.Plans(ctx, "")
	return slices.DeleteFunc(plans, func(p arm.Plan) bool {
		isRequestedThere := p.Owner != nil && p.Owner.Namespace == namespace
		if !isRequestedThere && !inNamespace(p.Target) {
			return true
		}
		target, _ := core.ParseID(p.Target)
		return !concerns(p.Target) && !filter.Allows(resolve.Resource{ParsedID: target, Environments: p.Environments})
	}), err
}

func show(f *cmdutil.Factory) *cobra.Command {
	c := named(f, "show", "Show a plan and its changes", func(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
		p, err := cp.API.Plan(ctx, name)
		if err != nil {
			return err
		}
		return preview.ShowPlan(f.Term, p, false)
	})
	c.Aliases, c.Annotations = []string{"get"}, cmdutil.Formats("name")
	return c
}

func apply(f *cmdutil.Factory) *cobra.Command {
	var environment string
	c := named(f, "apply", "Make exactly the changes of a plan", func(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
		if environment != "" {
			chosen, err := cp.Names.FindEnvironment(ctx, resolve.AnyGroup, environment)
			if err != nil {
				return err
			}
			cp.Names.Choose(chosen.ID)
		}

		p, err := cp.API.ApplyPlan(ctx, name)
		switch {
		case err != nil:
			return err
		case p.Kind == arm.PlanOfRollout:
			return f.Term.ShowResult(p, "The rollout of plan %s has started. To follow it, run: radial recipe rollout status", p.Name)
		case p.Operation != "" && f.NoWait:
			return f.Term.ShowResult(p, "Plan %s started. To follow it, run: radial operation logs --follow %s", p.Name, p.Operation)
		case p.Operation != "":
			if err := follow(ctx, cp, p); err != nil {
				return err
			}
		}
		return showResult(f.Term, p, "applied")
	})
	c.Long = `Make exactly the changes of a plan. The server previews the plan's request again, and refuses if
anything has moved. Only its author can apply a plan, and only once. If the plan waits for approval,
so does this command.`
	f.EnvironmentFlag(c, &environment, "refuse changes outside this environment (default: the one that the plan was made for)")
	c.Flags().BoolVar(&f.NoWait, "no-wait", false, "return without waiting for the approval or the operation")
	return c
}

// showResult prints what has been done with a plan, after the environments that demand its approval.
func showResult(term *ui.Terminal, p arm.Plan, past string) error {
	var b strings.Builder
	b.WriteString(ui.EnvironmentLine(p.Environments...))
	ui.Layoutf(&b, "Plan %s %s: %s.", p.Name, past, p.Summary)
	return term.Show(ui.View{Data: p, Text: b.String()})
}

// follow waits for the operation of an applied plan, and returns its error.
func follow(ctx context.Context, cp *cmdutil.ControlPlane, p arm.Plan) (err error) {
	var op arm.Operation
	if what := "applying plan " + p.Name; p.Kind == arm.PlanOfDeployment || p.Kind == arm.PlanOfStack {
		op, err = cp.FollowSteps(ctx, p.Operation, what, &ui.StepPrinter{Term: cp.Term, Name: ui.NameFromID(p.Target)})
	} else {
		op, err = cp.AwaitOperation(ctx, what, p.Operation)
	}
	if err != nil {
		return err
	}
	return cmdutil.OperationError(op)
}

func decide(f *cmdutil.Factory, approve bool) *cobra.Command {
	use, short, past := "reject", "Reject a plan, so that its change is not made", "rejected"
	if approve {
		use, short, past = "approve", "Approve the plan of somebody else", "approved"
	}
	var comment string
	var yes bool
	c := named(f, use, short, func(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
		if approve && !yes && f.Term.Interactive {
			p, err := cp.API.Plan(ctx, name)
			if err != nil {
				return err
			}
			if err := confirmApproval(f.Term, p); err != nil {
				return err
			}
		}

		p, err := cp.API.DecidePlan(ctx, name, approve, comment)
		if err != nil {
			return err
		}
		return showResult(f.Term, p, past)
	})
	c.Flags().StringVarP(&comment, "comment", "m", "", "comment for the plan's author")
	if approve {
		c.Long = "Approve the plan of somebody else. At a terminal, this first shows the plan's effects, and asks."
		cmdutil.ConfirmFlag(c, &yes)
	}
	return c
}

// confirmApproval shows the effects of a plan, and asks. It does not ask about one that the server is going to refuse.
func confirmApproval(term *ui.Terminal, p arm.Plan) error {
	if p.State != arm.PlanWaiting || p.CannotApprove != "" {
		return nil
	}
	fmt.Fprintln(term.Err, preview.PlanSummary(p))
	return term.Confirm(false, "Approve plan "+p.Name+"?")
}

func remove(f *cmdutil.Factory) *cobra.Command {
	return named(f, "delete", "Delete a plan that was not applied", func(ctx context.Context, cp *cmdutil.ControlPlane, name string) error {
		if err := cp.API.DeletePlan(ctx, name); err != nil {
			return err
		}
		return f.Term.ShowResult(cmdutil.DeleteResult{ID: arm.PlansPath + "/" + name, Deleted: true}, "Plan %s deleted.", name)
	})
}
