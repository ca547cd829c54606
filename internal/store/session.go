package store

import "time"

const (
	// SessionPrefix starts the name of every worker that has a session. Other workers keep their leases until they
	// expire.
	SessionPrefix = "session:"
	// SessionGrace is how long the leases of a worker last after its session has ended. A worker that is still
	// alive must open a new session within that time, or stop working.
	SessionGrace = 2 * time.Second
)

// Session shows the other processes of a store that a worker is alive; see [Queue.HoldSession].
type Session struct {
	Worker string
	// First is true for the first session of a worker. It also shortens the leases of workers that were gone before
	// it opened. Later sessions do not, because an outage of the store ends the sessions of live workers too.
	First bool
	// Restore, if not zero, is the time until which the worker's leases are extended when the session opens, in
	// case they were shortened.
	Restore time.Time
	// Opened is called when the session is open. Departed is called after the leases of other workers may have been
	// shortened. Neither may block.
	Opened, Departed func()
}
