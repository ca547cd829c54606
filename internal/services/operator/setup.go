package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/services/cloud"
)

// Options configure the controllers.
type Options struct {
	Settings cloud.Settings
	// Now defaults to time.Now.
	Now func() time.Time
	// Log defaults to a logger that discards its output.
	Log *slog.Logger
}

// AddToScheme registers the kinds that the controllers read and write.
func AddToScheme(s *runtime.Scheme) error {
	return errors.Join(v1alpha1.AddToScheme(s), radapp.AddToScheme(s), appsv1.AddToScheme(s), corev1.AddToScheme(s),
		autoscalingv2.AddToScheme(s))
}

// CacheOptions returns the options for the manager's cache. Secrets are never cached.
func CacheOptions() cache.Options { return cache.Options{DefaultTransform: trimForCache} }

// Setup registers the controllers with a manager that uses [AddToScheme] and [CacheOptions]. Without a
// provider, cloud requests are never read, watched or written.
func Setup(mgr manager.Manager, o Options) error {
	k, err := newBase(mgr, o)
	if err != nil {
		return err
	}
	options := controller.Options{MaxConcurrentReconciles: 8, SkipNameValidation: new(true)}
	s, p, w := &serviceReconciler{k}, &projectReconciler{k}, &workloadReconciler{k}

	serviceBuilder := builder.ControllerManagedBy(mgr).Named("services").
		For(&v1alpha1.AnkkaService{}).
		Watches(&v1alpha1.AnkkaProject{}, handler.EnqueueRequestsFromMapFunc(s.mapProject)).
		WithOptions(options)
	// Any object with a service's name triggers a reconcile, regardless of its owner.
	for _, o := range []client.Object{
		&appsv1.Deployment{}, &corev1.ServiceAccount{}, &corev1.Service{}, &autoscalingv2.HorizontalPodAutoscaler{},
	} {
		serviceBuilder = serviceBuilder.Watches(o, handler.EnqueueRequestsFromMapFunc(s.mapByName), builder.WithPredicates(relevantChanges()))
	}
	if k.recipesServed {
		serviceBuilder = serviceBuilder.Watches(&radapp.Recipe{}, handler.EnqueueRequestsFromMapFunc(s.mapByName))
	}
	projectBuilder := builder.ControllerManagedBy(mgr).Named("projects").
		For(&v1alpha1.AnkkaProject{}).
		Watches(&corev1.ServiceAccount{}, handler.EnqueueRequestsFromMapFunc(mapToOwningProject), builder.WithPredicates(relevantChanges())).
		WithOptions(options)
	workloadBuilder := builder.ControllerManagedBy(mgr).Named("workloads").
		For(&appsv1.Deployment{}, builder.WithPredicates(identityChanges())).
		WithOptions(options)
	if o.Settings.HasProvider() {
		serviceBuilder = serviceBuilder.Watches(&v1alpha1.CloudResource{}, handler.EnqueueRequestsFromMapFunc(s.mapCloudRequest))
		projectBuilder = projectBuilder.Watches(&v1alpha1.CloudResource{}, handler.EnqueueRequestsFromMapFunc(mapToOwningProject))
		workloadBuilder = workloadBuilder.
			Watches(&appsv1.Deployment{}, handler.EnqueueRequestsFromMapFunc(w.mapNamespace), builder.WithPredicates(identityChanges())).
			Watches(&v1alpha1.CloudResource{}, handler.EnqueueRequestsFromMapFunc(w.mapNamespace),
				builder.WithPredicates(predicate.NewPredicateFuncs(controlledByDeployment))).
			Watches(&corev1.ServiceAccount{}, handler.EnqueueRequestsFromMapFunc(w.mapNamespace), builder.WithPredicates(relevantChanges())).
			Watches(&v1alpha1.AnkkaService{}, handler.EnqueueRequestsFromMapFunc(w.mapNamespace), builder.WithPredicates(ignoreUpdates()))
		c := &credentialReconciler{k}
		if err := builder.ControllerManagedBy(mgr).Named("credentials").
			For(&v1alpha1.CloudResource{}, builder.WithPredicates(predicate.NewPredicateFuncs(c.handles))).
			WithOptions(options).Complete(c); err != nil {
			return fmt.Errorf("set up the credential controller: %w", err)
		}
	}
	if err := errors.Join(serviceBuilder.Complete(s), projectBuilder.Complete(p), workloadBuilder.Complete(w)); err != nil {
		return fmt.Errorf("set up the controllers: %w", err)
	}
	return registerMetrics(mgr, k)
}

func newBase(mgr manager.Manager, o Options) (*base, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	_, err := mgr.GetRESTMapper().RESTMapping(radapp.GroupVersion.WithKind("Recipe").GroupKind(), radapp.GroupVersion.Version)
	if err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("find out whether the cluster has Recipes: %w", err)
	}
	return &base{
		Client: mgr.GetClient(), live: mgr.GetAPIReader(), applier: &applier{client: mgr.GetClient()},
		settings: o.Settings, recipesServed: err == nil, now: o.Now, log: cmp.Or(o.Log, slog.New(slog.DiscardHandler)),
		events: mgr.GetEventRecorder(v1alpha1.FieldManagerOperator),
	}, nil
}

