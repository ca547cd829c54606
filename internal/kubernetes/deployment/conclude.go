package deployment

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
)

// conclude releases the rollout if it may start and writes the status, in one
// patch where both are due.
func (r *Reconciler) conclude(ctx context.Context, d *appsv1.Deployment, s *session, inj Injection, rep report) (time.Duration, error) {
	release := false
	unready := r.unreadyFor(s, rep)
	if PauseOf(d) == Held && rep.complete && !rep.blocked && !rep.updatingFirst(unready) {
		live := new(appsv1.Deployment)
		if err := r.Reader.Get(ctx, kube.ObjectKeyFromObject(d), live); err != nil {
			return 0, err
		}
		// The facts of this very object decide, whatever the cache said.
		if live.UID != d.UID || ObservedHash(live) != ObservedHash(d) || PauseOf(live) != Held || !inj.Holds(live.Name, &live.Spec.Template) {
			return stale, nil
		}
		d, release = live, true
	}
	before := ParseStatus(d)
	if rep.reason == ReasonServerUnavailable && PauseOf(d) != Held &&
		before.ready().Status == metav1.ConditionTrue && before.ObservedHash == ObservedHash(d) {
		// Ready stays Ready: the injected data is still valid, and a server's restart
		// is no reason to write to every Deployment of a cluster.
		return rep.wait, nil
	}
	if !rep.ready() && !release && unready < patience {
		return min(nonzero(rep.wait, patience), patience-unready), nil
	}
	status, err := r.writeStatus(ctx, d, s, rep, release)
	if err != nil {
		return r.concludeFailure(ctx, d, s, rep, fmt.Errorf("cannot update the Deployment: %w", err))
	}
	r.tell(d, s, status)
	return rep.wait, nil
}

// concludeFailure reports a failed write in the status and in an event, and
// returns it to be retried with back-off.
func (r *Reconciler) concludeFailure(ctx context.Context, d *appsv1.Deployment, s *session, rep report, err error) (time.Duration, error) {
	if superseded(err) || ctx.Err() != nil {
		return 0, err
	}
	rep.writeFailed(err)
	// Whatever refused the write may refuse the status, too. The event is sent anyway.
	status, _ := r.writeStatus(ctx, d, s, rep, false)
	r.tell(d, s, status)
	return 0, err
}

// reportRemoval sends an event when the cluster refuses the write that ends an
// adoption.
func (r *Reconciler) reportRemoval(d *appsv1.Deployment, s *session, err error) {
	if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
		var rep report
		rep.writeFailed(fmt.Errorf("cannot remove Radial's fields from the Deployment: %w", err))
		r.tell(d, s, rep.status(Status{}, d, s, false, r.now()))
	}
}

// superseded reports whether a write failed only because its object has changed or
// is gone.
func superseded(err error) bool { return apierrors.IsConflict(err) || apierrors.IsNotFound(err) }

// writeStatus writes as much of the status as fits, if it changed, and ends the
// hold if release is set. It returns the whole status, also with an error.
func (r *Reconciler) writeStatus(ctx context.Context, d *appsv1.Deployment, s *session, rep report, release bool) (Status, error) {
	status := rep.status(ParseStatus(d), d, s, PauseOf(d) == Users, r.now())
	text, whole := status.fit(d.Annotations)
	if !whole {
		status.Conditions = append(status.Conditions, metav1.Condition{Type: ReasonStatusTruncated, Reason: ReasonStatusTruncated,
			Message: AnnotationStatus + " is shortened or left out because the annotations are close to the limit of 256 KiB; shorten other annotations"})
	}
	annotations := map[string]any{}
	switch {
	case text == d.Annotations[AnnotationStatus] && r.wrote(d): // The cache may be behind the last write.
	case text == "":
		annotations[AnnotationStatus] = nil
	default:
		annotations[AnnotationStatus] = text
	}
	if _, marked := d.Annotations[AnnotationHeld]; release || marked && PauseOf(d) == Free {
		annotations[AnnotationHeld] = nil
	}
	if len(annotations) == 0 {
		return status, nil
	}
	r.note(s, text)
	_, err := r.patch(ctx, d, types.MergePatchType, annotate(d, annotations, release))
	return status, err
}

// note remembers the status that is about to be written, so that its own event
// wakes nobody.
func (r *Reconciler) note(s *session, text string) {
	r.mu.Lock()
	s.written = text
	r.mu.Unlock()
}

// unreadyFor answers how long the Deployment has not been Ready for the same
// cause, and keeps count of it.
func (r *Reconciler) unreadyFor(s *session, rep report) time.Duration {
	now := r.now()
	switch {
	case rep.ready():
		s.unready, s.cause = time.Time{}, ""
		return 0
	case s.unready.IsZero(), s.cause != rep.cause():
		s.unready, s.cause = now, rep.cause()
	}
	return now.Sub(s.unready)
}

func nonzero(d, otherwise time.Duration) time.Duration {
	if d > 0 {
		return d
	}
	return otherwise
}

func (r *Reconciler) eventf(d *appsv1.Deployment, kind, reason, format string, args ...any) {
	r.Events.Eventf(d, nil, kind, reason, reason, format, args...)
}

// tell sends one event for each distinct cause: a reason and message that the
// status did not have yet. Ready is reported only after another cause was.
func (r *Reconciler) tell(d *appsv1.Deployment, s *session, status Status) {
	told := make(map[string]bool)
	for _, c := range status.Conditions {
		cause := c.Reason + "\x00" + c.Message
		told[cause] = true
		kind := corev1.EventTypeWarning
		if c.Type == ConditionReady {
			fine := c.Status == metav1.ConditionTrue
			if fine || status.Phrase != PhraseFailed && c.Reason != ReasonWriteFailed {
				kind = corev1.EventTypeNormal
			}
			was := s.troubled
			s.troubled = !fine
			if fine && !was {
				continue
			}
		}
		if !s.told[cause] {
			r.eventf(d, kind, c.Reason, "%s", c.Message)
		}
	}
	s.told = told
}
