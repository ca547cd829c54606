package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/platform/apitime"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/librarylog"
)

// Options configures [Run].
type Options struct {
	Cloud    Cloud
	Settings Settings
	// Config connects to the API server as the provider's ServiceAccount.
	Config *rest.Config
	// HealthListen and MetricsListen are listen addresses. An empty string or "0" disables the listener.
	HealthListen, MetricsListen string
	// Log receives log records. By default they are discarded.
	Log *slog.Logger
	// Now is the local clock and defaults to time.Now. It is corrected for skew against the API server's clock.
	Now func() time.Time
	// Recheck is the interval between checks of fulfilled requests and defaults to 10 minutes. SyncInterval is
	// the interval for synced secrets and defaults to 30 seconds, so that changes arrive within a minute.
	// Jitter shortens each by up to a tenth.
	Recheck, SyncInterval time.Duration
	// RetryMin and RetryMax limit the backoff for waiting and failed requests. They default to 1 second and 5
	// minutes.
	RetryMin, RetryMax time.Duration
	// CallTimeout limits each cloud call. It defaults to 1 minute.
	CallTimeout time.Duration
	// Concurrency is the number of requests reconciled in parallel. It defaults to 16.
	Concurrency int
	// ReadyFile, if set, is written once the provider has listed the requests.
	ReadyFile string
}

// complete applies defaults and validates the options.
func (o *Options) complete() error {
	for _, d := range []struct {
		at *time.Duration
		to time.Duration
	}{
		{&o.Recheck, 10 * time.Minute}, {&o.SyncInterval, 30 * time.Second}, {&o.RetryMin, time.Second},
		{&o.RetryMax, 5 * time.Minute}, {&o.CallTimeout, time.Minute},
	} {
		if *d.at <= 0 {
			*d.at = d.to
		}
	}
	if o.Concurrency <= 0 {
		o.Concurrency = 16
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	o.HealthListen = cmp.Or(o.HealthListen, "0")
	o.MetricsListen = cmp.Or(o.MetricsListen, "0")
	s := o.Settings
	switch {
	case o.Cloud == nil || o.Config == nil:
		return errors.New("a provider needs a cloud and a Kubernetes client configuration")
	case s.Provider == "" || s.Account == "" || s.Location == "" || s.RotationGrace <= 0:
		return errors.New("a provider needs a name, an account, a location and a rotation grace; LoadSettings reads them")
	case !installationID.MatchString(s.Installation):
		return fmt.Errorf("a provider needs the id of its installation (%s)", EnvInstallation)
	}
	_, identities := o.Cloud.(Identities)
	for _, kind := range []string{v1alpha1.KindSecretAccess, v1alpha1.KindBucketCredential, v1alpha1.KindWrappingKey} {
		if Implements(o.Cloud, kind) && !identities {
			return fmt.Errorf("%s implements %s without Identities, which is required to verify the identity in a request", o.Cloud.Version(), kind)
		}
	}
	if Implements(o.Cloud, v1alpha1.KindBucketCredential) && !Implements(o.Cloud, v1alpha1.KindBucket) {
		return fmt.Errorf("%s implements %s without Buckets, which is required to verify the bucket in a request",
			o.Cloud.Version(), v1alpha1.KindBucketCredential)
	}
	return nil
}

// reconciler reconciles cloud requests. Its in-memory state can safely be lost on a restart.
type reconciler struct {
	Options
	// live reads from and writes to the API server, never a cache.
	live    client.Client
	writer  *secretWriter
	metrics *metrics
	// retry is the backoff for waiting and failed requests, and stale the backoff after concurrent changes.
	retry, stale workqueue.TypedRateLimiter[types.NamespacedName]
	// pending contains credentials that were issued but not yet reported. synced records when each Secret was
	// last synced.
	pending uidMap[*pendingCredential]
	synced  uidMap[time.Time]
}

// Run reconciles requests until ctx is cancelled. It then finishes any credential that it is issuing and
// returns nil.
func Run(ctx context.Context, o Options) error {
	if err := o.complete(); err != nil {
		return err
	}
	log := logr.FromSlogHandler(librarylog.Handler(o.Log))
	config := rest.CopyConfig(o.Config)
	if config.QPS == 0 {
		// Client-side throttling is unnecessary: Concurrency limits the load, and the API server has its own
		// flow control.
		config.QPS = -1
	}
	// Grace periods use the API server's clock, because the next process may run on a node with a different
	// time.
	clock := apitime.New(o.Now)
	config.Wrap(clock.Wrap)
	o.Now = clock.Now
	config.UserAgent = strings.ReplaceAll(o.Cloud.Version(), " ", "/")
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return err
	}
	h, err := rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	// There is only one kind, so discovery is unnecessary.
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{v1alpha1.GroupVersion})
	mapper.Add(v1alpha1.GroupVersion.WithKind(v1alpha1.CloudResourceKind), meta.RESTScopeNamespace)
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme: scheme, Logger: log, HealthProbeBindAddress: o.HealthListen, Metrics: metricsserver.Options{BindAddress: o.MetricsListen},
		MapperProvider:          func(*rest.Config, *http.Client) (meta.RESTMapper, error) { return mapper, nil },
		GracefulShutdownTimeout: new(shutdownGrace + 5*time.Second),
	})
	if err != nil {
		return err
	}
	s := &reconciler{Options: o, metrics: processMetrics(),
		retry: workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](o.RetryMin, o.RetryMax),
		stale: workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](staleRetryDelay, o.RetryMax)}
	if s.live, err = client.New(config, client.Options{HTTPClient: h, Scheme: scheme, Mapper: mapper}); err != nil {
		return err
	}
	if s.writer, err = newSecretWriter(config, h); err != nil {
		return err
	}
	err = ctrl.NewControllerManagedBy(mgr).Named("cloudresources").
		For(&v1alpha1.CloudResource{}, builder.WithPredicates(s.eventFilter())).
		WithOptions(controller.Options{MaxConcurrentReconciles: o.Concurrency, SkipNameValidation: new(true)}).
		Complete(s)
	if err != nil {
		return err
	}
	if err := addProbes(mgr, o); err != nil {
		return err
	}
	return mgr.Start(ctx)
}

