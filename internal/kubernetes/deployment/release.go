package deployment

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
)

// releaseAndReport releases a held rollout whose connection data is in place and writes the status, in one patch.
func (p *pass) releaseAndReport(ctx context.Context) error {
	w := p.current
	release := p.decision.inject && w.pause == pausedByHold
	switch {
	case release: // Only the live object can justify a release, because the cache may be behind.
		if err := p.refresh(ctx); err != nil {
			return err
		}
		if p.current.pause != pausedByHold || !p.injection.Holds(p.key.Name, p.current.template) {
			return errStale
		}
	case p.report.reason == radapp.ReasonServerUnavailable && w.pause != pausedByHold && w.reportedReady():
		// The injected data is still valid, and a server's restart is no reason to write to every workload.
		return nil
	case p.decision.grace > 0:
		p.report.sooner(p.decision.grace)
		return nil
	}
	status, err := p.writeStatus(ctx, release)
	if err != nil {
		return p.reportFailure(ctx, "cannot update the Deployment", err)
	}
	p.sendEvents(status)
	return nil
}

// reportedReady reports whether the status annotation says Ready about this version of the workload.
func (w *Snapshot) reportedReady() bool {
	status := parseStatus(w)
	return status.ready().Status == metav1.ConditionTrue && status.ObservedHash == w.observedHash
}

// reportFailure reports a failed write in the status and in an event, and returns the error, which may be nil.
func (p *pass) reportFailure(ctx context.Context, what string, err error) error {
	if err == nil || superseded(err) || ctx.Err() != nil {
		return err
	}
	err = fmt.Errorf("%s: %w", what, err)
	p.report.writeFailed(err)
	// Whatever refused the write may refuse the status, too. The event is sent anyway.
	status, _ := p.writeStatus(ctx, false)
	p.sendEvents(status)
	return err
}

// superseded reports whether a write failed only because its object has changed or is gone.
func superseded(err error) bool {
	return errors.Is(err, errStale) || apierrors.IsConflict(err) || apierrors.IsNotFound(err)
}

// writeStatus writes as much of the status as fits, if it changed, and ends the
// hold if release is set. It returns the whole status, also with an error.
func (p *pass) writeStatus(ctx context.Context, release bool) (workloadStatus, error) {
	w := p.current
	status := p.report.status(w, p.session.mem, p.r.now())
	text, whole := status.fit(w.Annotations)
	if !whole {
		status.Conditions = append(status.Conditions, metav1.Condition{Type: reasonStatusTruncated, Reason: reasonStatusTruncated,
			Message: radapp.AnnotationStatus + " is shortened or left out because the annotations are close to the limit of 256 KiB; " +
				"shorten other annotations"})
	}
	annotations := map[string]any{}
	switch {
	case text == w.Annotations[radapp.AnnotationStatus] && p.r.wrote(w.object): // The cache may be behind the last write.
	case text == "":
		annotations[radapp.AnnotationStatus] = nil
	default:
		annotations[radapp.AnnotationStatus] = text
	}
	if release || w.marked && w.pause == notPaused {
		annotations[radapp.AnnotationHeld] = nil
	}
	if len(annotations) == 0 {
		return status, nil
	}
	patch := metadataPath.with(map[string]any{"uid": w.UID, "annotations": annotations})
	if release {
		patch = pausePatch(w, nil, annotations)
	}
	p.rememberStatus(text)
	return status, p.patch(ctx, types.MergePatchType, patch)
}

// rememberStatus records the status that is about to be written, so that the write triggers no reconcile.
func (p *pass) rememberStatus(text string) {
	p.r.mu.Lock()
	defer p.r.mu.Unlock()
	p.session.written = text
}

func (p *pass) event(kind, reason, message string) {
	p.r.Events.Eventf(p.initial.object, nil, kind, reason, reason, "%s", message)
}

// sendEvents sends one event for each distinct cause: a reason and message that the
// status did not have yet. Ready is reported only after another cause was.
func (p *pass) sendEvents(status workloadStatus) {
	s := p.session
	reported := make(map[string]bool)
	for _, c := range status.Conditions {
		cause := c.Reason + "\x00" + c.Message
		reported[cause] = true
		kind := corev1.EventTypeWarning
		if c.Type == radapp.ConditionReady {
			fine := c.Status == metav1.ConditionTrue
			if fine || status.Phrase != radapp.PhraseFailed && c.Reason != reasonWriteFailed {
				kind = corev1.EventTypeNormal
			}
			was := s.troubled
			s.troubled = !fine
			if fine && !was {
				continue
			}
		}
		if !s.reported[cause] {
			p.event(kind, c.Reason, c.Message)
		}
	}
	s.reported = reported
}
