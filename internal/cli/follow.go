package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// operationLog reads the log of an operation while it is written.
type operationLog struct {
	api       *client.Client
	operation string
	// waitOutOutages makes follow wait for a server that cannot be reached, instead of failing.
	waitOutOutages bool
}

// follow passes each batch of new messages to show, and returns the operation once it has finished.
func (l operationLog) follow(ctx context.Context, show func([]arm.OperationMessage) error) (arm.Operation, error) {
	outage := func(err error) bool { return l.waitOutOutages && core.IsCode(err, core.CodeUnavailable) }
	for last := int64(0); ; {
		// Reading the operation before its messages ensures that the last messages are not missed.
		op, err := l.api.Operation(ctx, l.operation)
		if err != nil && !outage(err) {
			return op, err
		}
		ended := err == nil && op.EndTime != nil
		messages, err := l.api.Messages(ctx, l.operation, last, !ended)
		switch {
		case outage(err) && ctx.Err() == nil && !ended:
			_, err = l.api.AwaitOperation(ctx, l.operation)
		case err == nil && len(messages) > 0:
			last = messages[len(messages)-1].Seq
			err = show(messages)
		}
		if err != nil || ended {
			return op, err
		}
	}
}

// followSteps shows the steps of the named deployment or stack, and returns its operation once it has finished.
func (cp *controlPlane) followSteps(ctx context.Context, operation, what, name string) (arm.Operation, error) {
	defer cp.term.waitFor(ctx, operation, what)()
	steps := &stepPrinter{term: cp.term, name: name}
	defer cp.term.spin(steps.label)()
	log := operationLog{api: cp.api, operation: operation, waitOutOutages: true}
	return log.follow(ctx, func(messages []arm.OperationMessage) error {
		for _, m := range messages {
			steps.printMessage(m)
		}
		return nil
	})
}

// stepPrinter prints a line for each finished deployment step, and lists the running steps in a spinner's
// label.
type stepPrinter struct {
	term    *terminal
	name    string
	mu      sync.Mutex
	running []string
	// seen holds the events that a deployment logs again each time it resumes after waiting.
	seen map[stepEvent]bool
}

// stepEvent holds the fields that identify an event of a deployment.
type stepEvent struct{ Deployment, Symbol, ID, Operation, State, Text string }

// isRepeat records an event, and reports whether it was recorded before.
func (l *stepPrinter) isRepeat(e stepEvent) bool {
	if l.seen == nil {
		l.seen = map[stepEvent]bool{}
	}
	repeat := l.seen[e]
	l.seen[e] = true
	return repeat
}

func (l *stepPrinter) label() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	what := "deploying " + l.name
	if n := len(l.running); n > 0 {
		what += ": " + strings.Join(l.running[:min(n, 3)], ", ")
		if n > 3 {
			what += fmt.Sprintf(" and %d more", n-3)
		}
	}
	return what
}

// printMessage prints one log message and updates the list of running steps.
func (l *stepPrinter) printMessage(m arm.OperationMessage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var e stepEvent
	if len(m.Event) > 0 && json.Unmarshal(m.Event, &e) == nil {
		name := strings.TrimPrefix(e.Deployment+"/"+e.Symbol, "/")
		if e.State == "Running" {
			if !slices.Contains(l.running, name) {
				l.running = append(l.running, name)
			}
			if l.term.Terminal && !strings.HasPrefix(e.Text, "not ready: ") && !strings.HasPrefix(e.Text, "warning: ") {
				return // The spinner already shows this step.
			}
		} else {
			l.running = slices.DeleteFunc(l.running, func(r string) bool { return r == name })
		}
		// A retry or a reason for waiting is news even if it has occurred before.
		recurs := strings.HasPrefix(e.Text, "not ready: ") || strings.Contains(e.Text, "retrying ")
		if e.State == "Succeeded" && e.Operation == "EvaluateDeploymentOutput" || !recurs && l.isRepeat(e) {
			return
		}
	}
	l.term.printLine(m.Text)
}

// waitReporter shows the latest line of an operation's log as the reason for waiting. Reading the log is best
// effort: errors do not interrupt the wait. Call stop before showing other progress on the terminal.
type waitReporter struct {
	factory          *factory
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
	f.factory.term.reportWaiting(state)
	if operation == "" {
		return
	}
	cp, err := f.factory.connect()
	if err != nil {
		return
	}
	f.cancel = background(ctx, func(ctx context.Context) {
		_, _ = operationLog{api: cp.api, operation: operation}.follow(ctx, func(messages []arm.OperationMessage) error {
			cp.term.reportWaiting(state + ": " + messages[len(messages)-1].Text)
			return nil
		})
	})
}

func (f *waitReporter) stop() {
	if f.cancel != nil {
		f.cancel()
	}
}
