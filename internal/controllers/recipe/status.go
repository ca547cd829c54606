package recipe

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// stalledError stops a reconcile until the Recipe or one of its dependencies changes. It is not retried on a
// timer, unless the step sets one.
type stalledError struct{ reason, message string }

func (e *stalledError) Error() string { return e.reason + ": " + e.message }

// waitingError stops a reconcile while work is in progress. The change stream triggers the next reconcile, and
// so does a timer if after is not zero.
type waitingError struct {
	reason, message string
	after           time.Duration
	// failed means that the Recipe waits for a retry rather than for an operation.
	failed bool
}

func (e *waitingError) Error() string { return e.reason + ": " + e.message }

// refusals are the reasons that only a person can end, although the Recipe tries again.
var refusals = []string{radapp.ReasonPlanRejected, radapp.ReasonUndeletionRefused, radapp.ReasonDataLossRefused}

// setConditions sets the kstatus conditions from the result of a reconcile. Ready is always present;
// Reconciling and Stalled are present only while they are true.
func (p *pass) setConditions(err error) {
	s := &p.recipe.Status
	gen := p.recipe.Generation
	set := func(kind string, on bool, reason, message string) {
		status := metav1.ConditionTrue
		if !on {
			status = metav1.ConditionFalse
		}
		meta.SetStatusCondition(&s.Conditions, metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message,
			ObservedGeneration: gen, LastTransitionTime: metav1.NewTime(p.r.Now())})
	}
	unset := func(kind string) { meta.RemoveStatusCondition(&s.Conditions, kind) }
	s.ObservedGeneration = gen

	var stalled *stalledError
	var wait *waitingError
	switch {
	case err == nil:
		set(radapp.ConditionReady, true, radapp.ReasonReady, p.summary())
		unset(radapp.ConditionReconciling)
		unset(radapp.ConditionStalled)
	case errors.As(err, &stalled):
		set(radapp.ConditionReady, false, stalled.reason, stalled.message)
		set(radapp.ConditionStalled, true, stalled.reason, stalled.message)
		unset(radapp.ConditionReconciling)
	case errors.As(err, &wait) && slices.Contains(refusals, wait.reason):
		// A stall fails the sync of a GitOps tool, which then takes the commit that corrects the mistake.
		set(radapp.ConditionReady, false, wait.reason, wait.message)
		set(radapp.ConditionStalled, true, wait.reason, wait.message)
		unset(radapp.ConditionReconciling)
	case wait != nil:
		reason, progress := wait.reason, "Progressing"
		if wait.failed {
			progress = "ProgressingWithRetry"
		}
		set(radapp.ConditionReady, false, reason, wait.message)
		set(radapp.ConditionReconciling, true, progress, wait.message)
		unset(radapp.ConditionStalled)
	}
	p.trackReadySpec()

	if wait != nil && wait.reason == radapp.ReasonWaitingForApproval {
		set(radapp.ConditionWaitingForApproval, true, wait.reason, wait.message)
	} else {
		unset(radapp.ConditionWaitingForApproval)
	}
}

// waitForPlan returns the error for an outcome whose plan waits for approval or was rejected, and nil for other outcomes.
func waitForPlan(out pairing.Outcome) *waitingError {
	switch {
	case out.Err == nil:
	case out.Err.Code == core.CodeApprovalRequired:
		return &waitingError{reason: radapp.ReasonWaitingForApproval, message: out.Err.Message, after: out.RetryAfter}
	case out.Err.Code == core.CodePlanRejected:
		return &waitingError{reason: radapp.ReasonPlanRejected, message: out.Err.Message, after: out.RetryAfter}
	}
	return nil
}

func (p *pass) summary() string {
	if p.recipe.Status.Resource == "" {
		return "the previous hook was Ready with the same spec; this one takes its resource over when the Radial server is back"
	}
	if p.waitsForRestore() {
		return p.recipe.Status.Resource + " is provisioned, but empty; new clients wait for its restore"
	}
	if name := secretName(p.recipe); name != "" {
		return fmt.Sprintf("%s is provisioned; its values are in Secret %s", p.recipe.Status.Resource, name)
	}
	return fmt.Sprintf("%s is provisioned", p.recipe.Status.Resource)
}

