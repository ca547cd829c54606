// Package operation implements radial operation.
package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial operation.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "operation", Aliases: []string{"operations", "op"}, Short: "Inspect, cancel and retry operations"}
	c.AddCommand(operationList(f), operationShow(f), operationLogs(f), operationCancel(f), operationRetry(f))
	return c
}

func operationList(f *cmdutil.Factory) *cobra.Command {
	var q client.OperationQuery
	var filter resolve.Filter
	c := &cobra.Command{
		Use: "list [" + resolve.Usage + "]", Aliases: []string{"ls"}, Short: "List operations of one or all resources, newest first",
		Args:        cobra.MaximumNArgs(2),
		Annotations: cmdutil.Formats("wide", "name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `List running and recently finished operations, newest first. By default, the control plane retains
finished operations for seven days.

The change of an adopted workload has the status Recorded, because Radial does not wait for its rollout.
radial show has the workload's health, and for a Deployment also the revisions that changed only variables.`,
		PreRunE: resolve.CheckArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if q.Limit < 0 {
				return exit.Usagef("--limit %d is negative", q.Limit)
			}
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			all, err := listOperations(c.Context(), cp, q, filter, args)
			if err != nil {
				return err
			}
			v := operationsView(c.Context(), cp, all...)
			if q.Limit > 0 && len(all) == q.Limit {
				v.Table.Footer = fmt.Sprintf("Showing the latest %d. Use --limit 0 to list all.", q.Limit)
			}
			v.Watch.LookUp = func(ctx context.Context, name string) (ui.View, error) { // --live and --limit drop operations that exist.
				op, err := cp.API.Operation(ctx, name)
				return operationsView(ctx, cp, op), err
			}
			if err := f.Term.Show(v); err != nil {
				return err
			}
			if len(args) > 0 && !f.Term.PrintsData() && slices.ContainsFunc(all, isOnlyRecorded) {
				f.Term.PrintLine(recordedNote)
			}
			return nil
		},
	}
	f.ListFlags(c, &filter)
	c.Flags().BoolVar(&q.Live, "live", false, "show only unfinished operations")
	c.Flags().IntVar(&q.Limit, "limit", 50, "maximum number of operations to list (0 for all)")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func operationsView(ctx context.Context, cp *cmdutil.ControlPlane, all ...arm.Operation) ui.View {
	environmentOf := cp.EnvironmentColumn(ctx)
	columns := []string{"OPERATION", "VERB", "RESOURCE", "ENVIRONMENT", "STATUS", "STARTED", "TOOK"}
	if cp.Term.Wide {
		columns = append(columns, "GROUP", "ATTEMPTS", "PARENT", "ERROR")
	}

	// The action comes last in both formats, because scripts read the other columns by their positions.
	t := ui.NewTable(append(columns, "ACTION")...)
	t.Empty = "No operations found."
	for _, op := range all {
		cause := ""
		if op.Error != nil {
			cause = ui.OneLine(op.Error.Message)
		}
		row := []string{
			op.Name, op.Verb, ui.NameAndType(op.ResourceID), environmentOf(op.ResourceID), operationStatus(op),
			ui.FormatTime(op.StartTime), durationText(op), ui.GroupFromID(op.ResourceID), strconv.Itoa(op.Attempts), op.Parent, cause,
		}
		t.Add(append(row[:len(columns)], actionOf(op))...)
	}
	return ui.View{Data: ui.OrEmpty(all), Table: t}
}

// actionOf says in one word what an operation does. Of an earlier release's operation, only the verb is known.
func actionOf(op arm.Operation) string {
	switch core.ChangeType(op.ChangeType) {
	case core.ChangeModify, core.ChangeNone:
		return "Update"
	case core.ChangeDeploy:
		return "Redeploy"
	}
	if core.Verb(op.Verb) == core.VerbDelete {
		return cmp.Or(op.Kind, string(core.KindDelete))
	}
	return cmp.Or(op.ChangeType, op.Kind, string(core.KindWrite))
}

// listOperations returns the operations of the resource in the arguments, or else of all that pass the filter.
func listOperations(
	ctx context.Context, cp *cmdutil.ControlPlane, q client.OperationQuery, filter resolve.Filter, args []string,
) ([]arm.Operation, error) {
	if len(args) > 0 {
		ref, err := resolve.Parse(args...)
		if err == nil {
			q.Resource, err = cp.Names.Identify(ctx, filter, ref, resolve.Member, resolve.Application, resolve.Stack)
		}
		if errors.As(err, new(resolve.Missing)) {
			return nil, fmt.Errorf("%w; for a deleted resource, specify its type and --group, or use its id", err)
		} else if err != nil {
			return nil, err
		}
		return cp.API.Operations(ctx, q)
	}
	q.Group = filter.Group
	if cmp.Or(filter.Environment, filter.Application, filter.Namespace) == "" {
		return cp.API.Operations(ctx, q)
	}
	concerns, err := cp.Names.Concerns(ctx, filter)
	if err != nil {
		return nil, err
	}
	limit := q.Limit
	for q.Limit *= 4; ; q.Limit *= 4 { // The server does not know the environment of an operation.
		all, err := cp.API.Operations(ctx, q)
		complete := q.Limit == 0 || len(all) < q.Limit
		all = slices.DeleteFunc(all, func(op arm.Operation) bool { return !concerns(op.ResourceID) })
		if limit > 0 && len(all) >= limit {
			return all[:limit], err
		} else if complete {
			return all, err
		}
	}
}

func operationShow(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "show OPERATION", Aliases: []string{"get"}, Short: "Show an operation's status and error", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOperations),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			op, err := cp.Names.FindOperation(ctx, args[0])
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: op, Text: operationText(op, cp.Names.Title(ctx, op.ResourceID, ""))})
		}),
	}
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func operationText(op arm.Operation, resource string) string {
	out := ui.Fields(
		"Operation", op.Name,
		"Resource", resource,
		"Action", actionOf(op),
		"Verb", op.Verb,
		"Status", operationStatus(op),
		"Started", ui.FormatTime(op.StartTime),
		"Ended", ui.FormatOptionalTime(op.EndTime),
		"Took", durationText(op),
		"Deadline", deadlineText(op),
		"Attempts", attemptsText(op),
		"Parent", op.Parent,
	)
	if isOnlyRecorded(op) {
		out += "\n" + recordedNote + "\n"
	}
	if e := op.Error; e != nil {
		out += "Error: " + ui.ErrorText(e.Message, core.ErrorFromWire(e).Details)
	}
	return out
}

