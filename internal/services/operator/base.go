package operator

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// base holds the dependencies that the reconcilers share.
type base struct {
	// Client reads from the manager's cache and writes to the API server.
	client.Client
	// live reads from the API server instead of the cache.
	live     client.Reader
	applier  *applier
	settings cloud.Settings
	// recipesServed is false if the cluster had no Recipe kind when the operator started.
	recipesServed bool
	now           func() time.Time
	log           *slog.Logger
	events        events.EventRecorder
}

// objectPointer is a pointer to the Kubernetes type T.
type objectPointer[T any] interface {
	*T
	client.Object
}

// find reads an object from the cache. It returns nil if there is none.
func find[T any, P objectPointer[T]](ctx context.Context, k *base, namespace, name string) (P, error) {
	o := P(new(T))
	if err := k.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return o, nil
}

// findBeforeCreate is [find] for a caller that creates the object if there is none. The cache can lag, and applying
// would take over an object that it has not seen, so the API server confirms the absence.
func findBeforeCreate[T any, P objectPointer[T]](ctx context.Context, k *base, namespace, name string) (P, error) {
	if o, err := find[T, P](ctx, k, namespace, name); o != nil || err != nil {
		return o, err
	}
	o := P(new(T))
	if err := k.live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	_, _ = trimForCache(o) // It works in place and never fails.
	return o, nil
}

// requester writes the cloud requests of one owner during one reconcile. After the first error of the API server
// it writes nothing more; the caller checks err at the end.
type requester struct {
	*base
	ctx   context.Context
	key   types.NamespacedName
	owner ownerRef
	err   error
}

// ensure applies a request and returns its current state. buildErr is the error from building the request.
func (q *requester) ensure(a requestSpec, buildErr error) *requestState {
	if err := cmp.Or(q.err, buildErr); err != nil {
		return failedState(v1alpha1.Clean(err.Error()))
	}
	desired, err := requestObject(a, q.settings.Provider, q.owner)
	if err != nil {
		return failedState(v1alpha1.Clean(err.Error()))
	}
	request, err := findBeforeCreate[v1alpha1.CloudResource](q.ctx, q.base, desired.GetNamespace(), desired.GetName())
	switch {
	case err != nil:
	case request == nil || ownershipOf(request, q.owner) == owned:
		request, err = apply(q.ctx, q.applier, q.key, desired, request, true)
	case ownershipOf(request, q.owner) == awaitingDeletion:
		return &requestState{Phase: v1alpha1.PhaseWaiting, Detail: detailAwaitingDeletion}
	default:
		return failedState("a cloud request with the same name already exists and belongs to another owner")
	}
	if text := rejectionMessage(err); text != "" {
		return failedState(text)
	}
	q.err = err
	return new(evaluateRequest(request, q.settings.AcknowledgementBound, q.now()))
}

func failedState(detail string) *requestState {
	return &requestState{Phase: v1alpha1.PhaseFailed, Detail: detail}
}

// ensureWithIdentity applies a request that refers to an identity, once the provider has created that identity.
func (q *requester) ensureWithIdentity(identity *requestState, build func(identity string) (requestSpec, error)) *requestState {
	p := newPart(identity)
	if result := parseOutputs(&p, v1alpha1.ParseIdentityAnswer); p.done() {
		return q.ensure(build(result.Identity))
	}
	return &requestState{Phase: v1alpha1.PhaseWaiting}
}

// ensureCredential requests the credential of an identity for a bucket, once the provider has created both.
func (q *requester) ensureCredential(s v1alpha1.Subject, identity, bucket *requestState, generation int64) *requestState {
	p := newPart(bucket)
	if result := parseOutputs(&p, v1alpha1.ParseBucketAnswer); p.done() {
		v := q.ensureWithIdentity(identity, func(id string) (requestSpec, error) { return credentialRequest(s, result.Bucket, id, generation) })
		return requireSecretName(v, v1alpha1.StorageSecretName(s))
	}
	return &requestState{Phase: v1alpha1.PhaseWaiting}
}

const detailAwaitingDeletion = "waiting for the previous object with this name to be deleted"

// requeueDelay returns the RequeueAfter value for a reconcile at t. A zero time disables the requeue, and a
// time in the past requeues immediately.
func (k *base) requeueDelay(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	// Add a margin, because a reconcile that runs slightly early would compute the same status again.
	return max(t.Sub(k.now()), 0) + time.Millisecond
}

// ignoreStale ignores Conflict and NotFound errors from a status write. The change that caused them triggers
// another reconcile through the watch.
func ignoreStale(err error) error {
	if apierrors.IsConflict(err) {
		return nil
	}
	return client.IgnoreNotFound(err)
}

// lifecycleConditions returns the updated conditions of a service or project. Ready is always present, and
// Progressing and Stalled are present only while true.
func lifecycleConditions(
	before []metav1.Condition, generation int64, lifecycle v1alpha1.Lifecycle, detail string, now time.Time,
) []metav1.Condition {
	out := append([]metav1.Condition(nil), before...)
	set := func(kind string, active bool) {
		status := metav1.ConditionFalse
		if active {
			status = metav1.ConditionTrue
		}
		if !active && kind != v1alpha1.ConditionReady {
			meta.RemoveStatusCondition(&out, kind)
			return
		}
		meta.SetStatusCondition(&out, metav1.Condition{Type: kind, Status: status, ObservedGeneration: generation,
			LastTransitionTime: metav1.NewTime(now), Reason: string(lifecycle), Message: detail})
	}
	set(v1alpha1.ConditionReady, lifecycle == v1alpha1.LifecycleReady)
	set(v1alpha1.ConditionProgressing, lifecycle == v1alpha1.LifecycleUpdateInProgress)
	set(v1alpha1.ConditionStalled, lifecycle == v1alpha1.LifecycleFailed)
	return out
}

// recordTransition emits an event for a lifecycle change that matters to users.
func (k *base) recordTransition(o client.Object, before, now v1alpha1.Lifecycle, detail string) {
	if k.events == nil || before == now {
		return
	}
	kind := corev1.EventTypeNormal
	switch now {
	case v1alpha1.LifecycleFailed, v1alpha1.LifecycleUnavailable, v1alpha1.LifecyclePartiallyReady:
		kind = corev1.EventTypeWarning
	case v1alpha1.LifecycleReady:
		if before == "" {
			return
		}
	default:
		return
	}
	if detail == "" {
		detail = fmt.Sprintf("was %s", before)
	}
	// The prefix before the provider's detail can exceed the API server's limit for event notes, so truncate
	// again.
	k.events.Eventf(o, nil, kind, string(now), "Serve", "%s", v1alpha1.Clean(detail))
}
