package operator

import (
	"fmt"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// requestState is the state of a cloud request at a point in time.
type requestState struct {
	// Phase is Waiting, Ready, Recovered or Failed.
	Phase v1alpha1.Phase
	// Detail is the provider's message or the operator's fallback. It is empty if there is nothing to report
	// yet.
	Detail string
	// Response is the request's status if Phase is done, and nil otherwise, so that outputs for an outdated
	// spec are never used.
	Response *v1alpha1.CloudResourceStatus
	// Next is the time at which Detail changes even without a new response, or zero for never.
	Next time.Time
}

// timestampResolution is the precision of API server timestamps. It is added to the acknowledgement bound, so
// that a timeout is never reported early.
const timestampResolution = time.Second

// evaluateRequest computes the state of a request, which may be nil:
//   - A missing request is Waiting.
//   - A request whose generation is not acknowledged is Waiting. After the acknowledgement bound, the detail
//     reports that no provider has answered.
//   - A Ready or Recovered request is done.
//   - A Failed request has the provider's detail.
//   - A request in any other phase is Waiting with the provider's detail. Once the detail is older than the
//     bound, its age is appended.
//
// The bound starts when the current spec was written, so it applies to every generation.
func evaluateRequest(r *v1alpha1.CloudResource, bound time.Duration, now time.Time) requestState {
	if r == nil {
		return requestState{Phase: v1alpha1.PhaseWaiting}
	}
	s := &r.Status
	if s.ObservedGeneration != r.Generation {
		v := requestState{Phase: v1alpha1.PhaseWaiting}
		if deadline := v1alpha1.AskedAt(r).Add(timestampResolution + bound); now.Before(deadline) {
			v.Next = deadline
			if s.ObservedGeneration > 0 {
				v.Detail = v1alpha1.DetailBehind(r.Generation)
			}
			return v
		}
		v.Detail = v1alpha1.DetailUnanswered(r.Spec.Provider)
		return v
	}
	switch s.Phase {
	case v1alpha1.PhaseReady, v1alpha1.PhaseRecovered:
		return requestState{Phase: s.Phase, Response: s}
	case v1alpha1.PhaseFailed:
		v := requestState{Phase: v1alpha1.PhaseFailed, Detail: v1alpha1.Clean(s.Detail)}
		if v.Detail == "" {
			v.Detail = v1alpha1.DetailNoReason
		}
		return v
	}
	v := requestState{Phase: v1alpha1.PhaseWaiting, Detail: v1alpha1.Clean(s.Detail)}
	reported := v1alpha1.SaidAt(r)
	if deadline := reported.Add(bound); now.Before(deadline) {
		v.Next = deadline
		return v
	}
	if v.Detail == "" {
		v.Detail = "the provider has read the request"
	}
	age, rest := formatAge(now.Sub(reported))
	v.Detail += " (said " + age + " ago)"
	v.Next = now.Add(rest)
	return v
}

// formatAge formats an age in a single unit that grows with the age. It also returns the time until the text
// changes.
func formatAge(d time.Duration) (text string, rest time.Duration) {
	unit, suffix := 24*time.Hour, "d"
	switch {
	case d < time.Minute:
		// Steps of ten seconds limit the number of status writes.
		step := 10 * time.Second
		return fmt.Sprintf("%ds", int(d.Truncate(step).Seconds())), step - d%step
	case d < time.Hour:
		unit, suffix = time.Minute, "m"
	case d < 48*time.Hour:
		unit, suffix = time.Hour, "h"
	}
	return fmt.Sprintf("%d%s", d/unit, suffix), unit - d%unit
}

// earliest returns the earlier of two times, treating zero as never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
