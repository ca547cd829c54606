// Package deployment answers one question about each Deployment that people annotate:
// is it part of the catalogue, and does its pod template hold the data of its
// connections? It pairs the Deployment with an Applications.Core/containers
// resource, injects connection data, and releases rollouts that admission
// holds.
//
// A reconcile observes the workload once (snapshot.go), decides without effects (decide.go) and acts in a list of
// named steps (reconcile.go). release.go releases a held rollout, and stop.go stops managing a workload. Everything
// that is specific to the Deployment kind is in kind.go. docs/spec/deployment.md lists the fields that are written.
package deployment

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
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
	server "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

// Reconciler adopts Deployments. Its exported fields are set before Setup.
type Reconciler struct {
	// Client writes to the cluster and reads Deployments and Recipes from the
	// manager's cache.
	Client client.Client
	// Reader reads from the API server itself: Secrets and ReplicaSets, which
	// are never cached, and Deployments right before a release.
	Reader client.Reader
	API    *server.Client
	Runner *pairing.Runner
	Waker  *pairing.Waker
	// Working, if set, is told when the workers run.
	Working *pairing.Working
	Events  events.EventRecorder
	Log     *slog.Logger
	// Cluster is the name of this controller's cluster.
	Cluster string
	// Namespace is the controller's own, where tombstones lie.
	Namespace string
	// Now is the clock; nil is time.Now.
	Now func() time.Time

	secrets pairing.SecretMonitor

	mu         sync.Mutex
	sessions   map[types.NamespacedName]*session
	key        []byte
	tombstones pairing.Queue
}

// session is what the controller remembers of a Deployment between reconciles.
// All of it can be lost: a new one is made from the object and the control
// plane.
type session struct {
	uid types.UID
	mem pairing.Memory
	// asked says that the live container was compared once after a start.
	asked bool
	// swept says that old connection Secrets were looked after.
	swept bool
	// unready is since when it has not been Ready for cause, zero while it is.
	unready time.Time
	cause   string
	// attempts counts the calls to the control plane that failed in a row.
	attempts int
	// written is the status annotation as last written here.
	written string
	// reported are the causes in the status, each of which has had its event;
	// troubled says that Ready was false among them.
	reported map[string]bool
	troubled bool
}

// paired reports whether the workload has, or may have, a container resource.
func (s *session) paired() bool { return s.mem.Resource != "" || s.mem.Operation != nil }

// nextDelay counts a failed call to the control plane and returns the delay before the next one.
func (s *session) nextDelay() time.Duration {
	s.attempts++
	return serverBackoff.Delay(s.attempts - 1)
}

// unreadyFor records the report's cause and returns how long the workload has not been Ready for that cause.
func (s *session) unreadyFor(rep *report, now time.Time) time.Duration {
	if rep.ready() {
		s.unready, s.cause = time.Time{}, ""
		return 0
	}
	if cause := rep.reason + "\x00" + rep.message; s.unready.IsZero() || s.cause != cause {
		s.unready, s.cause = now, cause
	}
	return now.Sub(s.unready)
}

func (r *Reconciler) now() time.Time {
	if r.Now != nil {
		return r.Now()
	}
	return time.Now()
}

