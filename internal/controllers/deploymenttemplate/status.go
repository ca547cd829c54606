package deploymenttemplate

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// state says which conditions a stop sets.
type state int

const (
	// stalled means that somebody has to change something.
	stalled state = iota
	// retrying means that an attempt has failed, and the next may succeed.
	retrying
	// progressing means that work is under way, or waits for something that is expected.
	progressing
	// idle means that nothing happens on purpose.
	idle
	ready
)

// stop is an error that ends a reconcile, and describes the condition that the object gets.
type stop struct {
	reason, message string
	state           state
	// after, unless it is zero, is the delay after which to reconcile even if nothing changes.
	after time.Duration
	// retryOn is the id of a stack whose change may end the failure.
	retryOn string
}

func (s *stop) Error() string { return s.reason + ": " + s.message }

func stall(reason, format string, args ...any) *stop {
	return &stop{reason: reason, message: fmt.Sprintf(format, args...), state: stalled}
}

var failureBackoff = core.Backoff{Initial: 2 * time.Second, Max: 5 * time.Minute}

const (
	// accessRetry is the longest delay after a refusal. No event announces a new role or the annotation of a namespace.
	accessRetry = 20 * time.Second
	// maxMessage limits a condition's message, and maxNote that of an event.
	maxMessage, maxNote = 8000, 1000
)

// fail records the failure of an attempt, so that the same inputs are not tried again before it is due.
func (p *pass) fail(err error) error {
	s, ok := errors.AsType[*stop](err)
	if !ok || s.state > retrying {
		return err
	}
	p.recordFailure(p.inputs, s)
	return p.pendingFailure()
}

// refused returns the stop for a request that the server has not accepted. The retry of a failed change needs a new approval,
// whose message must not hide that failure.
func (p *pass) refused(err error) error {
	err = refusalOf(err)
	s, ok := errors.AsType[*stop](err)
	if f := p.template.Status.Failure; ok && s.reason == radapp.ReasonWaitingForApproval && p.stack != nil && !hasSucceeded(p.stack) &&
		f != nil && f.Hash == p.inputs {
		s.message += ". The last attempt failed: " + f.Message
	}
	return p.fail(err)
}

func (p *pass) recordFailure(inputs string, s *stop) {
	f := &radapp.Failure{Hash: inputs, Code: s.reason, Message: p.clean(s.message), Count: 1, RetryOn: s.retryOn}
	if last := p.template.Status.Failure; last != nil && last.Hash == inputs {
		f.Count = last.Count + 1
	}
	delay := failureBackoff.Delay(f.Count - 1)
	switch {
	case s.state == stalled: // It is tried again all the same, because a type may have been registered or a module published.
		delay, f.RetryOn = failureBackoff.Max, radapp.ConditionStalled
	case s.reason == radapp.ReasonAccessDenied && p.stack == nil, s.reason == radapp.ReasonWaitingForSuccessor:
		delay = min(delay, accessRetry)
	case s.reason == radapp.ReasonWaitingForOwner:
		delay = min(delay, ownerRetry)
	}
	f.RetryAt = p.now(delay + time.Second)
	p.template.Status.Failure = f
}

// pendingFailure returns the last failure of these inputs until its retry is due, and otherwise nil. A cloud's refusal of a deletion
// is never due.
func (p *pass) pendingFailure() *stop {
	f := p.template.Status.Failure
	switch {
	case f == nil, f.Hash != p.inputs:
		return nil
	case f.Code == radapp.ReasonDeletionProtected:
		return stall(f.Code, "%s", f.Message)
	case !f.RetryAt.After(p.r.Now()):
		return nil
	}
	s := &stop{reason: f.Code, message: f.Message, state: retrying, after: f.RetryAt.Sub(p.r.Now())}
	if f.RetryOn == radapp.ConditionStalled {
		s.state = stalled
	}
	return s
}

// clean returns a message as it may be shown.
func (p *pass) clean(message string) string {
	return core.Truncate(p.redactor.Text(message), maxMessage)
}

// finish writes the status, and decides when to reconcile again.
func (p *pass) finish(ctx context.Context, err error) (reconcile.Result, error) {
	s, stopped := errors.AsType[*stop](err)
	switch {
	case err == nil:
		s = p.succeed()
	case stopped:
		err = nil
	case ctx.Err() != nil:
		return reconcile.Result{}, nil // The controller is shutting down.
	case apierrors.IsConflict(err):
		return reconcile.Result{RequeueAfter: time.Millisecond}, nil
	case core.IsCode(err, core.CodeUnavailable), core.IsCode(err, core.CodeUnauthorized):
		// The Waker logs an outage once, and requeues when it is over.
		s, err = &stop{reason: radapp.ReasonServerUnavailable, message: core.AsError(err).Message, state: retrying, after: accessRetry}, nil
	default:
		s = &stop{reason: radapp.ReasonProvisioningFailed, message: err.Error(), state: retrying}
	}
	if !stopped && s.state != ready && p.wasReady() { // An outage does not affect what is deployed.
		return reconcile.Result{RequeueAfter: s.after}, err
	}
	p.setConditions(s)
	if err := errors.Join(err, kube.IgnoreNotFound(p.writeStatus(ctx))); err != nil {
		return reconcile.Result{}, err
	}
	if err := p.showResources(ctx); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: s.after}, nil
}

