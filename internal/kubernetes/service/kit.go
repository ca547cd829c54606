package service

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
	"github.com/radial-project/radial/internal/core/cloud"
)

// kit is what the controllers share.
type kit struct {
	// Client reads from the manager's cache, and writes.
	client.Client
	applier  *applier
	settings cloud.Settings
	now      func() time.Time
	log      *slog.Logger
	events   events.EventRecorder
}

// objectPointer is a pointer to the Kubernetes type T.
type objectPointer[T any] interface {
	*T
	client.Object
}

// find reads an object from the cache. It returns nil if there is none.
func find[T any, P objectPointer[T]](ctx context.Context, k *kit, namespace, name string) (P, error) {
	o := P(new(T))
	if err := k.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return o, nil
}

// requester writes the cloud requests of one owner during one reconcile. After the first error of the API server
// it writes nothing more; the caller checks err at the end.
type requester struct {
	*kit
	ctx   context.Context
	key   types.NamespacedName
	owner ownerRef
	err   error
}

// ask writes a request and returns its current state. invalid is the error of building the request.
func (q *requester) ask(a requestSpec, invalid error) *verdict {
	if err := cmp.Or(q.err, invalid); err != nil {
		return failedVerdict(v1alpha1.Clean(err.Error()))
	}
	set, err := requestObject(a, q.settings.Provider, q.owner)
	if err != nil {
		return failedVerdict(v1alpha1.Clean(err.Error()))
	}
	request, err := find[v1alpha1.CloudResource](q.ctx, q.kit, set.GetNamespace(), set.GetName())
	switch {
	case err != nil:
	case request == nil || whose(request, q.owner) == ours:
		request, err = apply(q.ctx, q.applier, q.key, set, request, true)
	case whose(request, q.owner) == leaving:
		return &verdict{Phase: v1alpha1.PhaseWaiting, Detail: textLeaving}
	default:
		return failedVerdict("what it needs of the cloud is asked for by something else under its name")
	}
	if text := refused(err); text != "" {
		return failedVerdict(text)
	}
	q.err = err
	return new(decide(request, q.settings.AcknowledgementBound, q.now()))
}

func failedVerdict(detail string) *verdict {
	return &verdict{Phase: v1alpha1.PhaseFailed, Detail: detail}
}

// askFor writes a request that names an identity, once the provider has created that identity.
func (q *requester) askFor(identity *verdict, build func(identity string) (requestSpec, error)) *verdict {
	p := newPart(identity)
	if answer := read(&p, v1alpha1.ParseIdentityAnswer); p.done() {
		return q.ask(build(answer.Identity))
	}
	return &verdict{Phase: v1alpha1.PhaseWaiting}
}

// credential requests the credential of an identity for a bucket, once the provider has created both.
func (q *requester) credential(s v1alpha1.Subject, identity, bucket *verdict, generation int64) *verdict {
	p := newPart(bucket)
	if answer := read(&p, v1alpha1.ParseBucketAnswer); p.done() {
		v := q.askFor(identity, func(id string) (requestSpec, error) { return askCredential(s, answer.Bucket, id, generation) })
		return inSecret(v, v1alpha1.StorageSecretName(s))
	}
	return &verdict{Phase: v1alpha1.PhaseWaiting}
}

const textLeaving = "waiting for what had this name before to be gone"

// after is how long until a moment, for a reconcile to come back at; zero is
// not at all. A moment that has passed is now.
func (k *kit) after(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	// Moments are of the API server's whole seconds and this clock's: never a
	// hair too early, or the same would be decided again.
	return max(t.Sub(k.now()), 0) + time.Millisecond
}

// overtaken takes out of an error of a status write that the object has changed
// or gone since it was read: what changed it is still to come through the watch,
// and wakes.
func overtaken(err error) error {
	if apierrors.IsConflict(err) {
		return nil
	}
	return client.IgnoreNotFound(err)
}

// conditions of a whole: Ready always, Progressing and Stalled while true.
func conditions(
	before []metav1.Condition, generation int64, lifecycle v1alpha1.Lifecycle, detail string, now time.Time,
) []metav1.Condition {
	out := append([]metav1.Condition(nil), before...)
	set := func(kind string, is bool) {
		status := metav1.ConditionFalse
		if is {
			status = metav1.ConditionTrue
		}
		if !is && kind != v1alpha1.ConditionReady {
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

// tell makes an event of a change that a user can act on.
func (k *kit) tell(o client.Object, before, now v1alpha1.Lifecycle, detail string) {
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
	// The API server takes no event whose note is longer than a detail of ours;
	// this one has the part's name before the provider's words.
	k.events.Eventf(o, nil, kind, string(now), "Serve", "%s", v1alpha1.Clean(detail))
}
