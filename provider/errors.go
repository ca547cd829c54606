package provider

import (
	"errors"
	"fmt"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// ErrMoved means that the resource was created in a different account or location than the installation now
// uses. The request is reported as Failed, with the protocol's standard message.
var ErrMoved = errors.New(v1alpha1.DetailMoved)

// statusError is an error whose message is shown to project members in the request's status.
type statusError struct {
	phase v1alpha1.Phase
	text  string
	// final is true if only a change to the request or the installation can fix the error, so it is not
	// retried.
	final bool
}

func (o *statusError) Error() string { return o.text }

// Waiting returns an error for a cloud that needs more time or is unavailable. The request is reported as
// Waiting and retried with backoff. The message must not contain secrets.
func Waiting(format string, args ...any) error {
	return &statusError{phase: v1alpha1.PhaseWaiting, text: fmt.Sprintf(format, args...)}
}

// Refused returns an error for a call that the cloud rejected. The request is reported as Failed, but is
// retried with backoff because the cause may be fixed. The message should say what a project member or
// administrator can do, and must not contain secrets.
func Refused(format string, args ...any) error {
	return &statusError{phase: v1alpha1.PhaseFailed, text: fmt.Sprintf(format, args...)}
}

// Taken returns the error for a bucket name that is already in use, either by another customer or for another
// purpose in the same account.
func Taken(bucket string) error {
	return Refused("bucket %s is held by someone else; a provider never adopts it", bucket)
}

// invalid returns a permanent error for an invalid request.
func invalid(format string, args ...any) error {
	return &statusError{phase: v1alpha1.PhaseFailed, text: fmt.Sprintf(format, args...), final: true}
}

// PhaseOf returns the phase for an error: Waiting for [Waiting], Failed for [Refused] and [ErrMoved], and the
// empty string otherwise.
func PhaseOf(err error) v1alpha1.Phase {
	var o *statusError
	switch {
	case errors.Is(err, ErrMoved):
		return v1alpha1.PhaseFailed
	case errors.As(err, &o):
		return o.phase
	}
	return ""
}
