package core

import "time"

// Permit allows a program with outside effects, which no fence can reject, to run for an operation. No other worker runs
// the operation before the permit's kill time.
type Permit interface {
	// Deadline returns when the program must be interrupted and when it must be killed, by this process's monotonic clock.
	// extended is closed when later times are available.
	Deadline() (interrupt, kill time.Time, extended <-chan struct{})
	// Expired reports that the program was stopped because of the deadline. It cancels the context of the controller,
	// which runs again if the worker still has the operation.
	Expired()
}
