// Package step names the reasons for which a running step of a deployment or a stack reports again, and says what a line of
// an operation's log means to a person who waits.
package step

// Reason is the field reason of an event in an operation's log. It is empty if the step only starts or ends.
type Reason string

// These are the values of [Reason].
const (
	NotReady Reason = "NotReady" // The step waits for its resource.
	Retrying Reason = "Retrying" // The step has failed and is tried again.
	Warning  Reason = "Warning"  // The step continues, but the user should know what happened.
)
