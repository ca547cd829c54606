// Package drift implements radial drift.
package drift

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

const subjectUsage = "NAME | TYPE/NAME | stack/NAME | ID"

// options are the flags that the commands share.
type options struct {
	resolve.Filter
	exitCode bool
	// in is the phrase " in environment NAME" for messages, or empty if the subject has no environment.
	in string
}

func (o *options) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	c.Annotations, c.ValidArgsFunction = cmdutil.Formats("name"), f.CompleteArgs(completeNames)
	f.NarrowingFlags(c, &o.Filter)
}

func (o *options) addExitCode(c *cobra.Command) {
	c.Flags().BoolVar(&o.exitCode, "exit-code", false, "exit with code 5 if something has drifted or could not be checked")
}

// subjectArgs requires a name, or a flag that selects members.
func (o *options) subjectArgs(c *cobra.Command, args []string) error {
	if len(args) == 0 && cmp.Or(o.Application, o.Environment, o.Namespace, o.Group) == "" {
		return errors.New("needs a name, or one of --application, --environment, --namespace and --group")
	}
	return cobra.MaximumNArgs(2)(c, args)
}

// completeNames offers what has drifted.
func completeNames(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]arm.DriftReport, error) {
		list, err := cp.API.Drift(ctx, core.ID{})
		return list.Value, err
	}, func(report arm.DriftReport) string { return nameOf(report.ID) })
}

// NewCommand returns radial drift.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := options{Filter: resolve.Filter{ReadOnly: true}}
	c := &cobra.Command{
		Use: "drift [" + subjectUsage + "]", Args: cobra.MaximumNArgs(2),
		Short: "Show the objects that were changed or deleted behind Radial's back",
		Long: `Show which objects of recipes, containers and stacks differ from what Radial last applied: the field, both
values, who changed it and when. Secret values are never shown.

The server notices changes in clusters at once, and checks clouds, Terraform modules and what it may
not watch on a schedule. radial drift check compares now.`,
		Example: "  radial drift\n  radial drift -e production --exit-code\n  radial drift repair -a shop -e production",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			if o.isForNamespace(args) {
				return o.listInNamespace(ctx, cp)
			}
			id, err := o.scope(ctx, cp, args)
			if err != nil {
				return err
			}
			list, err := cp.API.DriftAndUnchecked(ctx, id)
			if err != nil {
				return err
			}
			return o.show(cp.Term, ui.OrEmpty(list.Value), list.Value, "No drift has been found.")
		}),
	}
	o.addFlags(f, c)
	o.addExitCode(c)
	watch.AddFlag(f, c, watch.AnyType, "exit-code")
	c.AddCommand(newCheck(f), newRepair(f))
	return c
}

func newCheck(f *cmdutil.Factory) *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "check [" + subjectUsage + "]", Args: o.subjectArgs,
		Short: "Compare the objects of a resource, a stack, an application or an environment now",
		Long: `Compare all objects with what Radial last applied. A stack includes its resources. Without a name,
-a, -e, -n or -g selects all their members. In the mode repair, drift is then repaired.`,
		Example: "  radial drift check db -a shop --exit-code\n  radial drift check -e production",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			if o.isForNamespace(args) {
				_, err := o.eachInNamespace(ctx, cp, func(id core.ID) (arm.DriftReport, error) { return cp.API.CheckDrift(ctx, id) })
				return err
			}
			id, err := o.scope(ctx, cp, args)
			if err != nil {
				return err
			}
			stop := cp.Term.StartSpinner("checking " + id.Name())
			report, err := cp.API.CheckDrift(ctx, id)
			if stop(); err != nil {
				return err
			}
			return o.show(cp.Term, report, []arm.DriftReport{report}, nameOf(report.ID)+" has not drifted"+o.in+".")
		}),
	}
	o.addFlags(f, c)
	o.addExitCode(c)
	return c
}

