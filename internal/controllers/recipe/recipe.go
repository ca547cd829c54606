package recipe

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/lru"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// Kind is the Kubernetes kind that this controller reconciles.
const Kind = "Recipe"

// fieldManager is the field manager of the controller's writes.
const fieldManager = "radial-controller"

// Server is the part of the control plane's API that the controller uses; *client.Client implements it.
type Server interface {
	pairing.API
	pairing.ActionAPI
	pairing.Acknowledger
	pairing.TeamFinder
	Type(ctx context.Context, resourceType string) (client.Type, error)
	List(ctx context.Context, path, apiVersion string) ([]arm.Resource, error)
	Placements(ctx context.Context, resourceType, name string) ([]arm.Placement, error)
	Supersede(ctx context.Context, operation string) error
	CurrentWait(ctx context.Context, operation string) (string, error)
	Leftovers(ctx context.Context, operation string) ([]string, error)
}

// Options configures the controller.
type Options struct {
	// Cluster is the name of the controller's cluster.
	Cluster string
	Server  Server
	// Waker requeues Recipes when their resources change.
	Waker *pairing.Waker
	// Removed records the deleted Recipes that have left pending deletions. If it is nil, the Recipes themselves wait for approval.
	Removed *pairing.RemovedRecipes
	// UsersOf returns the workloads that have the connection data of a Recipe, or read some keys of its Secret. Removed requires it.
	UsersOf func(ctx context.Context, recipe *radapp.Recipe, keys []string) ([]pairing.User, error)
	// OutdatedWorkload, if set, names an object whose pods may still use a Recipe's earlier data, or returns "". Nothing that
	// was replaced is deleted while there is one. It should wake the Recipe when that object changes.
	OutdatedWorkload func(context.Context, *radapp.Recipe) (string, error)
	// WorkerProbe, if set, detects when the workers have started.
	WorkerProbe *pairing.WorkerProbe
	// Log receives the controller's logs. If it is nil, they are discarded.
	Log *slog.Logger
	// Now returns the current time. It defaults to time.Now.
	Now func() time.Time
	// FirstRetry and MaxRetry are the initial and maximum delay after a failed reconcile. They default to 500
	// ms and one minute.
	FirstRetry, MaxRetry time.Duration
	// HelmHistories, if set, are shared with the controller of workloads.
	HelmHistories *helmstorage.Histories
}

// Setup registers the controller with a manager.
func Setup(mgr manager.Manager, o Options) error {
	o.Cluster = cmp.Or(o.Cluster, core.LocalCluster)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.FirstRetry, o.MaxRetry = cmp.Or(o.FirstRetry, 500*time.Millisecond), cmp.Or(o.MaxRetry, time.Minute)
	o.WorkerProbe = cmp.Or(o.WorkerProbe, pairing.NewWorkerProbe())
	o.HelmHistories = cmp.Or(o.HelmHistories, &helmstorage.Histories{})
	if o.Now == nil {
		o.Now = time.Now
	}
	r := &reconciler{
		Options: o,
		cache:   pairing.Guard(mgr.GetClient()),
		live:    mgr.GetAPIReader(),
		events:  mgr.GetEventRecorder(fieldManager),
	}
	r.sources.Interval = sourceInterval
	r.secrets.StableReads, r.secrets.MaxUnread = pairing.OneReadEvery(stableSecretInterval), maxSecretUnread
	r.secretSources = lru.New(maxSecretSources)
	r.runner = pairing.Runner{
		API: o.Server, Supersede: o.Server.Supersede, OwnerGone: OwnerGone(r.live, o.Cluster), OwnerManager: OwnerManager(r.live),
		Log: o.Log, Now: o.Now,
		UIDOfNamespace: func(ctx context.Context, name string) (string, error) { return pairing.NamespaceUID(ctx, r.live, name) },
	}
	return ctrl.NewControllerManagedBy(mgr).
		Named("recipe").
		For(&radapp.Recipe{}, builder.WithPredicates(predicate.Funcs{UpdateFunc: r.needsReconcile})).
		Watches(&radapp.Recipe{}, r.secretConflictHandler()).
		Watches(&radapp.Recipe{}, r.handoverHandler()).
		Watches(&radapp.Recipe{}, handler.Funcs{DeleteFunc: r.noteDeletedHook}).
		WatchesRawSource(o.Waker.Source(Kind)).
		WatchesRawSource(o.Waker.Source(kindRemoved)).
		WatchesRawSource(r.removedAtStart()).
		WatchesRawSource(r.secrets.Source(r.live)).
		WatchesRawSource(r.sources.Source(r.live)).
		WatchesRawSource(o.WorkerProbe.Source()).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: 4,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](o.FirstRetry, o.MaxRetry),
		}).
		Complete(o.WorkerProbe.Wrap(pairing.Traced(Kind, r)))
}

