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
	c := &cobra.Command{Use: "operation", Aliases: []string{"operations", "op"}, Short: "Operations: what the control plane does and did"}
	c.AddCommand(operationList(f), operationShow(f), operationLogs(f), operationCancel(f), operationRetry(f))
	return c
}

func operationList(f *factory) *cobra.Command {
	var q client.OperationQuery
	c := &cobra.Command{
		Use: "list [TYPE NAME | ID]", Aliases: []string{"ls"}, Short: "List operations, of one resource or of all, the latest first",
		Args: cobra.MaximumNArgs(2),
		Long: `Lists operations, the one accepted last first: those that run and those that ended not long ago (seven
days unless the control plane is told otherwise).`,
		PreRunE: checkTarget,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			if q.Limit < 0 {
				return usagef("--limit %d is negative", q.Limit)
			}
			cp, err := f.connect()
			if err != nil {
				return err
			}
			if len(args) > 0 {
				id, err := mayBeGone(ctx, cp.names, q.Group, args)
				if err != nil {
					return err
				}
				q.Resource, q.Group = id, ""
			}
			all, err := cp.api.Operations(ctx, q)
			if err != nil {
				return err
			}
			t := newTable("OPERATION", "VERB", "RESOURCE", "GROUP", "STATUS", "STARTED", "TOOK")
			for _, op := range all {
				t.add(op.Name, op.Verb, nameAndType(op.ResourceID), groupIn(op.ResourceID), standing(op), clock(op.StartTime), took(op))
			}
			if q.Limit > 0 && len(all) == q.Limit {
				t.footer = fmt.Sprintf("The latest %d; --limit 0 lists all.", q.Limit)
			}
			return showList(f.term, all, t, "There are no such operations.")
		},
	}
	c.Flags().StringVarP(&q.Group, "group", "g", "", "resource group (all groups unless set)")
	c.Flags().BoolVar(&q.Live, "live", false, "only those that have not ended")
	c.Flags().IntVar(&q.Limit, "limit", 50, "list so many at most (0: all)")
	return c
}

// mayBeGone is the id that TYPE NAME or an id means, also of a resource that is not there any more: with a
// group it is not asked for.
func mayBeGone(ctx context.Context, res *resolver, group string, args []string) (core.ID, error) {
	id, t, err := res.target(ctx, group, args)
	if core.IsCode(err, core.CodeNotFound) && len(args) == 2 && t.Name != "" {
		return id, fmt.Errorf("%w; what is gone is named with --group, or by its id", err)
	}
	return id, err
}

func operationShow(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "show OPERATION", Aliases: []string{"get"}, Short: "Show an operation, and why it failed", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.oneOperation(ctx, args[0])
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
		"Status", standing(op),
		"Started", clock(op.StartTime),
		"Ended", clockOf(op.EndTime),
		"Took", took(op),
		"Deadline", deadline(op),
		"Attempts", attempts(op),
		"Waited for by", op.Parent,
	)
	if e := op.Error; e != nil {
		out += "Error: " + errorText(e.Message, core.ErrorFromWire(e).Details)
	}
	return out
}

// standing is the status, with what it waits for.
func standing(op arm.Operation) string {
	switch {
	case op.CancelRequested != nil && op.EndTime == nil:
		return op.Status + " (cancel requested)"
	case op.Parked:
		return fmt.Sprintf("%s (waits for %s)", op.Status, count(op.Children, "operation"))
	}
	return op.Status
}

func clock(t time.Time) string { return t.Local().Format(time.DateTime) }

func clockOf(t *time.Time) string {
	if t == nil {
		return ""
	}
	return clock(*t)
}

func took(op arm.Operation) string {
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

// deadline matters while it has not passed.
func deadline(op arm.Operation) string {
	if op.EndTime != nil {
		return ""
	}
	return clockOf(op.Deadline)
}

// attempts matter when there were several.
func attempts(op arm.Operation) string {
	if op.Attempts < 2 {
		return ""
	}
	return strconv.Itoa(op.Attempts)
}

func operationLogs(f *factory) *cobra.Command {
	var follow bool
	c := &cobra.Command{
		Use: "logs OPERATION", Aliases: []string{"log"}, Short: "Show what an operation said while it ran", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.oneOperation(ctx, args[0])
			if err != nil {
				return err
			}
			if follow && f.term.output != "table" {
				return usagef("--follow shows lines as they come: leave out --output")
			}
			return showLogs(ctx, cp, op, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "go on until the operation has ended")
	return c
}

func showLogs(ctx context.Context, cp *controlPlane, op arm.Operation, follow bool) error {
	if !follow {
		all, err := cp.api.Messages(ctx, op.Name, 0, false)
		if err != nil {
			return err
		}
		return cp.term.show(view{data: orEmpty(all), text: cmp.Or(logText(all), "It has said nothing.")})
	}
	op, err := operationLog{api: cp.api, operation: op.Name}.follow(ctx, func(messages []arm.OperationMessage) error {
		_, err := fmt.Fprint(cp.term.Out, printable(logText(messages)))
		return err
	})
	if err != nil {
		return err
	}
	return endedAs(op)
}

// endedAs is the error of an operation that did not succeed.
func endedAs(op arm.Operation) error {
	if core.State(op.Status) == core.StateSucceeded {
		return nil
	}
	if op.Error != nil {
		return core.ErrorFromWire(op.Error)
	}
	return core.Errorf(core.CodeInternal, "operation %s ended as %s, without a reason", op.Name, op.Status)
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
		Use: "cancel OPERATION", Short: "End an operation before its time, and wait for its end", Args: cobra.ExactArgs(1),
		Long: `Asks for the end of an operation and waits for it. One that no worker has begun ends at once. One that a
worker is at ends at the next point where it can: what its recipe has made is recorded, is kept, and goes
when the resource is deleted or is taken up by the next write.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.oneOperation(ctx, args[0])
			if err != nil {
				return err
			}
			if err := cp.api.Cancel(ctx, op.Name); err != nil {
				return err
			}
			op, err = cp.awaitOperation(ctx, "canceling", op.Name)
			if err != nil {
				return err
			}
			if core.State(op.Status) != core.StateCanceled {
				return core.Errorf(core.CodeConflict, "operation %s ended as %s before it could be canceled", op.Name, op.Status)
			}
			return f.term.done(op, "Operation %s on %s is canceled.", op.Name, nameAndType(op.ResourceID))
		}),
	}
}

func operationRetry(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "retry OPERATION", Short: "Do again what an operation failed at", Args: cobra.ExactArgs(1),
		Long: `Repeats the failed or canceled operation that a resource ended with, as a new one, and waits for it: a write
with the properties as they are stored, sensitive ones included; or the deletion.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			op, err := cp.names.oneOperation(ctx, args[0])
			if err != nil {
				return err
			}
			again, err := cp.api.Retry(ctx, op.Name)
			if err != nil {
				return err
			}
			what := "writing " + nameAndType(op.ResourceID)
			if core.Verb(op.Verb) == core.VerbDelete {
				what = "deleting " + nameAndType(op.ResourceID)
			}
			again, err = cp.awaitOperation(ctx, what, again.Name)
			if err == nil {
				err = endedAs(again)
			}
			if err != nil {
				return err
			}
			return f.term.done(again, "%s: done, by operation %s.", capital(what), again.Name)
		}),
	}
}
