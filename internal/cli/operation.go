package cli

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

func operationCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "operation", Aliases: []string{"operations", "op"}, Short: "Inspect, cancel and retry operations"}
	c.AddCommand(operationList(f), operationShow(f), operationLogs(f), operationCancel(f), operationRetry(f))
	return c
}

func operationList(f *factory) *cobra.Command {
	var q client.OperationQuery
	c := &cobra.Command{
		Use: "list [TYPE NAME | ID]", Aliases: []string{"ls"}, Short: "List operations of one or all resources, newest first",
		Args: cobra.MaximumNArgs(2),
		Long: `List running and recently finished operations, newest first. By default, the control plane retains
finished operations for seven days.`,
		PreRunE: checkTarget,
		RunE: func(c *cobra.Command, args []string) error {
			ctx, q := c.Context(), q // With --watch, the command runs again with the same flags.
			if q.Limit < 0 {
				return usagef("--limit %d is negative", q.Limit)
			}
			cp, err := f.connect()
			if err != nil {
				return err
			}
			if len(args) > 0 {
				id, err := resolveOperationTarget(ctx, cp.names, q.Group, args)
				if err != nil {
					return err
				}
				q.Resource, q.Group = id, ""
			}
			all, err := cp.api.Operations(ctx, q)
			if err != nil {
				return err
			}
			v := operationsView(all...)
			if q.Limit > 0 && len(all) == q.Limit {
				v.table.footer = fmt.Sprintf("Showing the latest %d. Use --limit 0 to list all.", q.Limit)
			}
			v.watch.lookUp = func(ctx context.Context, name string) (view, error) { // --live and --limit drop operations that exist.
				op, err := cp.api.Operation(ctx, name)
				return operationsView(op), err
			}
			return f.term.show(v)
		},
	}
	c.Flags().StringVarP(&q.Group, "group", "g", "", "resource group (default: all groups)")
	c.Flags().BoolVar(&q.Live, "live", false, "show only unfinished operations")
	c.Flags().IntVar(&q.Limit, "limit", 50, "maximum number of operations to list (0 for all)")
	return c
}

func operationsView(all ...arm.Operation) view {
	t := newTable("OPERATION", "VERB", "RESOURCE", "GROUP", "STATUS", "STARTED", "TOOK").withWide("ATTEMPTS", "PARENT", "ERROR")
	t.empty = "No operations found."
	for _, op := range all {
		cause := ""
		if op.Error != nil {
			cause = oneLine(op.Error.Message)
		}
		t.add(op.Name, op.Verb, nameAndType(op.ResourceID), groupFromID(op.ResourceID), operationStatus(op),
			formatTime(op.StartTime), durationText(op), strconv.Itoa(op.Attempts), op.Parent, cause)
	}
	return view{data: orEmpty(all), table: t}
}

// resolveOperationTarget resolves TYPE NAME or an id to a resource id. With a group or an id it does not look
// the resource up, so it also works for deleted resources.
func resolveOperationTarget(ctx context.Context, res *resolver, group string, args []string) (core.ID, error) {
	id, t, err := res.target(ctx, group, args)
	if core.IsCode(err, core.CodeNotFound) && len(args) == 2 && t.Name != "" {
		return id, fmt.Errorf("%w; for a deleted resource, specify --group or use its id", err)
	}
	return id, err
}

func operationShow(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "show OPERATION", Aliases: []string{"get"}, Short: "Show an operation's status and error", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.findOperation(ctx, args[0])
			if err != nil {
				return err
			}
			return f.term.show(view{data: op, text: operationText(op)})
		}),
	}
}

func operationText(op arm.Operation) string {
	out := fields(
		"Operation", op.Name,
		"Resource", op.ResourceID,
		"Verb", op.Verb,
		"Status", operationStatus(op),
		"Started", formatTime(op.StartTime),
		"Ended", formatOptionalTime(op.EndTime),
		"Took", durationText(op),
		"Deadline", deadlineText(op),
		"Attempts", attemptsText(op),
		"Parent", op.Parent,
	)
	if e := op.Error; e != nil {
		out += "Error: " + errorText(e.Message, core.ErrorFromWire(e).Details)
	}
	return out
}

// operationStatus formats the status of an operation, including what it is waiting for.
func operationStatus(op arm.Operation) string {
	switch {
	case op.CancelRequested != nil && op.EndTime == nil:
		return op.Status + " (cancel requested)"
	case op.Parked:
		return fmt.Sprintf("%s (waiting for %s)", op.Status, pluralize(op.Children, "operation"))
	}
	return op.Status
}