type reconciler struct {
	Options
	cache  kube.Client
	live   kube.Reader
	events events.EventRecorder
	runner pairing.Runner
	// secrets monitors the Secrets that Recipes write, and sources those that they read.
	secrets, sources pairing.SecretMonitor
	states           states
	deletedHooks     deletedHooks
	// secretSources has, by the name of a Secret, a slice of [secretSource] with the newest first. notingSource guards its changes.
	secretSources *lru.Cache
	notingSource  sync.Mutex
}

// needsReconcile filters out update events caused by the controller's own last write. The change stream
// triggers any follow-up.
func (r *reconciler) needsReconcile(e event.UpdateEvent) bool {
	before, ok := e.ObjectOld.(*radapp.Recipe)
	after, newOK := e.ObjectNew.(*radapp.Recipe)
	if !ok || !newOK || before.ResourceVersion == after.ResourceVersion {
		return true // A resync reconciles every object.
	}
	return r.states.get(after.UID).written != after.ResourceVersion || after.Status.ObservedGeneration != after.Generation ||
		before.DeletionTimestamp.IsZero() != after.DeletionTimestamp.IsZero() || !maps.Equal(before.Annotations, after.Annotations)
}

// nextOutageDelay counts a reconcile that could not reach the control plane and returns the delay before the
// next one.
func (r *reconciler) nextOutageDelay(uid types.UID) time.Duration {
	count := r.states.get(uid).outageRetries
	r.states.update(uid, func(s *state) { s.outageRetries++ })
	return core.Backoff{Initial: r.FirstRetry, Max: r.MaxRetry}.Delay(count)
}

// forget discards the state of a deleted Recipe, except for what its pending deletion needs.
func (r *reconciler) forget(o pairing.Object, uid types.UID) {
	r.Waker.Forget(o)
	r.states.update(uid, func(s *state) { *s = state{repeatedDeletion: s.repeatedDeletion} })
}

