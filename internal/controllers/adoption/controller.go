package adoption

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	// Finalizer blocks the deletion of a workload until the control plane has accepted the deletion of its
	// container resource.
	Finalizer = radapp.WorkloadFinalizer
	// FieldManager is the field manager of the controller's writes.
	FieldManager = "radial-controller"
)

// updateRole is the advice for a request that the controller's role does not allow.
const updateRole = "upgrade the chart or run radial init to update the controller's role"

// Reconciler adopts workloads. Set its exported fields before calling Setup.
type Reconciler struct {
	// Client writes to the cluster and reads workloads and Recipes from the
	// manager's cache.
	Client client.Client
	// Reader reads directly from the API server. It is used for Secrets, revisions and pods, which are never
	// cached, and for workloads that the cache may not have caught up with.
	Reader client.Reader
	API    *radial.Client
	Runner *pairing.Runner
	Waker  *pairing.Waker
	// Removed, if set, has the deleted Recipes that have left pending deletions.
	Removed *pairing.RemovedRecipes
	// WorkerProbe, if set, detects when the workers have started.
	WorkerProbe *pairing.WorkerProbe
	Events      events.EventRecorder
	Log         *slog.Logger
	// Cluster is the name of this controller's cluster.
	Cluster string
	// Namespace is the controller's namespace, which contains the tombstones and the hash key.
	Namespace string
	// Now returns the current time. It defaults to time.Now.
	Now func() time.Time
	// DeletionTimeout is how long a workload waits for the control plane to accept the deletion of its container
	// resource. After that a tombstone takes over, so that an outage blocks neither the workload nor its namespace.
	// It defaults to ten seconds.
	DeletionTimeout time.Duration
	// HelmHistories can be shared with the Recipe controller, so that each release is searched once.
	HelmHistories helmstorage.Histories

	// kind is the kind that this reconciler handles. The one for Deployments is the parent of the others, and has
	// the queue of tombstones.
	kind    *workloadKind
	parent  *Reconciler
	secrets pairing.SecretMonitor
	// In the parent, waitingRecipes has the Recipes to requeue when a connected workload changes, each with the UID of another object
	// that it waits for, if there is one.
	waitingRecipes sync.Map
	// listings has the running listings of referrers, by namespace.
	listings singleflight.Group
	// readers has the recent results of secretReaders, by namespace.
	readers *cache.Expiring
	// Only the parent uses HelmHistories, deliveryCache and replicaSets.
	deliveryCache deliveryCache
	replicaSets   replicaSetWatches

	mu         sync.Mutex
	sessions   map[types.NamespacedName]*session
	key        []byte
	tombstones pairing.Queue
}

// session is the in-memory state of a workload between reconciles. After a restart it is rebuilt from the
// object and the control plane.
type session struct {
	uid    types.UID
	record pairing.Record
	// defaults are what the namespace has supplied.
	defaults radapp.NamespaceDefaults
	// liveChecked is true once the live container resource has been compared with the desired state after a
	// restart.
	liveChecked bool
	// secretsRetired is true once the old connection Secrets have been cleaned up.
	secretsRetired bool
	// unusedSecrets are the Secrets that the template stopped using and that are not retired yet, the last of them at unusedSince.
	unusedSecrets []string
	unusedSince   time.Time
	// inheritedSecret means that the connection Secret existed before the first injection, as it does when the workload
	// was created again over the pods of a deleted one. The release resets it.
	inheritedSecret bool
	// unreadySince is when the workload became unready for cause. It is zero while the workload is Ready.
	unreadySince time.Time
	cause        string
	// hasGrants means that the container resource has or needs roles, so that the end of a rollout matters.
	hasGrants bool
	// hookResource is the container resource for which a hook Job has a tombstone.
	hookResource core.ID
	// hookRelease is the Helm release of a hook Job, once it has been found.
	hookRelease helmstorage.Release
	// missed is the last lookup of a Helm revision that has found none.
	missed missedRevision
	// available, scheduled, helmRevision and rollback are recorded in the status. The session knows better, because kubectl rollout undo
	// restores an earlier annotation. podsChecked is true once the pods from before the session have been considered for available.
	available    availableTemplates
	podsChecked  bool
	scheduled    bool
	helmRevision int32
	rollback     rollbackTarget
	bypass       bypassState
	upgrade      upgradeHold
	// stalledVersion identifies the workload and its Recipes while they need a correction, which is reported from stallsAt on.
	stalledVersion string
	stallsAt       time.Time
	// attempts counts consecutive failed calls to the control plane.
	attempts int
	// lastStatus is the status annotation that the controller wrote last.
	lastStatus string
	// writtenVersion is the resourceVersion after the controller's last write.
	writtenVersion string
	// ownGenerations are the generations that the controller wrote and the cache has yet to report.
	ownGenerations []int64
	// reported contains the causes in the status for which an event was sent. reportedUnready is true if the
	// last reported Ready condition was false.
	reported        map[string]bool
	reportedUnready bool
}

