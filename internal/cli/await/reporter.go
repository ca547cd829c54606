package await

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
)

// waitReporter shows the latest line of an operation's log as the reason for waiting. Reading the log is best
// effort: errors do not interrupt the wait. Call stop before showing other progress on the terminal.
type waitReporter struct {
	factory          *cmdutil.Factory
	state, operation string
	cancel           func()
}

// follow shows state, followed by the operation's log if operation is not empty. Repeating a call has no
// effect.
func (f *waitReporter) follow(ctx context.Context, state, operation string) {
	if state == f.state && operation == f.operation {
		return
	}
	f.stop()
	f.state, f.operation = state, operation
	f.factory.Term.ReportWaiting(state)
	if operation == "" {
		return
	}
	cp, err := f.factory.Connect()
	if err != nil {
		return
	}
	f.cancel = ui.Background(ctx, func(ctx context.Context) {
		_, _ = cmdutil.OperationLog{API: cp.API, Operation: operation}.Follow(ctx, func(messages []arm.OperationMessage) error {
			cp.Term.ReportWaiting(state + ": " + messages[len(messages)-1].Text)
			return nil
		})
	})
}

func (f *waitReporter) stop() {
	if f.cancel != nil {
		f.cancel()
	}
}
