package promises

import (
	"regexp"

	"github.com/radial-project/radial/test/promises/oracle"
)

var (
	// busy matches the answers that ask to wait for another operation.
	busy = regexp.MustCompile(`(?i)in progress|is being changed|DeploymentActive|wait for it to finish`)
	// outage matches the answers that say that a program cannot be reached.
	outage = regexp.MustCompile(`(?i)unavailable|cannot reach|connection (reset|refused)|\bEOF\b`)
	// slow matches the answer to a preview that has run out of time, which depends on the machine's load.
	slow = regexp.MustCompile(`not previewed (in time|within)`)
)

// Disturb announces a fault. Histories tolerate outages only until the returned function is called.
func (s *Suite) Disturb() (end func()) {
	s.disturbances.Add(1)
	return func() { s.disturbances.Add(-1) }
}

// tolerate returns the message of an outage as an obstacle to wait for. Without a fault, it ends the run.
func (r *run) tolerate(message string) string {
	if r.disturbances.Load() == 0 && !slow.MatchString(message) {
		r.end(oracle.Violation{Promise: oracle.Truth, Text: "there is an outage without a fault: " + message})
	}
	return "there is an outage: " + message
}
