package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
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

// interruptibleReader lets Ctrl-C end a read from the terminal with [context.Canceled].
type interruptibleReader struct {
	from io.Reader
	term *terminal
}

// Read implements [io.Reader].
func (r interruptibleReader) Read(p []byte) (int, error) {
	var n int
	buffer, done := make([]byte, len(p)), make(chan error, 1) // An abandoned read must not write to p.
	go func() {
		var err error
		n, err = r.from.Read(buffer)
		done <- err
	}()
	select {
	case err := <-done:
		return copy(p, buffer[:n]), err
	case <-r.term.interrupted:
		return 0, context.Canceled
	}
}

// offerCancel asks a user who pressed Ctrl-C whether to cancel the operation that the command was waiting for, and does
// so. It returns false if it has nothing to say about the operation, which then continues.
func offerCancel(ctx context.Context, f *factory) bool {
	term, pending := f.term, f.term.waitingFor
	var cause interruption
	if !errors.As(context.Cause(ctx), &cause) || cause.signal != syscall.SIGINT || !term.Interactive ||
		pending.name == "" || pending.what == canceling {
		return false
	}
	term.interrupted = cause.next.Done()
	fmt.Fprintln(term.Err) // The terminal has echoed ^C.
	if yes, _ := term.ask(fmt.Sprintf("The server is still %s. Cancel the operation?", pending.what)); !yes {
		return false
	}
	op, err := f.connection.cancelOperation(cause.next, pending.name)
	switch {
	case cause.next.Err() != nil:
		return false
	case err != nil:
		printError(f, 0, fmt.Errorf("cannot cancel the operation: %w (see radial operation show %s)", err, pending.name))
	default:
		fmt.Fprintf(term.Err, "Operation %s on %s canceled.\n", op.Name, nameAndType(op.ResourceID))
	}
	return true
}
