package adoption

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// stopReason is the reason why the controller stops managing a workload.
type stopReason string

const (
	// stopDeleted means that the workload is being deleted. Only its finalizer is removed, and the garbage
	// collector deletes the Secrets that nothing else uses.
	stopDeleted stopReason = "deleted"
	// stopOptedOut means that the annotations no longer request adoption. The workload is restored to the
	// user's version.
	stopOptedOut stopReason = "opted out"
)

// defaultDeletionTimeout is the default of [Reconciler.DeletionTimeout].
const defaultDeletionTimeout = 10 * time.Second

// stopManaging deletes the container resource and then removes Radial's fields from the workload.
func (p *pass) stopManaging(ctx context.Context, reason stopReason) error {
	if reason == stopDeleted && !slices.Contains(p.current.Finalizers, Finalizer) {
		return nil
	}
	p.stopReason = reason
	err := p.run(ctx, stopSteps)
	if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
		p.report.writeFailed(fmt.Errorf("cannot remove Radial's fields from the %s: %w", p.r.kind.Kind, err))
		p.sendEvents(p.report.status(p.current, pairing.Record{}, p.r.now()))
	}
	return err
}

// removeContainer succeeds once the deletion of the container resource is accepted or recorded in a tombstone.
func (p *pass) removeContainer(ctx context.Context) error {
	w, s := p.current, p.session
	if p.stopReason == stopDeleted {
		return p.requestDeletion(ctx, w.DeletionTimestamp.Time)
	}
	// kubectl replace can remove the finalizer and the status, so any trace of an adoption counts. A needless
	// request is safe, because the control plane refuses to delete the resource of another owner.
	if !slices.Contains(w.Finalizers, Finalizer) && parseStatus(w).Container == "" && !s.paired() && !w.marked && w.dataHash == "" {
		return nil
	}
	if s.unreadySince.IsZero() {
		s.unreadySince = p.r.now()
	}
	if err := p.requestDeletion(ctx, s.unreadySince); err != nil {
		return err
	}
	s.record = pairing.Record{}
	return nil
}

// requestDeletion asks the control plane to delete every resource of the workload. The timeout counts from since.
func (p *pass) requestDeletion(ctx context.Context, since time.Time) error {
	s, id := p.session, p.containerID()
	p.track()
	out, err := p.r.Runner.Remove(ctx, id, containerVersion, string(p.current.UID), &s.record)
	p.track()
	var message string
	switch op := s.record.Operation; {
	case err != nil:
		out.RetryAfter = s.nextDelay()
		message = "cannot reach the Radial server; the container resource will be deleted when the server is back"
	case out.State == pairing.Done:
		s.attempts = 0
		return nil
	case op != nil && op.OperationKind == pairing.DELETE: // One deletion is accepted. Tombstones take over the others.
		s.attempts = 0
		accepted, _ := core.ParseID(op.Target)
		if p.deletionMayFail(ctx, accepted) {
			return p.writeTombstones(ctx, s.record.IDs(id))
		}
		return p.writeTombstones(ctx, slices.DeleteFunc(s.record.IDs(id), accepted.Equal))
	case out.State == pairing.Failed:
		p.sendEvents(p.failedStatus(radapp.ReasonContainerFailed, out.Err.Message))
		message = "the Radial server refused to delete the container resource; the deletion is retried in the background"
	default:
		message = "another operation on the container resource has not finished; the deletion is retried in the background"
	}
	if left := cmp.Or(p.r.DeletionTimeout, defaultDeletionTimeout) - p.r.now().Sub(since); left > 0 {
		p.report.requeueWithin(out.RetryAfter)
		p.report.requeueWithin(left)
		return errWaiting
	}
	if err := p.writeTombstones(ctx, s.record.IDs(id)); err != nil {
		return err
	}
	p.event(corev1.EventTypeWarning, reasonTombstone, message)
	return nil
}

func (p *pass) failedStatus(reason, message string) workloadStatus {
	rep := report{phrase: radapp.PhraseFailed, reason: reason, message: message}
	return rep.status(p.current, pairing.Record{}, p.r.now())
}

func (p *pass) removeFinalizer(ctx context.Context) error {
	return p.patch(ctx, types.StrategicMergePatchType, metadataPath.with(map[string]any{
		"uid": p.current.UID, "$deleteFromPrimitiveList/finalizers": []string{Finalizer},
	}))
}

// removeFields removes the finalizer. After an opt-out it also removes the variables, the hold and the status.
func (p *pass) removeFields(ctx context.Context) error {
	if p.stopReason == stopDeleted {
		return p.removeFinalizer(ctx)
	}
	if err := p.refresh(ctx); err != nil {
		return err
	}
	if workload.ParseIntent(p.current.Annotations).Adopted {
		return errStale
	}
	p.initial = p.current // The cached object may have had no template.
	if err := p.emptyJobSecret(ctx); err != nil {
		return err
	}
	var status workloadStatus
	var text string
	if len(p.intent.Problems) > 0 { // A status stays to explain why a misspelt annotation has no effect.
		var messages []string
		for _, f := range p.intent.Problems {
			messages = append(messages, f.Message)
		}
		status = p.failedStatus(radapp.ConditionUnknownAnnotation, strings.Join(messages, "; "))
		text = status.encode()
	}
	p.rememberStatus(text)
	if err := p.patchPause(ctx, removeAllFields(p.current, text)...); err != nil {
		return err
	}
	p.session.unreadySince = time.Time{}
	p.sendEvents(status)
	return nil
}

// removeSecrets retires the connection Secrets after an opt-out, and then drops the workload's session.
func (p *pass) removeSecrets(ctx context.Context) error {
	if p.stopReason == stopDeleted {
		return nil
	}
	// Admission may have removed the injected entries already, and then only the revisions lead to the Secrets.
	hadRevisions := p.r.kind.row.Runs == workload.Continuously && slices.Contains(p.initial.Finalizers, Finalizer)
	if hadRevisions || len(p.initial.secrets) > 0 || len(p.session.unusedSecrets) > 0 {
		if done, err := p.retireSecrets(ctx); !done {
			p.report.requeueWithin(revisionRetryDelay)
			return err
		}
	}
	if len(p.intent.Problems) == 0 {
		p.r.forget(p.key)
	}
	return nil
}