// paired reports whether the workload has, or may have, a container resource.
func (s *session) paired() bool { return s.record.Resource != "" || s.record.Operation != nil }

// nextDelay counts a failed call to the control plane and returns the delay before the next one.
func (s *session) nextDelay() time.Duration {
	s.attempts++
	return serverBackoff.Delay(s.attempts - 1)
}

// unreadyFor records the report's cause and returns how long the workload has not been Ready for that cause.
func (s *session) unreadyFor(rep *report, now time.Time) time.Duration {
	if rep.ready() {
		s.unreadySince, s.cause = time.Time{}, ""
		return 0
	}
	if cause := rep.reason + "\x00" + rep.message; s.unreadySince.IsZero() || s.cause != cause {
		s.unreadySince, s.cause = now, cause
	}
	return now.Sub(s.unreadySince)
}

func (r *Reconciler) now() time.Time {
	if r.Now != nil {
		return r.Now()
	}
	return time.Now()
}

// session returns the session of a workload. It creates one if none exists or if the workload was replaced
// by another with the same name.
func (r *Reconciler) session(o client.Object) *session {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := client.ObjectKeyFromObject(o)
	if s := r.sessions[key]; s != nil && s.uid == o.GetUID() {
		return s
	}
	status := parseStatus(o)
	s := &session{uid: o.GetUID(), lastStatus: o.GetAnnotations()[radapp.AnnotationStatus], reported: map[string]bool{}}
	s.defaults = status.Defaults
	s.available.earlier = status.AvailableTemplates
	s.scheduled, s.helmRevision = status.Scheduled, status.HelmRevision
	s.upgrade = upgradeHoldOf(status)
	s.record = pairing.Record{Resource: status.Container, APIVersion: containerVersion}
	if op := status.Operation; op != nil {
		s.record.Operation = &pairing.Operation{ResumeToken: op.ResumeToken, OperationKind: op.OperationKind, Target: status.Container}
	}
	for _, c := range status.Conditions {
		s.reported[c.Reason+"\x00"+c.Message] = true // The event was sent before a restart.
		s.reportedUnready = s.reportedUnready || c.Type == radapp.ConditionReady && c.Status == metav1.ConditionFalse
	}
	if r.sessions == nil {
		r.sessions = map[types.NamespacedName]*session{}
	}
	r.sessions[key] = s
	return s
}

func (r *Reconciler) forget(key types.NamespacedName) {
	r.mu.Lock()
	delete(r.sessions, key)
	r.mu.Unlock()
	r.Waker.Forget(r.wakerKey(key))
	r.secrets.Forget(key)
	r.replicaSets.stop(key)
}

func (r *Reconciler) wakerKey(key types.NamespacedName) pairing.Object {
	return pairing.Object{Kind: r.kind.Kind, Namespace: key.Namespace, Name: key.Name}
}

// workers is the number of concurrent reconciles for each kind. A reconcile mostly waits for responses.
const workers = 16

// indexRecipes is the cache index of workloads by the namespace and name of the Recipes that they connect to.
const indexRecipes = "radapp.io/recipes"

// Setup registers a controller for each kind of workload, and one for tombstones. The manager's scheme must include
// apps/v1, batch/v1 and radapp.io.
func (r *Reconciler) Setup(ctx context.Context, mgr manager.Manager) error {
	r.kind, r.Client = deploymentKind, pairing.Guard(r.Client)
	r.readers = cache.NewExpiring()
	r.secrets.StableReads = pairing.OneReadEvery(stableSecretInterval)
	for _, kind := range kinds {
		if kind == r.kind {
			continue
		}
		other := &Reconciler{
			Client: r.Client, Reader: r.Reader, API: r.API, Runner: r.Runner, Waker: r.Waker, Events: r.Events, Log: r.Log, Removed: r.Removed,
			Cluster: r.Cluster, Namespace: r.Namespace, Now: r.Now, DeletionTimeout: r.DeletionTimeout, kind: kind, parent: r,
		}
		other.secrets.StableReads = r.secrets.StableReads
		if err := other.setupKind(ctx, mgr); err != nil {
			return err
		}
	}
	if err := r.setupKind(ctx, mgr); err != nil {
		return err
	}
	return r.setupTombstones(mgr)
}