// recordedNote explains the status Recorded.
const recordedNote = "Recorded says nothing about a workload's rollout. radial show has its health, and the revisions of a Deployment."

// isOnlyRecorded reports whether the success of an operation means no more than that Radial has recorded the change of a workload.
func isOnlyRecorded(op arm.Operation) bool {
	return op.Adopted && core.State(op.Status) == core.StateSucceeded
}

// operationStatus formats the status of an operation, including what it is waiting for.
func operationStatus(op arm.Operation) string {
	switch {
	case op.CancelRequested != nil && op.EndTime == nil:
		return op.Status + " (cancel requested)"
	case isOnlyRecorded(op):
		return "Recorded"
	case op.Parked:
		return fmt.Sprintf("%s (waiting for %s)", op.Status, ui.Pluralize(op.Children, "operation"))
	}
	return op.Status
}

func durationText(op arm.Operation) string {
	if op.EndTime == nil {
		return ""
	}
	return ui.FormatDuration(op.EndTime.Sub(op.StartTime))
}

// deadlineText formats the deadline of an operation, or returns "" if the operation has finished.
func deadlineText(op arm.Operation) string {
	if op.EndTime != nil {
		return ""
	}
	return ui.FormatOptionalTime(op.Deadline)
}

// attemptsText formats the number of attempts, or returns "" if there was no retry.
func attemptsText(op arm.Operation) string {
	if op.Attempts < 2 {
		return ""
	}
	return strconv.Itoa(op.Attempts)
}