// succeed records that the stack is up to date.
func (p *pass) succeed() *stop {
	status := &p.template.Status
	status.Failure, status.LastAppliedRevision = nil, status.LastAttemptedRevision
	s := &stop{reason: radapp.ReasonReady, message: "deployed " + p.describe(), state: ready}
	if left, repeats := p.untilInterval(); repeats {
		s.after = max(left, time.Millisecond)
	}
	return s
}

// wasReady reports whether the template was Ready for its spec and, as far as they could be read, for its other inputs.
func (p *pass) wasReady() bool {
	return meta.IsStatusConditionTrue(p.stored.Conditions, radapp.ConditionReady) && p.stored.ObservedGeneration == p.template.Generation &&
		(p.inputs == "" || p.inputs == p.stored.InputHash)
}

// setConditions sets the conditions that kstatus defines, and the phrase of Radius.
func (p *pass) setConditions(s *stop) {
	status, message := &p.template.Status, p.clean(s.message)
	status.ObservedGeneration = p.template.Generation
	if s.reason != radapp.ReasonSuspended {
		status.LastHandledReconcileAt = p.template.Annotations[radapp.AnnotationRequestedAt]
	}
	p.setCondition(radapp.ConditionReady, s.state == ready, s.reason, message)
	progress := "Progressing"
	if s.state == retrying {
		progress = "ProgressingWithRetry"
	}
	p.setCondition(radapp.ConditionReconciling, s.state == progressing || s.state == retrying, progress, message)
	p.setCondition(radapp.ConditionStalled, s.state == stalled || s.reason == radapp.ReasonPlanRejected, s.reason, message)
	p.setCondition(radapp.ConditionWaitingForApproval, s.reason == radapp.ReasonWaitingForApproval, s.reason, message)
	switch {
	case p.isLeaving():
		status.Phrase = radapp.TemplatePhraseDeleting
	case s.state == ready:
		status.Phrase = radapp.TemplatePhraseReady
	case s.reason == radapp.ReasonDeletionRefused, s.reason == radapp.ReasonDeletionFailed, s.reason == radapp.ReasonDeletionProtected:
		status.Phrase = radapp.TemplatePhraseReadyPendingCleanup
	case s.state == progressing, s.reason == radapp.ReasonSuspended:
		status.Phrase = radapp.TemplatePhraseUpdating
	default:
		status.Phrase = radapp.TemplatePhraseFailed
	}
}

// setCondition sets a condition. Only Ready is present while it is false.
func (p *pass) setCondition(kind string, on bool, reason, message string) {
	c := metav1.Condition{
		Type: kind, Status: metav1.ConditionTrue, Reason: reason, Message: message,
		ObservedGeneration: p.template.Generation, LastTransitionTime: p.now(0),
	}
	if !on && kind != radapp.ConditionReady {
		meta.RemoveStatusCondition(&p.template.Status.Conditions, kind)
		return
	}
	if !on {
		c.Status = metav1.ConditionFalse
	}
	meta.SetStatusCondition(&p.template.Status.Conditions, c)
}

// writeStatus applies the status if it has changed, and records an event when Ready has a new reason or message.
func (p *pass) writeStatus(ctx context.Context) error {
	t := p.template
	if equality.Semantic.DeepEqual(p.stored, t.Status) {
		return nil
	}
	status, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&t.Status)
	if err != nil {
		return err
	}
	u := &unstructured.Unstructured{Object: map[string]any{ // The UID protects a new object with the same name.
		"metadata": map[string]any{"name": t.Name, "namespace": t.Namespace, "uid": string(t.UID)}, "status": status,
	}}
	u.SetGroupVersionKind(radapp.GroupVersion.WithKind(Kind))
	err = p.r.cache.Status().Apply(ctx, kube.ApplyConfigurationFromUnstructured(u), kube.ForceOwnership, kube.FieldOwner(fieldManager))
	if err != nil {
		return err
	}
	before := meta.FindStatusCondition(p.stored.Conditions, radapp.ConditionReady)
	now := meta.FindStatusCondition(t.Status.Conditions, radapp.ConditionReady)
	if p.stored = *t.Status.DeepCopy(); u.GetGeneration() == t.Generation { // Otherwise, a patch of the finalizers must conflict.
		t.ResourceVersion, t.Finalizers = u.GetResourceVersion(), u.GetFinalizers()
	}
	if before != nil && before.Reason == now.Reason && before.Message == now.Message {
		return nil
	}
	severity := corev1.EventTypeWarning
	switch now.Reason {
	case radapp.ReasonProvisioning, radapp.ReasonDeleting:
		return nil // Normal progress needs no event.
	case radapp.ReasonReady, radapp.ReasonSuspended, radapp.ReasonWaitingForApproval:
		severity = corev1.EventTypeNormal
	}
	p.r.events.Eventf(t, nil, severity, now.Reason, "Deploy", "%s", core.Truncate(now.Message, maxNote))
	if now.Reason == radapp.ReasonReady {
		p.reportRecoverable(ctx)
	}
	return nil
}
