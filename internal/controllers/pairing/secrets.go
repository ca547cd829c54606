package pairing

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/flowcontrol"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

const (
	// secretInterval is the default of [SecretMonitor.Interval].
	secretInterval = 3 * time.Second
	// secretReadsPerSecond limits the load of one monitor on the API server.
	secretReadsPerSecond = 10
	// settleTime is how long after a write a Secret is not stable yet. Tools that overwrite or prune it mostly do so at once.
	settleTime = time.Minute
)

// RefusalRetry is the longest delay before a write that the cluster refused is retried. No event announces that
// a quota was raised or a policy changed.
const RefusalRetry = 5 * time.Second

// SecretMonitor requeues an object when the Secret that was written for it is
// changed or deleted. The controller may not list or watch Secrets, so the
// monitor reads the metadata of each by name, at a bounded rate. The zero value
// is ready for use.
type SecretMonitor struct {
	// Interval is the shortest time between two checks of one Secret.
	Interval time.Duration
	// StableReads limits the reads of stable Secrets, and monitors may share it. If it is nil, no Secret is stable.
	StableReads flowcontrol.RateLimiter
	// MaxUnread, if set, is how long a stable Secret waits for its turn. It is then read with those that can change.
	MaxUnread time.Duration

	tracked sync.Map // It maps an object's types.NamespacedName to its *trackedSecrets.
	urgent  sync.Map // It is a set of such names.
}

// trackedSecrets are the Secrets of one object.
type trackedSecrets struct {
	// versions holds resource versions by the name of their Secret.
	versions map[string]string
	// stableFrom is zero if the Secrets never become stable.
	stableFrom time.Time
	// checked is when the Secrets were last known to have these versions. It is nil if this process has never known that.
	checked atomic.Pointer[time.Time]
}

// secretClass selects the round in which a Secret is checked.
type secretClass int

const (
	changingSecret secretClass = iota
	urgentSecret
	stableSecret
)

// OneReadEvery returns a value for [SecretMonitor.StableReads].
func OneReadEvery(interval time.Duration) flowcontrol.RateLimiter {
	return flowcontrol.NewTokenBucketRateLimiter(float32(1/interval.Seconds()), 1)
}

// Track records the version at which an object's Secret, in the same namespace,
// is correct. One change is reported; the reconcile that follows tracks it again.
func (m *SecretMonitor) Track(object types.NamespacedName, secret, resourceVersion string) {
	m.TrackAll(object, map[string]string{secret: resourceVersion})
}

// TrackAll is [SecretMonitor.Track] for the versions of several Secrets, by name. That of a missing Secret is empty.
func (m *SecretMonitor) TrackAll(object types.NamespacedName, versions map[string]string) {
	m.tracked.Store(object, &trackedSecrets{versions: versions})
}

// TrackStable is [SecretMonitor.Track] for a Secret that only the controller writes, so that a change is an accident. age is the time
// since that write. Once the Secret has settled, it is checked rarely unless it is urgent.
func (m *SecretMonitor) TrackStable(object types.NamespacedName, secret, resourceVersion string, age time.Duration) {
	now := time.Now()
	known := &trackedSecrets{versions: map[string]string{secret: resourceVersion}, stableFrom: now.Add(settleTime - min(age, settleTime))}
	known.checked.Store(&now)
	m.tracked.Store(object, known)
}

// TrackUnchecked is [SecretMonitor.TrackStable] for a version that an earlier process has seen. The Secret is stable after its first check.
func (m *SecretMonitor) TrackUnchecked(object types.NamespacedName, secret, resourceVersion string) {
	m.tracked.Store(object, &trackedSecrets{versions: map[string]string{secret: resourceVersion}, stableFrom: time.Now()})
}

// Forget stops checking an object's Secret.
func (m *SecretMonitor) Forget(object types.NamespacedName) { m.tracked.Delete(object) }

// SetUrgent says whether somebody may be waiting for an object's Secret. Urgent Secrets are checked in rounds of their own, which
// get at least half of the reads, so that they need not wait for thousands of others. [SecretMonitor.Forget] does not reset it.
func (m *SecretMonitor) SetUrgent(object types.NamespacedName, urgent bool) {
	if urgent {
		m.urgent.Store(object, nil)
	} else {
		m.urgent.Delete(object)
	}
}

// Source runs the monitor as long as the controller that watches it runs. live
// must read from the API server, not from a cache.
func (m *SecretMonitor) Source(live kube.Reader) source.Source {
	return source.Func(func(ctx context.Context, q Queue) error {
		frequent := flowcontrol.NewTokenBucketRateLimiter(secretReadsPerSecond, secretReadsPerSecond)
		limiters := map[secretClass]flowcontrol.RateLimiter{urgentSecret: frequent, changingSecret: frequent, stableSecret: m.StableReads}
		for class, limiter := range limiters {
			if limiter == nil {
				continue
			}
			round := func(ctx context.Context) { m.checkClass(ctx, live, limiter, class, q) }
			go wait.NonSlidingUntilWithContext(ctx, round, cmp.Or(m.Interval, secretInterval))
		}
		return nil
	})
}

// checkClass checks the Secrets of one class, and requeues the objects with an outdated one.
func (m *SecretMonitor) checkClass(ctx context.Context, live kube.Reader, limiter flowcontrol.RateLimiter, class secretClass, q Queue) {
	for key, value := range m.tracked.Range {
		object, known := key.(types.NamespacedName), value.(*trackedSecrets)
		if m.classOf(object, known) != class {
			continue
		}

		switch outdated, err := anyOutdated(ctx, live, limiter, object.Namespace, known.versions); {
		case outdated:
			if m.tracked.CompareAndDelete(object, known) {
				q.Add(reconcile.Request{NamespacedName: object})
			}
		case err == nil: // After a failure, the next round checks again.
			known.checked.Store(new(time.Now()))
		}
	}
}

func (m *SecretMonitor) classOf(object types.NamespacedName, known *trackedSecrets) secretClass {
	if _, urgent := m.urgent.Load(object); urgent {
		return urgentSecret
	}
	if m.StableReads == nil || known.stableFrom.IsZero() || time.Now().Before(known.stableFrom) {
		return changingSecret
	}
	if checked := known.checked.Load(); checked == nil || (m.MaxUnread > 0 && time.Since(*checked) > m.MaxUnread) {
		return changingSecret
	}
	return stableSecret
}

// anyOutdated reads Secrets until it finds one that was created, changed or deleted. failure is the last error of a read.
func anyOutdated(
	ctx context.Context, live kube.Reader, limiter flowcontrol.RateLimiter, namespace string, versions map[string]string,
) (outdated bool, failure error) {
	for name, version := range versions {
		if err := limiter.Wait(ctx); err != nil {
			return false, err
		}

		secret := new(metav1.PartialObjectMetadata)
		secret.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
		if err := kube.IgnoreNotFound(live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, secret)); err != nil {
			failure = err
		} else if secret.ResourceVersion != version {
			return true, nil
		}
	}
	return false, failure
}