func operationLogs(f *cmdutil.Factory) *cobra.Command {
	var follow bool
	c := &cobra.Command{
		Use: "logs OPERATION", Aliases: []string{"log"}, Short: "Show the log of an operation", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteOperations),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			if follow && f.Term.Output != "table" {
				return exit.Usagef("--follow cannot be used with --output")
			}
			op, err := cp.Names.FindOperation(ctx, args[0])
			if err != nil {
				return err
			}
			return showLogs(ctx, cp, op, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "stream the log until the operation finishes")
	return c
}

func showLogs(ctx context.Context, cp *cmdutil.ControlPlane, op arm.Operation, follow bool) error {
	if !follow {
		all, err := cp.API.Messages(ctx, op.Name, 0, false)
		if err != nil {
			return err
		}
		return cp.Term.Show(ui.View{Data: ui.OrEmpty(all), Text: cmp.Or(logText(all), "The operation has no log messages.")})
	}
	op, err := cmdutil.OperationLog{API: cp.API, Operation: op.Name}.Follow(ctx, func(messages []arm.OperationMessage) error {
		_, err := fmt.Fprint(cp.Term.Out, ui.Printable(logText(messages)))
		return err
	})
	if err != nil {
		return err
	}
	return cmdutil.OperationError(op)
}

func logText(messages []arm.OperationMessage) string {
	var b strings.Builder
	for _, m := range messages {
		ui.Layoutf(&b, "%s  %s\n", m.Time.Local().Format(time.TimeOnly), ui.OneLine(ui.WithoutExtensionIDs(m.Text)))
	}
	return b.String()
}

func operationCancel(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "cancel OPERATION", Short: "Cancel an operation and wait for it to stop", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeLive),
		Long: `Cancel an operation and wait for it to stop. A queued operation stops immediately, and a running one
at the next safe point.

Anything that its recipe has already created is recorded and retained. It is reused by the next
update of the resource, or deleted with the resource.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			op, err := cp.Names.FindOperation(ctx, args[0])
			if err != nil {
				return err
			}
			if op, err = cp.CancelOperation(ctx, op.Name); err != nil {
				return err
			}
			resource := cp.Names.Title(ctx, op.ResourceID, ui.GroupFromID(op.ResourceID))
			return f.Term.ShowResult(op, "Operation %s on %s canceled.", op.Name, resource)
		}),
	}
}

func operationRetry(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "retry OPERATION", Short: "Retry a failed or canceled operation", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeRetryable),
		Long: `Retry a resource's last operation if it failed or was canceled, and wait for the result. The retry
is a new operation that repeats the deletion, or repeats the write with the stored properties,
including sensitive ones.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			op, err := cp.Names.FindOperation(ctx, args[0])
			if err != nil {
				return err
			}
			retried, err := cp.API.Retry(ctx, op.Name)
			if err != nil {
				return err
			}
			what := "writing " + ui.NameAndType(op.ResourceID)
			if core.Verb(op.Verb) == core.VerbDelete {
				what = "deleting " + ui.NameAndType(op.ResourceID)
			}
			retried, err = cp.AwaitOperation(ctx, what, retried.Name)
			if err == nil {
				err = cmdutil.OperationError(retried)
			}
			if err != nil {
				return err
			}
			return f.Term.ShowResult(retried, "%s succeeded (operation %s).", ui.Capitalize(what), retried.Name)
		}),
	}
}

func completeLive(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.OperationCandidates(ctx, r, client.OperationQuery{Live: true}, nil)
}

func completeRetryable(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.OperationCandidates(ctx, r, client.OperationQuery{}, func(op arm.Operation) bool {
		return op.EndTime == nil || core.State(op.Status) == core.StateSucceeded
	})
}