func formatTime(t time.Time) string { return t.Local().Format(time.DateTime) }

func formatOptionalTime(t *time.Time) string {
	if t == nil {
		return ""
	}
	return formatTime(*t)
}

func durationText(op arm.Operation) string {
	if op.EndTime == nil {
		return ""
	}
	d := op.EndTime.Sub(op.StartTime)
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// deadlineText formats the deadline of an operation, or returns "" if the operation has finished.
func deadlineText(op arm.Operation) string {
	if op.EndTime != nil {
		return ""
	}
	return formatOptionalTime(op.Deadline)
}

// attemptsText formats the number of attempts, or returns "" if there was no retry.
func attemptsText(op arm.Operation) string {
	if op.Attempts < 2 {
		return ""
	}
	return strconv.Itoa(op.Attempts)
}

func operationLogs(f *factory) *cobra.Command {
	var follow bool
	c := &cobra.Command{
		Use: "logs OPERATION", Aliases: []string{"log"}, Short: "Show the log of an operation", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			if follow && f.term.output != "table" {
				return usagef("--follow cannot be used with --output")
			}
			op, err := cp.names.findOperation(ctx, args[0])
			if err != nil {
				return err
			}
			return showLogs(ctx, cp, op, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "stream the log until the operation finishes")
	return c
}

func showLogs(ctx context.Context, cp *controlPlane, op arm.Operation, follow bool) error {
	if !follow {
		all, err := cp.api.Messages(ctx, op.Name, 0, false)
		if err != nil {
			return err
		}
		return cp.term.show(view{data: orEmpty(all), text: cmp.Or(logText(all), "The operation has no log messages.")})
	}
	op, err := operationLog{api: cp.api, operation: op.Name}.follow(ctx, func(messages []arm.OperationMessage) error {
		_, err := fmt.Fprint(cp.term.Out, printable(logText(messages)))
		return err
	})
	if err != nil {
		return err
	}
	return operationError(op)
}

// operationError returns the error of a finished operation, or nil if it succeeded.
func operationError(op arm.Operation) error {
	if core.State(op.Status) == core.StateSucceeded {
		return nil
	}
	if op.Error != nil {
		return core.ErrorFromWire(op.Error)
	}
	return core.Errorf(core.CodeInternal, "operation %s finished as %s without an error message", op.Name, op.Status)
}

func logText(messages []arm.OperationMessage) string {
	var b strings.Builder
	for _, m := range messages {
		fmt.Fprintf(&b, "%s  %s\n", m.Time.Local().Format(time.TimeOnly), m.Text)
	}
	return b.String()
}

func operationCancel(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "cancel OPERATION", Short: "Cancel an operation and wait for it to stop", Args: cobra.ExactArgs(1),
		Long: `Cancel an operation and wait for it to stop. A queued operation stops immediately, and a running one
at the next safe point.

Anything that its recipe has already created is recorded and retained. It is reused by the next
update of the resource, or deleted with the resource.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.findOperation(ctx, args[0])
			if err != nil {
				return err
			}
			if op, err = cp.cancelOperation(ctx, op.Name); err != nil {
				return err
			}
			return f.term.showResult(op, "Operation %s on %s canceled.", op.Name, nameAndType(op.ResourceID))
		}),
	}
}

func operationRetry(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "retry OPERATION", Short: "Retry a failed or canceled operation", Args: cobra.ExactArgs(1),
		Long: `Retry a resource's last operation if it failed or was canceled, and wait for the result. The retry
is a new operation that repeats the deletion, or repeats the write with the stored properties,
including sensitive ones.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.findOperation(ctx, args[0])
			if err != nil {
				return err
			}
			retried, err := cp.api.Retry(ctx, op.Name)
			if err != nil {
				return err
			}
			what := "writing " + nameAndType(op.ResourceID)
			if core.Verb(op.Verb) == core.VerbDelete {
				what = "deleting " + nameAndType(op.ResourceID)
			}
			retried, err = cp.awaitOperation(ctx, what, retried.Name)
			if err == nil {
				err = operationError(retried)
			}
			if err != nil {
				return err
			}
			return f.term.showResult(retried, "%s succeeded (operation %s).", capitalize(what), retried.Name)
		}),
	}
}