// session returns the memory of a Deployment, made anew when it is not known
// or another object has taken its name.
func (r *Reconciler) session(o client.Object) *session {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := client.ObjectKeyFromObject(o)
	if s := r.sessions[key]; s != nil && s.uid == o.GetUID() {
		return s
	}
	status := parseStatus(o)
	s := &session{uid: o.GetUID(), written: o.GetAnnotations()[radapp.AnnotationStatus], reported: map[string]bool{}}
	s.mem = pairing.Memory{Resource: status.Container, APIVersion: containerVersion}
	if op := status.Operation; op != nil {
		s.mem.Operation = &pairing.Operation{ResumeToken: op.ResumeToken, OperationKind: op.OperationKind, Target: status.Container}
	}
	for _, c := range status.Conditions {
		s.reported[c.Reason+"\x00"+c.Message] = true // The event was sent before a restart.
		s.troubled = s.troubled || c.Type == radapp.ConditionReady && c.Status == metav1.ConditionFalse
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
	r.Waker.Forget(object(key))
	r.secrets.Forget(key)
}

func object(key types.NamespacedName) pairing.Object {
	return pairing.Object{Kind: Kind, Namespace: key.Namespace, Name: key.Name}
}

// indexRecipes finds the Deployments that connect to a Recipe, by its namespace and
// name.
const indexRecipes = "radapp.io/recipes"

// Setup registers the controller, and the one that replays tombstones, with a
// manager whose scheme knows apps/v1 and radapp.io.
func (r *Reconciler) Setup(ctx context.Context, mgr manager.Manager) error {
	err := mgr.GetFieldIndexer().IndexField(ctx, newObject(), indexRecipes, func(o client.Object) []string {
		var names []string
		for _, c := range parseIntent(o.GetAnnotations()).Connections {
			names = append(names, c.recipeKey(o.GetNamespace()).String())
		}
		return names
	})
	if err != nil {
		return err
	}
	working := cmp.Or(r.Working, pairing.NewWorking())
	err = builder.ControllerManagedBy(mgr).Named("deployment").
		For(newObject(), builder.WithPredicates(r.concerns())).
		Watches(&radapp.Recipe{}, handler.EnqueueRequestsFromMapFunc(r.connectedTo), builder.WithPredicates(recipeMoves())).
		WatchesRawSource(r.Waker.Source(Kind)).
		WatchesRawSource(r.secrets.Source(r.Reader)).
		WatchesRawSource(working.Source()).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: 4, SkipNameValidation: ptr.To(true),
			RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](firstRetry, pairing.RefusalRetry),
		}).
		Complete(working.Wrap(pairing.Traced(Kind, r)))
	if err != nil {
		return err
	}
	return r.setupTombstones(mgr)
}

func (r *Reconciler) connectedTo(ctx context.Context, recipe client.Object) []reconcile.Request {
	list := newList()
	err := r.Client.List(ctx, list, client.MatchingFields{indexRecipes: client.ObjectKeyFromObject(recipe).String()})
	if err != nil {
		r.Log.Error("list the Deployments of a Recipe", "namespace", recipe.GetNamespace(), "recipe", recipe.GetName(), "error", err)
		return nil
	}
	var requests []reconcile.Request
	_ = meta.EachListItem(list, func(o runtime.Object) error { // It fails only for an object that is not a list.
		requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(o.(client.Object))})
		return nil
	})
	return requests
}

// concerns lets through what can change a decision: objects that are ours, and
// of their updates not those of status, scale or our own writes.
func (r *Reconciler) concerns() predicate.Predicate {
	filter := predicate.NewPredicateFuncs(isRelevant)
	filter.UpdateFunc = func(e event.UpdateEvent) bool {
		resync := e.ObjectOld.GetResourceVersion() == e.ObjectNew.GetResourceVersion()
		if resync || !isRelevant(e.ObjectOld) && !isRelevant(e.ObjectNew) {
			return false
		}
		before, now := Observe(e.ObjectOld), Observe(e.ObjectNew)
		return before.UID != now.UID || before.pause != now.pause || before.observedHash != now.observedHash ||
			(before.DeletionTimestamp == nil) != (now.DeletionTimestamp == nil) || !slices.Equal(before.Finalizers, now.Finalizers) ||
			before.Annotations[radapp.AnnotationHeld] != now.Annotations[radapp.AnnotationHeld] ||
			before.Annotations[radapp.AnnotationStatus] != now.Annotations[radapp.AnnotationStatus] && !r.wrote(e.ObjectNew)
	}
	return filter
}

// wrote reports whether the status on an object is the one that was written
// here: then there is nothing to look at.
func (r *Reconciler) wrote(o client.Object) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sessions[client.ObjectKeyFromObject(o)]
	return s != nil && s.written == o.GetAnnotations()[radapp.AnnotationStatus]
}

// recipeMoves lets through what a connected Deployment looks at.
func recipeMoves() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, now := e.ObjectOld.(*radapp.Recipe), e.ObjectNew.(*radapp.Recipe)
		return before.UID != now.UID || before.Generation != now.Generation || before.Status.Resource != now.Status.Resource ||
			recipeReady(before) != recipeReady(now) || recipeCause(before) != recipeCause(now) ||
			before.Status.ObservedGeneration != now.Status.ObservedGeneration
	}}
}