// addProbes adds the health checks. The provider is ready once it has listed the requests.
func addProbes(mgr manager.Manager, o Options) error {
	var ready atomic.Bool
	awaitCache := manager.RunnableFunc(func(ctx context.Context) error {
		if _, err := mgr.GetCache().GetInformer(ctx, &v1alpha1.CloudResource{}); err != nil {
			return fmt.Errorf("list cloud requests: %w", err)
		}
		if !mgr.GetCache().WaitForCacheSync(ctx) {
			return nil
		}
		ready.Store(true)
		o.Log.Info("serving", "provider", o.Settings.Provider, "version", o.Cloud.Version(), "account", o.Settings.Account,
			"location", o.Settings.Location, "rotationGrace", o.Settings.RotationGrace.String(), "installation", o.Settings.Installation)
		if o.ReadyFile == "" {
			return nil
		}
		return atomicfile.Write(o.ReadyFile, []byte("ready\n"), 0o644)
	})
	return errors.Join(
		mgr.Add(awaitCache),
		mgr.AddHealthzCheck("running", func(*http.Request) error { return nil }),
		mgr.AddReadyzCheck("requests", func(*http.Request) error {
			if !ready.Load() {
				return errors.New("the request cache has not synced yet")
			}
			return nil
		}))
}

// eventFilter drops events for other providers and for this provider's own status writes. Whether there is work
// to do is decided later, from the live object.
func (s *reconciler) eventFilter() predicate.Predicate {
	forThisProvider := func(o client.Object) bool {
		r, ok := o.(*v1alpha1.CloudResource)
		return ok && r.Spec.Provider == s.Settings.Provider
	}
	return predicate.Funcs{
		CreateFunc:  func(e event.CreateEvent) bool { return forThisProvider(e.Object) },
		GenericFunc: func(e event.GenericEvent) bool { return forThisProvider(e.Object) },
		DeleteFunc: func(e event.DeleteEvent) bool {
			s.forget(client.ObjectKeyFromObject(e.Object), e.Object.GetUID())
			return false
		},
		UpdateFunc: func(e event.UpdateEvent) bool {
			before, ok := e.ObjectOld.(*v1alpha1.CloudResource)
			after, ok2 := e.ObjectNew.(*v1alpha1.CloudResource)
			if !ok || !ok2 || !forThisProvider(after) {
				return false
			}
			statusOnly := before.Generation == after.Generation && before.ResourceVersion != after.ResourceVersion &&
				after.Status.ObservedGeneration == after.Generation &&
				after.DeletionTimestamp.Equal(before.DeletionTimestamp) &&
				maps.Equal(before.Labels, after.Labels) && maps.Equal(before.Annotations, after.Annotations) &&
				reflect.DeepEqual(before.OwnerReferences, after.OwnerReferences)
			return !statusOnly
		},
	}
}

// forget drops the in-memory state of a request that is no longer reconciled.
func (s *reconciler) forget(key types.NamespacedName, uid types.UID) {
	s.retry.Forget(key)
	s.stale.Forget(key)
	s.synced.drop(uid)
	s.pending.dropIf(func(id types.UID, p *pendingCredential) bool { return id == uid || p.request == key })
}

// uidMap is a map keyed by UID that is safe for concurrent use.
type uidMap[V any] struct {
	mu sync.Mutex
	m  map[types.UID]V
}

func (t *uidMap[V]) get(id types.UID) V {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.m[id]
}

func (t *uidMap[V]) set(id types.UID, v V) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.m == nil {
		t.m = map[types.UID]V{}
	}
	t.m[id] = v
}

func (t *uidMap[V]) drop(id types.UID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.m, id)
}

func (t *uidMap[V]) dropIf(f func(types.UID, V) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.m, f)
}