func newRepair(f *cmdutil.Factory) *cobra.Command {
	var o options
	var recreate bool
	c := &cobra.Command{
		Use: "repair [" + subjectUsage + "]", Args: o.subjectArgs,
		Short: "Restore what Radial last applied",
		Long: `Set the drifted fields back, and recreate deleted objects. Nothing is deleted, and no newer recipe or
setting is applied. A stack includes its resources. Without a name, -a, -e, -n or -g selects all their
members. The command fails if drift remains.

A deleted object that may have held data, such as a PVC or a database, comes back empty. It is
recreated only with --recreate.`,
		Example: "  radial drift repair web\n  radial drift repair Radius.Data/postgreSqlDatabases/db --recreate",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			if o.isForNamespace(args) {
				reports, err := o.eachInNamespace(ctx, cp, func(id core.ID) (arm.DriftReport, error) { return repair(ctx, cp, id, recreate) })
				for _, report := range reports {
					err = cmp.Or(err, checkRepair(report))
				}
				return err
			}
			id, err := o.scope(ctx, cp, args)
			if err != nil {
				return err
			}
			stop := cp.Term.StartSpinner("repairing " + id.Name())
			report, err := repair(ctx, cp, id, recreate)
			if stop(); err != nil {
				return err
			}
			return o.showRepair(cp.Term, report)
		}),
	}
	o.addFlags(f, c)
	c.Flags().BoolVar(&recreate, "recreate", false, "also recreate deleted objects that may have held data; the data does not come back")
	return c
}

// repair returns the report after a repair has ended.
func repair(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, recreate bool) (arm.DriftReport, error) {
	report, err := cp.API.RepairDrift(ctx, id, recreate)
	if err != nil || report.Repair == nil || report.Repair.State != arm.RepairRunning {
		return report, err
	}
	op, err := cp.Names.FindOperation(ctx, report.Repair.Operation)
	if err == nil {
		_, err = cp.AwaitOperation(ctx, "the repair", op.Name)
	}
	if err != nil {
		return report, err
	}
	return cp.API.CheckDrift(ctx, id)
}

func (o *options) showRepair(term *ui.Terminal, report arm.DriftReport) error {
	name := nameOf(report.ID)
	done := name + " has not drifted" + o.in + "."
	if report.Repair != nil && report.Repair.State == arm.RepairRepaired {
		done = name + " is repaired" + o.in + "."
	}
	if err := o.show(term, report, []arm.DriftReport{report}, done); err != nil {
		return err
	}
	return checkRepair(report)
}

// checkRepair returns an error unless the report after a repair is free of drift, and complete.
func checkRepair(report arm.DriftReport) error {
	switch name := nameOf(report.ID); {
	case report.Summary != "":
		return fmt.Errorf("%s still has drift", name)
	case report.Repair == nil && len(report.Unchecked) > 0, report.Repair != nil && report.Repair.State != arm.RepairRepaired:
		return fmt.Errorf("not all of %s could be checked", name)
	}
	return nil
}

// scope returns the subject, or else what the flags select. It is zero for everything.
func (o *options) scope(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (core.ID, error) {
	if len(args) == 0 && o.Application == "" {
		return cp.Names.Scope(ctx, o.Filter)
	}
	kinds := []resolve.Kind{resolve.Member, resolve.Application, resolve.Stack}
	if len(args) == 0 {
		args, kinds = []string{o.Application}, kinds[1:2]
	}
	ref, err := resolve.Parse(args...)
	if err != nil {
		return core.ID{}, err
	}
	if ref.Object == resolve.RecipeKind { // A Recipe's resource has its name.
		ref, kinds = resolve.Ref{Name: ref.Name}, kinds[:1]
	}
	r, err := cp.Names.FindSubject(ctx, o.Filter, ref, kinds...)
	if len(r.Environments) > 0 {
		o.in = " in environment " + r.EnvironmentName()
	}
	return r.ParsedID, err
}

// nameOf returns the argument that names a resource or a stack.
func nameOf(text string) string {
	id, err := core.ParseID(text)
	if err != nil {
		return text
	}
	if id.IsScope() {
		return "group " + id.Group()
	}
	if strings.EqualFold(id.Type(), stack.Type) {
		return "stack/" + id.Name()
	}
	return id.Type() + "/" + id.Name()
}

func (o *options) show(term *ui.Terminal, data any, reports []arm.DriftReport, empty string) error {
	var parts []string
	says := func(r arm.DriftReport) (string, bool) { return r.ID, r.Summary != "" || len(r.Unchecked) > 0 }
	for _, r := range reports {
		if _, ok := says(r); ok {
			parts = append(parts, text(r))
		}
	}
	return preview.Show(term, ui.View{Data: data, Text: cmp.Or(strings.Join(parts, "\n\n"), empty)}, reports, says, o.exitCode)
}