// finish writes the status and decides when to requeue the Recipe.
func (p *pass) finish(ctx context.Context, err error) (reconcile.Result, error) {
	p.copyRecordToStatus()
	p.reportPause(err)
	var stalled *stalledError
	var wait *waitingError
	var result reconcile.Result
	var retry error
	if !core.IsCode(err, core.CodeUnavailable) && !core.IsCode(err, core.CodeUnauthorized) {
		p.remember(func(s *state) { s.outageRetries = 0 })
	}
	switch {
	case err == nil:
		result.RequeueAfter = p.requeueAfter
		p.settled = p.record.Operation == nil && len(p.record.Previous) == 0
	case errors.As(err, &stalled):
		result.RequeueAfter = p.requeueAfter
	case errors.As(err, &wait):
		result.RequeueAfter = wait.after
	case ctx.Err() != nil:
		return result, nil // The controller is shutting down.
	case core.IsCode(err, core.CodeUnavailable), core.IsCode(err, core.CodeUnauthorized):
		return p.finishWithoutServer(ctx, err)
	default:
		if apierrors.IsConflict(err) {
			return result, err // Retry with a fresh read.
		}
		retry = err
		err = nil
		if !p.wasReady() {
			err = &waitingError{reason: p.failureReason(), message: retry.Error(), failed: true}
			p.setAsideFailure()
		}
	}
	p.setConditions(err)
	if p.recipe.DeletionTimestamp.IsZero() && (stalled != nil || (wait != nil && wait.reason != radapp.ReasonValuesUnavailable)) {
		retry = p.expireCheckpoint(ctx)
	}
	if werr := p.writeStatus(ctx); werr != nil {
		return reconcile.Result{}, errors.Join(retry, werr)
	}
	if retry != nil {
		return reconcile.Result{}, retry
	}
	return result, nil
}

// setAsideFailure records that the condition Ready reports another error than the last failed attempt, so that radial wait does not give up
// on that one. The next failed attempt says again whether it is permanent.
func (p *pass) setAsideFailure() {
	if stored := p.recipe.Status.Pairing; stored != nil && stored.Failure != nil {
		stored.Failure.Permanent = false
	}
}

func (p *pass) failureReason() string {
	if !p.recipe.DeletionTimestamp.IsZero() {
		return radapp.ReasonDeletionFailed
	}
	return radapp.ReasonProvisioningFailed
}

// wasReady reports whether the Recipe was Ready for its current spec and is not being deleted.
func (p *pass) wasReady() bool {
	ready := condition(p.before, radapp.ConditionReady)
	return ready != nil && ready.Status == metav1.ConditionTrue && p.before.Status.ObservedGeneration == p.before.Generation &&
		p.recipe.DeletionTimestamp.IsZero()
}

// writeStatus applies the status if it changed, and records one event when the Ready condition has a new reason
// or message.
func (p *pass) writeStatus(ctx context.Context) error {
	if equality.Semantic.DeepEqual(p.before.Status, p.recipe.Status) {
		return nil
	}
	status, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&p.recipe.Status)
	if err != nil {
		return err
	}
	// Applying the whole status removes obsolete fields even if the cache was stale. The UID protects a new
	// object with the same name.
	u := &unstructured.Unstructured{Object: map[string]any{
		"metadata": map[string]any{"name": p.recipe.Name, "namespace": p.recipe.Namespace, "uid": string(p.recipe.UID)},
		"status":   status,
	}}
	u.SetGroupVersionKind(radapp.GroupVersion.WithKind(Kind))
	err = p.r.cache.SubResource("status").Apply(ctx, kube.ApplyConfigurationFromUnstructured(u), kube.ForceOwnership,
		kube.FieldOwner(fieldManager))
	if err != nil {
		return kube.IgnoreNotFound(err)
	}
	p.r.recordWrite(p.recipe.UID, u.GetResourceVersion())
	p.recipe.ResourceVersion = u.GetResourceVersion()
	previous, current := condition(p.before, radapp.ConditionReady), condition(p.recipe, radapp.ConditionReady)
	p.before = p.recipe.DeepCopy()
	if current == nil || previous != nil && previous.Reason == current.Reason && previous.Message == current.Message {
		return nil
	}
	switch current.Reason {
	case radapp.ReasonProvisioning, radapp.ReasonDeleting:
		// Normal progress needs no event.
	case radapp.ReasonReady:
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeNormal, current.Reason, "Provision", "%s", current.Message)
		p.reportWarning()
	default:
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, current.Reason, "Provision", "%s", core.Truncate(current.Message, maxNote))
	}
	return nil
}