func reconcileRequestFor(namespace, name string) []reconcile.Request {
	if projectOf(namespace) == "" || name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: namespace, Name: name}}}
}

// mapByName maps an object to the service with the same name.
func (r *serviceReconciler) mapByName(_ context.Context, o client.Object) []reconcile.Request {
	return reconcileRequestFor(o.GetNamespace(), o.GetName())
}

// mapCloudRequest maps a cloud request to its service, or a sync request to the services that use the secret.
func (r *serviceReconciler) mapCloudRequest(ctx context.Context, o client.Object) []reconcile.Request {
	c, ok := o.(*v1alpha1.CloudResource)
	switch {
	case !ok:
		return nil
	case c.Spec.Subject.Service != "":
		return reconcileRequestFor(c.Namespace, c.Spec.Subject.Service)
	case c.Spec.Kind == v1alpha1.KindSecretSync:
		secret, _ := v1alpha1.SyncedSecret(c.Spec.Subject.Project, c.Name)
		return r.servicesUsingSecret(ctx, c.Namespace, func(name string) bool { return name == secret })
	}
	return nil
}

// mapProject maps a project to the services that refer to a secret.
func (r *serviceReconciler) mapProject(ctx context.Context, o client.Object) []reconcile.Request {
	if !r.settings.ProjectSecrets {
		return nil
	}
	return r.servicesUsingSecret(ctx, o.GetNamespace(), func(string) bool { return true })
}

func (r *serviceReconciler) servicesUsingSecret(
	ctx context.Context, namespace string, matches func(secret string) bool,
) (out []reconcile.Request) {
	var list v1alpha1.AnkkaServiceList
	if err := r.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		r.log.Error("cannot list the services of a project", "namespace", namespace, "error", err)
		return nil
	}
	for i := range list.Items {
		for _, e := range list.Items[i].Spec.Env {
			if e.SecretName != "" && matches(e.SecretName) {
				out = append(out, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&list.Items[i])})
				break
			}
		}
	}
	return out
}

// mapToOwningProject maps an object to the project that controls it.
func mapToOwningProject(_ context.Context, o client.Object) []reconcile.Request {
	c := metav1.GetControllerOf(o)
	if c == nil || c.Kind != v1alpha1.AnkkaProjectKind {
		return nil
	}
	return reconcileRequestFor(o.GetNamespace(), c.Name)
}

// controlledByDeployment reports whether a Deployment controls o.
func controlledByDeployment(o client.Object) bool {
	c := metav1.GetControllerOf(o)
	return c != nil && c.Kind == "Deployment" && sameGroup(c.APIVersion, appsv1.SchemeGroupVersion.String())
}

// mapNamespace maps an object to all Deployments in its namespace that request an identity, because the result
// for each depends on the ServiceAccounts of the others.
func (r *workloadReconciler) mapNamespace(ctx context.Context, o client.Object) (out []reconcile.Request) {
	if projectOf(o.GetNamespace()) == "" {
		return nil
	}
	requesters, err := r.listRequesters(ctx, o.GetNamespace())
	if err != nil {
		r.log.Error("cannot list the Deployments that request an identity", "namespace", o.GetNamespace(), "error", err)
		return nil
	}
	for i := range requesters {
		out = append(out, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&requesters[i])})
	}
	return out
}

// relevantChanges accepts every update of a Deployment, whose status matters. For other kinds it accepts only
// the updates that [modified] reports.
func relevantChanges() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		_, isDeployment := e.ObjectNew.(*appsv1.Deployment)
		return isDeployment || modified(e)
	}}
}

// modified reports whether an update changes the object's fingerprint or starts its deletion.
func modified(e event.UpdateEvent) bool {
	return fingerprint(e.ObjectOld) != fingerprint(e.ObjectNew) ||
		(e.ObjectOld.GetDeletionTimestamp() == nil) != (e.ObjectNew.GetDeletionTimestamp() == nil)
}

// ignoreUpdates accepts creations and deletions, but not updates.
func ignoreUpdates() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(event.UpdateEvent) bool { return false }}
}

// identityChanges accepts events of Deployments that have or had an identity annotation, except for status-only
// updates.
func identityChanges() predicate.Predicate {
	annotated := func(o client.Object) bool {
		a := o.GetAnnotations()
		return a[identity.Annotation] != "" || a[identity.AnnotationStatus] != ""
	}
	filter := predicate.NewPredicateFuncs(annotated)
	filter.UpdateFunc = func(e event.UpdateEvent) bool {
		return (annotated(e.ObjectOld) || annotated(e.ObjectNew)) && modified(e)
	}
	return filter
}