func (r *Reconciler) setupKind(ctx context.Context, mgr manager.Manager) error {
	err := mgr.GetFieldIndexer().IndexField(ctx, r.kind.newObject(), indexRecipes, func(o client.Object) []string {
		var names []string
		in := workload.ParseIntent(o.GetAnnotations())
		for _, c := range slices.Concat(in.Connections, in.Uses) {
			names = append(names, c.Key(o.GetNamespace()).String())
		}
		return names
	})
	if err != nil {
		return err
	}
	metadataClient, err := metadata.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	probe := cmp.Or(r.WorkerProbe, pairing.NewWorkerProbe())
	return builder.ControllerManagedBy(mgr).Named(strings.ToLower(r.kind.Kind)).
		For(r.kind.newObject(), builder.WithPredicates(r.workloadPredicate())).
		Watches(r.kind.newObject(), handler.EnqueueRequestsFromMapFunc(r.notifyRecipes)).
		Watches(r.kind.newObject(), r.secretUrgency()).
		Watches(r.kind.newObject(), r.availability()).
		Watches(r.kind.newObject(), r.hookDeletions()).
		Watches(&radapp.Recipe{}, handler.EnqueueRequestsFromMapFunc(r.connectedTo), builder.WithPredicates(recipePredicate())).
		Watches(&radapp.Recipe{}, r.evictions()).
		WatchesRawSource(r.endsOfRemoved()).
		WatchesRawSource(r.replicaSets.source(metadataClient)).
		WatchesRawSource(r.Waker.Source(r.kind.Kind)).
		WatchesRawSource(r.secrets.Source(r.Reader)).
		WatchesRawSource(probe.Source()).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: workers, SkipNameValidation: ptr.To(true),
			RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](firstRetry, pairing.RefusalRetry),
		}).
		Complete(probe.Wrap(pairing.Traced(r.kind.Kind, r)))
}

func (r *Reconciler) connectedTo(ctx context.Context, recipe client.Object) []reconcile.Request {
	r.notifyRecipe(client.ObjectKeyFromObject(recipe)) // OutdatedWorkload also depends on the cached Recipe.
	list := r.kind.newList()
	err := r.Client.List(ctx, list, client.MatchingFields{indexRecipes: client.ObjectKeyFromObject(recipe).String()})
	if err != nil {
		r.Log.Error("cannot list the workloads that connect to a Recipe", "namespace", recipe.GetNamespace(), "recipe",
			recipe.GetName(), "error", err)
		return nil
	}
	var requests []reconcile.Request
	_ = meta.EachListItem(list, func(o runtime.Object) error { // It fails only for an object that is not a list.
		requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(o.(client.Object))})
		return nil
	})
	return requests
}

// workloadPredicate passes the events of relevant workloads that can change a decision. It drops status
// updates, scaling and the controller's own writes.
func (r *Reconciler) workloadPredicate() predicate.Predicate {
	filter := predicate.NewPredicateFuncs(isRelevant)
	filter.UpdateFunc = func(e event.UpdateEvent) bool {
		resync := e.ObjectOld.GetResourceVersion() == e.ObjectNew.GetResourceVersion()
		if resync || !isRelevant(e.ObjectOld) && !isRelevant(e.ObjectNew) || r.wroteSpec(e.ObjectOld, e.ObjectNew) {
			return false
		}
		before, now := observe(e.ObjectOld), observe(e.ObjectNew)
		specChanged := before.UID != now.UID || before.pause != now.pause || before.observedHash != now.observedHash
		endChanged := before.finished != now.finished || (before.DeletionTimestamp == nil) != (now.DeletionTimestamp == nil)
		holdChanged := before.Annotations[radapp.AnnotationHeld] != now.Annotations[radapp.AnnotationHeld] ||
			before.Labels[radapp.LabelBypassHold] != now.Labels[radapp.LabelBypassHold]
		statusOverwritten := before.Annotations[radapp.AnnotationStatus] != now.Annotations[radapp.AnnotationStatus] &&
			!r.wroteStatus(e.ObjectNew)
		scaledWhileHeld := before.Generation != now.Generation && (now.replicaSetRefused() || now.reportedStalled())
		rolledOutWithGrants := r.hasGrants(e.ObjectNew) && now.rolledOut() && !before.rolledOut()

		return specChanged || endChanged || holdChanged || statusOverwritten || scaledWhileHeld || rolledOutWithGrants ||
			finalizerNeedsRepair(before, now) || now.hasUnconnectedPods()
	}
	return filter
}

// wroteStatus reports whether an object's status annotation is the one that the controller wrote last.
func (r *Reconciler) wroteStatus(o client.Object) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sessions[client.ObjectKeyFromObject(o)]
	return s != nil && s.lastStatus == o.GetAnnotations()[radapp.AnnotationStatus]
}

// recipePredicate passes the Recipe updates that can affect a connected workload.
func recipePredicate() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, now := e.ObjectOld.(*radapp.Recipe), e.ObjectNew.(*radapp.Recipe)
		return before.UID != now.UID || before.Generation != now.Generation || before.Status.Resource != now.Status.Resource ||
			recipeReady(before) != recipeReady(now) || recipeCause(before) != recipeCause(now) ||
			unconfirmedPassword(before) != unconfirmedPassword(now) || restoreAwaitedBy(before) != restoreAwaitedBy(now) ||
			before.Status.ObservedGeneration != now.Status.ObservedGeneration || recipeETag(before) != recipeETag(now)
	}}
}
