package pairing

import (
	"cmp"
	"context"
	"sync"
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

	tracked sync.Map // It maps an object's types.NamespacedName to its *secretVersions.
	urgent  sync.Map // It is a set of such names.
}

// secretVersions holds resource versions by the name of their Secret.
type secretVersions map[string]string

// Track records the version at which an object's Secret, in the same namespace,
// is correct. One change is reported; the reconcile that follows tracks it again.
func (m *SecretMonitor) Track(object types.NamespacedName, secret, resourceVersion string) {
	m.TrackAll(object, map[string]string{secret: resourceVersion})
}

// TrackAll is [SecretMonitor.Track] for the versions of several Secrets, by name. That of a missing Secret is empty.
func (m *SecretMonitor) TrackAll(object types.NamespacedName, versions map[string]string) {
	m.tracked.Store(object, new(secretVersions(versions)))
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
		limiter := flowcontrol.NewTokenBucketRateLimiter(secretReadsPerSecond, secretReadsPerSecond)
		for urgent, objects := range map[bool]*sync.Map{false: &m.tracked, true: &m.urgent} {
			go wait.NonSlidingUntilWithContext(ctx, func(ctx context.Context) {
				for key := range objects.Range {
					object := key.(types.NamespacedName)
					if _, is := m.urgent.Load(key); is == urgent && m.check(ctx, live, limiter, object) {
						q.Add(reconcile.Request{NamespacedName: object})
					}
				}
			}, cmp.Or(m.Interval, secretInterval))
		}
		return nil
	})
}

// check reads the Secrets of an object. If one is outdated, it stops tracking the object and reports true.
func (m *SecretMonitor) check(ctx context.Context, live kube.Reader, limiter flowcontrol.RateLimiter, object types.NamespacedName) bool {
	known, ok := m.tracked.Load(object)
	if !ok {
		return false
	}
	for name, version := range *known.(*secretVersions) {
		if limiter.Wait(ctx) != nil {
			return false
		}
		if outdated(ctx, live, types.NamespacedName{Namespace: object.Namespace, Name: name}, version) {
			return m.tracked.CompareAndDelete(object, known)
		}
	}
	return false
}

// outdated reports whether a Secret was created, changed or deleted. If the read fails, it reports false and the next
// round checks again.
func outdated(ctx context.Context, live kube.Reader, key types.NamespacedName, resourceVersion string) bool {
	secret := new(metav1.PartialObjectMetadata)
	secret.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
	return kube.IgnoreNotFound(live.Get(ctx, key, secret)) == nil && secret.ResourceVersion != resourceVersion
}