// maxNote keeps a message within the 1 kB limit of an event's note.
const maxNote = 1000

// recordFromStatus reads the pairing record from the status.
func recordFromStatus(s *radapp.RecipeStatus) pairing.Record {
	m := pairing.Record{Resource: s.Resource}
	if o := s.Operation; o != nil {
		m.Operation = &pairing.Operation{
			ResumeToken: o.ResumeToken, OperationKind: o.OperationKind, Hash: o.Hash, Target: o.Target, Started: o.Started.Time,
		}
	}
	if p := s.Pairing; p != nil {
		m.Requested, m.APIVersion, m.AppliedHash, m.LiveHash = p.Requested, p.APIVersion, p.AppliedHash, p.LiveHash
		for _, f := range p.Previous {
			m.Previous = append(m.Previous, pairing.Former(f))
		}
		if f := p.Failure; f != nil {
			m.Failure = &pairing.Failure{
				Hash: f.Hash, RetryOn: f.RetryOn, Code: core.Code(f.Code), Message: f.Message, Count: f.Count, RetryAt: f.RetryAt.Time,
				Permanent: f.Permanent,
			}
		}
	}
	return m
}

// copyRecordToStatus stores the pairing record in the status. Times are truncated to seconds, as the API server
// stores them, so that an unchanged record compares equal.
func (p *pass) copyRecordToStatus() {
	s, m := &p.recipe.Status, p.record
	s.Resource, s.Operation, s.Pairing = m.Resource, nil, nil
	if o := m.Operation; o != nil {
		s.Operation = &radapp.Operation{
			ResumeToken: o.ResumeToken, OperationKind: o.OperationKind, Hash: o.Hash, Target: o.Target, Started: truncateToSeconds(o.Started),
		}
	}
	pairing := radapp.Pairing{Requested: m.Requested, APIVersion: m.APIVersion, AppliedHash: m.AppliedHash, LiveHash: m.LiveHash}
	for _, f := range m.Previous {
		pairing.Previous = append(pairing.Previous, radapp.Former(f))
	}
	if f := m.Failure; f != nil {
		pairing.Failure = &radapp.Failure{
			Hash: f.Hash, RetryOn: f.RetryOn, Code: string(f.Code), Message: f.Message, Count: f.Count, RetryAt: truncateToSeconds(f.RetryAt),
			Permanent: f.Permanent,
		}
	}
	if !equality.Semantic.DeepEqual(pairing, radapp.Pairing{}) {
		s.Pairing = &pairing
	}
}

func truncateToSeconds(t time.Time) metav1.Time {
	if t.IsZero() {
		return metav1.Time{}
	}
	return metav1.NewTime(t.UTC().Truncate(time.Second))
}

// reportWarning sends an event with the warning of a resource that has become ready, such as that earlier data can be recovered.
func (p *pass) reportWarning() {
	if live := p.outcome.Resource; live != nil {
		if warning := core.StringAt(live.Properties, "status", "warning"); warning != "" {
			p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "ResourceWarning", "Provision", "%s", core.Truncate(warning, maxNote))
		}
	}
}
