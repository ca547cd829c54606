package launcher

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Deadline holds the values of [Now] at which a command is interrupted and killed. The zero value means never.
type Deadline struct {
	Interrupt, Kill time.Duration
}

func (d Deadline) isZero() bool { return d == Deadline{} }

// Now reads the monotonic clock that all processes of this machine share. A deadline on it does not move if its message is
// delayed, or if the time of day is set.
func Now() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Every supported system has this clock.
	return time.Duration(now.Nano())
}

// supervise signals a command as the orders and the deadline require. It kills the command when orders is closed.
func supervise(command interface{ Signal(os.Signal) error }, deadline Deadline, orders <-chan Order, expired func()) {
	defer func() { _ = command.Signal(syscall.SIGKILL) }() // The command may have exited already.
	for interrupted := false; ; {
		var due <-chan time.Time
		switch {
		case deadline.isZero():
		case interrupted:
			due = time.After(deadline.Kill - Now())
		default:
			due = time.After(deadline.Interrupt - Now())
		}
		select {
		case order, open := <-orders:
			if !open {
				return
			}
			if !order.Interrupt {
				deadline = order.Deadline
				continue
			}
		case <-due:
			if expired(); interrupted {
				return
			}
		}
		if !interrupted {
			interrupted = true
			_ = command.Signal(syscall.SIGINT)
		}
	}
}
