package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
)

// interruption is the cause of a context that a signal has canceled.
type interruption struct {
	signal os.Signal
	// next is canceled by the following signal.
	next context.Context
}

// Error implements error.
func (i interruption) Error() string { return context.Canceled.Error() }

// Unwrap lets callers match the error of a library that returns the cause of a context.
func (i interruption) Unwrap() error { return context.Canceled }

// withSignals returns a context that SIGINT and SIGTERM cancel with an [interruption].
func withSignals() context.Context {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	first, cancelFirst := context.WithCancelCause(context.Background())
	next, cancelNext := context.WithCancel(context.Background())
	go func() {
		cancelFirst(interruption{signal: <-signals, next: next})
		<-signals
		cancelNext()
	}()
	return first
}

// offerCancel asks a user who pressed Ctrl-C whether to cancel the operation that the command was waiting for, and does
// so. It returns false if it has nothing to say about the operation, which then continues.
func offerCancel(ctx context.Context, f *cmdutil.Factory) bool {
	term, pending := f.Term, f.Term.WaitingFor
	var cause interruption
	if !errors.As(context.Cause(ctx), &cause) || cause.signal != syscall.SIGINT || !term.Interactive ||
		pending.Name == "" || pending.What == ui.Canceling {
		return false
	}
	term.Interrupted = cause.next.Done()
	fmt.Fprintln(term.Err) // The terminal has echoed ^C.
	if yes, _ := term.Ask(fmt.Sprintf("The server is still %s. Cancel the operation?", pending.What)); !yes {
		return false
	}
	op, err := f.Connection.CancelOperation(cause.next, pending.Name)
	switch {
	case cause.next.Err() != nil:
		return false
	case err != nil:
		printError(f, 0, fmt.Errorf("cannot cancel the operation: %w (see radial operation show %s)", err, pending.Name))
	default:
		fmt.Fprintf(term.Err, "Operation %s on %s canceled.\n", op.Name, ui.NameAndType(op.ResourceID))
	}
	return true
}