// secretConflictHandler requeues Recipes with a SecretConflict when another Recipe in their namespace may have
// given up a key.
func (r *reconciler) secretConflictHandler() handler.EventHandler {
	wake := func(ctx context.Context, gone kube.Object, q pairing.Queue) {
		var list radapp.RecipeList
		if err := r.cache.List(ctx, &list, kube.InNamespace(gone.GetNamespace())); err != nil {
			return
		}
		for _, s := range list.Items {
			if ready := condition(&s, radapp.ConditionReady); ready != nil && ready.Reason == radapp.ReasonSecretConflict {
				q.Add(reconcile.Request{NamespacedName: kube.ObjectKeyFromObject(&s)})
			}
		}
	}
	return handler.Funcs{
		UpdateFunc: func(ctx context.Context, e event.UpdateEvent, q pairing.Queue) {
			before, ok := e.ObjectOld.(*radapp.Recipe)
			after, newOK := e.ObjectNew.(*radapp.Recipe)
			if ok && newOK && (before.Generation != after.Generation || !reflect.DeepEqual(before.Status.Secret, after.Status.Secret)) {
				wake(ctx, after, q)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.DeleteEvent, q pairing.Queue) {
			wake(ctx, e.Object, q)
		},
	}
}

// fetch reads a Recipe from the cache, or from the API server if the cache is behind the controller's last
// write.
func (r *reconciler) fetch(ctx context.Context, key types.NamespacedName) (*radapp.Recipe, error) {
	var recipe radapp.Recipe
	if err := r.cache.Get(ctx, key, &recipe); err != nil {
		return nil, err
	}
	if last := r.states.get(recipe.UID).written; last != "" {
		if mayBeOlder(recipe.ResourceVersion, last) {
			var fresh radapp.Recipe
			if err := r.live.Get(ctx, key, &fresh); err != nil {
				return nil, err
			}
			return &fresh, nil
		}
	}
	return recipe.DeepCopy(), nil
}

// mayBeOlder reports whether a resourceVersion is before another, or cannot be compared with it.
func mayBeOlder(version, other string) bool {
	order, err := resourceversion.CompareResourceVersion(version, other)
	if err != nil {
		return true
	}
	return order < 0
}

func (r *reconciler) recordWrite(uid types.UID, version string) {
	r.states.update(uid, func(s *state) { s.written = version })
}

// Reconcile advances one Recipe, and what deleted Recipes of its name have left, as far as it can without blocking.
func (r *reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	ctx = client.WithNamespace(ctx, core.Namespace{Cluster: r.Cluster, Name: req.Namespace})
	result, err := r.reconcileRecipe(ctx, req)

	again, failure := r.followRemoved(ctx, req.NamespacedName)
	if err != nil {
		return result, err
	}
	if failure != nil {
		r.Log.Debug("cannot follow the resource of a deleted Recipe", "recipe", req.String(), "error", failure)
		again = pairing.RefusalRetry
	}
	if again > 0 {
		result.RequeueAfter = min(cmp.Or(result.RequeueAfter, again), again)
	}
	return result, nil
}

func (r *reconciler) reconcileRecipe(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	object := pairing.Object{Kind: Kind, Namespace: req.Namespace, Name: req.Name}
	retryAfter := r.retainDeletedHook(ctx, req.NamespacedName)

	recipe, err := r.fetch(ctx, req.NamespacedName)
	if apierrors.IsNotFound(err) {
		r.Waker.Forget(object)
		r.secrets.Forget(req.NamespacedName)
		r.sources.Forget(req.NamespacedName)
		return reconcile.Result{RequeueAfter: retryAfter}, nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	if _, pinged := recipe.Annotations[radapp.AnnotationPing]; pinged {
		answer := kube.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:null}}}`, radapp.AnnotationPing))
		if err := r.cache.Patch(ctx, recipe, answer); err != nil {
			return reconcile.Result{}, err
		}
	}
	p := newPass(r, recipe)
	if !recipe.DeletionTimestamp.IsZero() && !hasFinalizer(recipe) {
		r.forget(object, recipe.UID)
		return reconcile.Result{}, nil
	}
	r.Waker.Track(object, true, p.trackedIDs()...)
	return r.Waker.Reconcile(ctx, object, p.plannedReads, func(ctx context.Context) (reconcile.Result, error) { return r.run(ctx, object, p) })
}

// run runs the steps of a pass and writes the status.
func (r *reconciler) run(ctx context.Context, object pairing.Object, p *pass) (_ reconcile.Result, err error) {
	recipe, started := p.recipe, p.record.Operation
	for _, s := range stepsFor(recipe) {
		if err = s.do(p, ctx); err != nil {
			p.log.Debug("step stopped the reconcile", "step", s.name, "error", err)
			break
		}
	}
	if core.IsCode(err, core.CodeUnavailable) && p.mayGoWithoutServer() {
		err = p.releaseHook(ctx)
	}
	if started != nil && started.OperationKind == pairing.DELETE && p.record.Operation != started {
		p.reportLeftovers(ctx, client.OperationName(started.ResumeToken))
	}
	if p.finalized {
		r.forget(object, recipe.UID)
		return reconcile.Result{}, err
	}
	result, err := p.finish(ctx, err)
	if stored := p.before.Status.Pairing; stored != nil && p.outcome.State == pairing.Done {
		p.remember(func(s *state) { s.verifiedHash, s.isVerified = stored.LiveHash, true })
	}
	r.Waker.Track(object, !p.settled, p.trackedIDs()...)
	return result, err
}

// OwnerGone returns a function that reports whether an owner is confirmed to be deleted. It reports false for
// owners in other clusters and for kinds that the controller cannot read.
func OwnerGone(live kube.Reader, cluster string) func(context.Context, arm.Owner) (bool, error) {
	return func(ctx context.Context, o arm.Owner) (bool, error) {
		m := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: workload.OwnerAPIVersion(o.Kind), Kind: o.Kind}}
		if o.Cluster != cluster || m.APIVersion == "" {
			return false, nil
		}
		err := live.Get(ctx, types.NamespacedName{Namespace: o.Namespace, Name: o.Name}, m)
		if apierrors.IsNotFound(err) {
			return true, nil
		}
		if err != nil {
			return false, fmt.Errorf("cannot check whether %s %s/%s still exists: %w", o.Kind, o.Namespace, o.Name, err)
		}
		return string(m.UID) != o.UID, nil
	}
}

func condition(r *radapp.Recipe, kind string) *metav1.Condition {
	return meta.FindStatusCondition(r.Status.Conditions, kind)
}

func secretName(r *radapp.Recipe) string {
	if r.Status.Secret == nil {
		return ""
	}
	return r.Status.Secret.Name
}
