package cmdutil

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// OperationLog reads the log of an operation while it is written.
type OperationLog struct {
	API       *client.Client
	Operation string
	// waitOutOutages makes follow wait for a server that cannot be reached, instead of failing.
	waitOutOutages bool
}

// Follow passes each batch of new messages to show, and returns the operation once it has finished.
func (l OperationLog) Follow(ctx context.Context, show func([]arm.OperationMessage) error) (arm.Operation, error) {
	outage := func(err error) bool { return l.waitOutOutages && core.IsCode(err, core.CodeUnavailable) }
	for last := int64(0); ; {
		// Reading the operation before its messages ensures that the last messages are not missed.
		op, err := l.API.Operation(ctx, l.Operation)
		if err != nil && !outage(err) {
			return op, err
		}
		ended := err == nil && op.EndTime != nil
		messages, err := l.API.Messages(ctx, l.Operation, last, !ended)
		switch {
		case outage(err) && ctx.Err() == nil && !ended:
			_, err = l.API.AwaitOperation(ctx, l.Operation)
		case err == nil && len(messages) > 0:
			last = messages[len(messages)-1].Seq
			err = show(messages)
		}
		if err != nil || ended {
			return op, err
		}
	}
}

// FollowSteps shows the steps of the named deployment or stack, and returns its operation once it has finished.
func (cp *ControlPlane) FollowSteps(ctx context.Context, operation, what string, steps *ui.StepPrinter) (arm.Operation, error) {
	defer cp.Term.WaitFor(ctx, operation, what)()
	defer cp.Term.Spin(steps.Label)()
	log := OperationLog{API: cp.API, Operation: operation, waitOutOutages: true}
	return log.Follow(ctx, func(messages []arm.OperationMessage) error {
		for _, m := range messages {
			steps.PrintMessage(m)
		}
		return nil
	})
}

// OperationError returns the error of a finished operation, or nil if it succeeded.
func OperationError(op arm.Operation) error {
	if core.State(op.Status) == core.StateSucceeded {
		return nil
	}
	if op.Error != nil {
		return core.ErrorFromWire(op.Error)
	}
	return core.Errorf(core.CodeInternal, "operation %s finished as %s without an error message", op.Name, op.Status)
}
