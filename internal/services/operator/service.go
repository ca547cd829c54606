package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/deletion"
)

// serviceReconciler manages the workload and cloud requests of an AnkkaService.
type serviceReconciler struct{ *base }

// reconcileState holds the observed objects and the results of one service reconcile.
type reconcileState struct {
	service *v1alpha1.AnkkaService
	key     types.NamespacedName
	owner   ownerRef

	deployment  *appsv1.Deployment // Each object is nil if it does not exist.
	account     *corev1.ServiceAccount
	kubeService *corev1.Service
	autoscaler  *autoscalingv2.HorizontalPodAutoscaler

	// confirmed is true if the API server, and not only the cache, was asked for the objects that are nil.
	confirmed bool

	summary serviceSummary
	// synced lists the synced project secrets that the service refers to.
	synced []string
	// inUse is the oldest credential generation in use during a rotation, else 0.
	inUse int64
}

// blocked reports whether the gate is closed.
func (p *reconcileState) blocked() bool {
	return p.summary.Gate == gateWaiting || p.summary.Gate == gateFailed
}

// lacksWorkloadObject reports whether applying the workload would create an object.
func (p *reconcileState) lacksWorkloadObject() bool {
	spec := &p.service.Spec
	return p.deployment == nil || p.kubeService == nil && spec.HTTP || p.autoscaler == nil && needsAutoscaler(spec)
}

// Reconcile rolls out a service once its cloud requests are ready, and updates its status.
func (r *serviceReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := find[v1alpha1.AnkkaService](ctx, r.base, req.Namespace, req.Name)
	if err != nil {
		return reconcile.Result{}, err
	}
	if s == nil || s.DeletionTimestamp != nil {
		// The garbage collector deletes the workload and the cloud requests.
		r.applier.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	p := &reconcileState{service: s, key: req.NamespacedName, owner: ownerOf(v1alpha1.AnkkaServiceKind, s.ObjectMeta)}
	err = r.sync(ctx, p)
	if text := rejectionMessage(err); text != "" {
		// A rejection can be temporary, so report it and retry with backoff.
		p.summary.Gate, p.summary.Detail = gateFailed, text
	} else if err != nil {
		return reconcile.Result{}, err
	}
	if werr := r.updateStatus(ctx, p); werr != nil {
		return reconcile.Result{}, errors.Join(err, werr)
	}
	return reconcile.Result{RequeueAfter: r.requeueDelay(p.summary.Next)}, err
}

// sync applies the cloud requests and, if they are ready, the workload.
func (r *serviceReconciler) sync(ctx context.Context, p *reconcileState) error {
	if err := validateService(p.service); err != nil {
		// The existing objects are still loaded, to report the instance counts.
		p.summary.Gate, p.summary.Detail = gateFailed, v1alpha1.Clean(err.Error())
	}
	if err := r.loadObjects(ctx, p); err != nil {
		return err
	}
	if err := r.confirmNamesBeforeRequests(ctx, p); err != nil {
		return err
	}
	if err := r.protectCredential(ctx, p); err != nil || p.blocked() {
		return err
	}
	states, err := r.ensureRequests(ctx, p)
	if err != nil {
		return err
	}
	p.summary = summarizeService(states)
	if p.account == nil || p.summary.Annotations != nil || states.Identity == nil {
		// An existing ServiceAccount is skipped while its identity is pending again, so that running instances
		// keep their binding.
		if err := r.applyAccount(ctx, p); err != nil {
			return err
		}
	}
	if p.summary.Gate == gateOpen && p.lacksWorkloadObject() {
		if err := r.confirmNames(ctx, p); err != nil {
			return err
		}
	}
	if p.summary.Gate != gateOpen {
		return r.scaleDownIfPaused(ctx, p)
	}
	return r.applyWorkload(ctx, p)
}

// loadObjects loads the existing objects with the service's name. If one has another owner, it closes the gate
// so that nothing is changed or created. That includes cloud requests, which would grant access to the other
// workload with that name.
func (r *serviceReconciler) loadObjects(ctx context.Context, p *reconcileState) error {
	var errs [4]error
	p.deployment, errs[0] = findOwned[appsv1.Deployment](ctx, r.base, p, "Deployment", p.key.Name)
	p.account, errs[1] = findOwned[corev1.ServiceAccount](ctx, r.base, p, "ServiceAccount", p.key.Name)
	p.kubeService, errs[2] = findOwned[corev1.Service](ctx, r.base, p, "Service", p.key.Name)
	p.autoscaler, errs[3] = findOwned[autoscalingv2.HorizontalPodAutoscaler](ctx, r.base, p, "HorizontalPodAutoscaler", p.key.Name)
	err := errors.Join(errs[:]...)
	for _, suffix := range v1alpha1.ServiceSuffixes() {
		if err == nil && r.settings.HasProvider() {
			_, err = findOwned[v1alpha1.CloudResource](ctx, r.base, p, "workload", v1alpha1.ServiceRequestName(p.key.Name, suffix))
		}
	}
	return err
}

// confirmNames loads the objects again before one is created, and asks the API server for those that the cache lacks.
// Each kind has its own watch, so the cache can hold a service before it holds an older object with the same name.
func (r *serviceReconciler) confirmNames(ctx context.Context, p *reconcileState) error {
	if p.confirmed {
		return nil
	}
	p.confirmed = true
	return r.loadObjects(ctx, p)
}

// confirmNamesBeforeRequests calls confirmNames if the ServiceAccount or the identity request is about to be created.
func (r *serviceReconciler) confirmNamesBeforeRequests(ctx context.Context, p *reconcileState) error {
	if p.blocked() {
		return nil
	}
	if p.account != nil {
		if !cloudNeedsOf(&p.service.Spec, r.settings).Identity {
			return nil
		}
		name := v1alpha1.ServiceRequestName(p.key.Name, v1alpha1.SuffixIdentity)
		if request, err := find[v1alpha1.CloudResource](ctx, r.base, p.key.Namespace, name); request != nil || err != nil {
			return err
		}
	}
	return r.confirmNames(ctx, p)
}

// findOwned returns the service's object of a name, or nil. If another owner has the name, it closes the gate.
func findOwned[T any, P objectPointer[T]](ctx context.Context, k *base, p *reconcileState, kind, name string) (P, error) {
	read := find[T, P]
	if p.confirmed {
		read = findBeforeCreate[T, P]
	}
	o, err := read(ctx, k, p.key.Namespace, name)
	switch {
	case o == nil || ownershipOf(o, p.owner) == owned:
		return o, err
	case p.summary.Gate == gateFailed: // Only the first failure is reported.
	case ownershipOf(o, p.owner) == awaitingDeletion:
		p.summary.Gate, p.summary.Detail = gateWaiting, detailAwaitingDeletion
	default:
		p.summary.Gate = gateFailed
		p.summary.Detail = fmt.Sprintf("a %s with this name already exists and does not belong to the service; rename one of them", kind)
	}
	return nil, nil
}

// ensureRequests applies the service's Recipe, if it needs one, and its cloud requests whose dependencies are ready.
func (r *serviceReconciler) ensureRequests(ctx context.Context, p *reconcileState) (a serviceRequests, err error) {
	spec := &p.service.Spec
	subject, w := subjectOf(spec), cloudNeedsOf(spec, r.settings)
	if a.ClusterStorage, err = r.ensureClusterStorage(ctx, p); err != nil {
		return a, err
	}
	if a.ClusterStorage != nil {
		w.Storage, w.Identity = false, w.Access
	}
	q := requester{base: r.base, ctx: ctx, key: p.key, owner: p.owner}
	if w.Identity {
		a.Identity = q.ensure(identityRequest(subject, v1alpha1.ServiceAccountName(subject)))
	}
	if w.Storage {
		a.Bucket = q.ensure(bucketRequest(spec, r.settings))
		a.Credential = q.ensureCredential(subject, a.Identity, a.Bucket, spec.CredentialGeneration())
	}
	if w.Access {
		a.Access = q.ensureWithIdentity(a.Identity, func(id string) (requestSpec, error) { return secretAccessRequest(subject, id) })
		a.Secrets, err = r.secretStates(ctx, p)
	}
	return a, cmp.Or(q.err, err)
}

// secretStates evaluates the sync requests of the project secrets that the service refers to. The project
// reconciler creates these requests.
func (r *serviceReconciler) secretStates(ctx context.Context, p *reconcileState) ([]secretState, error) {
	spec := &p.service.Spec
	project, err := find[v1alpha1.AnkkaProject](ctx, r.base, p.key.Namespace, spec.ProjectID)
	if project == nil {
		return nil, err
	}
	var out []secretState
	for _, s := range project.Spec.Secrets {
		if !slices.ContainsFunc(spec.Env, func(e v1alpha1.EnvVar) bool { return e.SecretName == s.Name }) {
			continue
		}
		p.synced = append(p.synced, s.Name)
		result := secretState{Name: s.Name, EntryGeneration: s.EntryGeneration, requestState: evaluateRequest(nil, 0, time.Time{})}
		request, err := find[v1alpha1.CloudResource](ctx, r.base, p.key.Namespace, v1alpha1.SecretSyncName(spec.ProjectID, s.Name))
		if err != nil {
			return nil, err
		}
		if request != nil && ownershipOf(request, ownerOf(v1alpha1.AnkkaProjectKind, project.ObjectMeta)) == owned {
			result.requestState = evaluateRequest(request, r.settings.AcknowledgementBound, r.now())
		}
		out = append(out, result)
	}
	return out, nil
}

func (r *serviceReconciler) applyAccount(ctx context.Context, p *reconcileState) error {
	if err := r.recordRebinding(ctx, p); err != nil {
		return err
	}
	desired := renderInput{Service: p.service}.serviceAccount(p.summary.Annotations)
	var err error
	p.account, err = apply(ctx, r.applier, p.key, desired, p.account, true)
	return err
}

// scaleDownIfPaused scales a paused service to zero. This is the only change to the Deployment that is allowed
// while the gate is closed.
func (r *serviceReconciler) scaleDownIfPaused(ctx context.Context, p *reconcileState) error {
	d := p.deployment
	if !p.service.Spec.Paused || d == nil || d.Spec.Replicas != nil && *d.Spec.Replicas == 0 {
		return nil
	}
	if err := r.deleteAutoscaler(ctx, p); err != nil {
		return err
	}
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"replicas":0}}`, d.UID))
	target := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: d.Name, Namespace: d.Namespace}}
	if err := r.Patch(ctx, target, patch, client.FieldOwner(v1alpha1.FieldManagerOperator)); err != nil {
		return fmt.Errorf("pause Deployment %s: %w", d.Name, err)
	}
	p.deployment = target
	return nil
}

// applyWorkload applies the rendered objects and deletes those that the spec no longer requires.
func (r *serviceReconciler) applyWorkload(ctx context.Context, p *reconcileState) error {
	input := renderInput{Service: p.service, Storage: p.summary.Storage, ClusterStorage: p.summary.InCluster, Secrets: p.synced}
	input.FirstBinding, input.Binding = bindings(p.deployment, p.summary.Annotations)
	if p.deployment != nil && p.deployment.Spec.Replicas != nil {
		input.CurrentReplicas = *p.deployment.Spec.Replicas
	}
	o := render(input)
	// Delete an obsolete autoscaler first, so that it cannot scale a paused service up again.
	if o.Autoscaler == nil {
		if err := r.deleteAutoscaler(ctx, p); err != nil {
			return err
		}
	}
	var err error
	if p.deployment, err = apply(ctx, r.applier, p.key, o.Deployment, p.deployment, true); err != nil {
		return err
	}
	if o.Autoscaler != nil {
		if _, err := apply(ctx, r.applier, p.key, o.Autoscaler, p.autoscaler, true); err != nil {
			return err
		}
	}
	if o.Service != nil {
		_, err = apply(ctx, r.applier, p.key, o.Service, p.kubeService, true)
		return err
	}
	if p.kubeService != nil {
		return r.deleteObject(ctx, p, "Service", p.kubeService)
	}
	return nil
}

func (r *serviceReconciler) deleteAutoscaler(ctx context.Context, p *reconcileState) error {
	if p.autoscaler == nil {
		return nil
	}
	o := p.autoscaler
	p.autoscaler = nil
	return r.deleteObject(ctx, p, "HorizontalPodAutoscaler", o)
}

// deleteObject deletes an object of the service that the spec no longer requires. One that is kept on purpose stays with
// the service, which can then use it again.
func (r *serviceReconciler) deleteObject(ctx context.Context, p *reconcileState, kind string, o client.Object) error {
	verdict := deletion.Decide(deletion.Candidate{
		Cause: deletion.Removed, Made: ownershipOf(o, p.owner) == owned, Keep: deletion.KeptBy(o.GetAnnotations()),
	})
	if uid := o.GetUID(); verdict.Action == deletion.Delete {
		if err := r.Delete(ctx, o, client.Preconditions{UID: &uid}); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	r.log.Info(verdict.Describe(kind+" "+o.GetName()), "service", p.key.String())
	return nil
}

// updateStatus patches the status if it has changed.
func (r *serviceReconciler) updateStatus(ctx context.Context, p *reconcileState) error {
	run := withCredential(r.examineInstances(ctx, p), p.summary.StorageCredential, p.inUse)
	next := serviceStatusOf(p.service, p.summary, run, r.now())
	if equality.Semantic.DeepEqual(p.service.Status, next) {
		return nil
	}
	after := p.service.DeepCopy()
	after.Status = next
	err := r.Status().Patch(ctx, after, client.MergeFromWithOptions(p.service, client.MergeFromWithOptimisticLock{}),
		client.FieldOwner(v1alpha1.FieldManagerOperator))
	if err != nil {
		return ignoreStale(err)
	}
	r.recordTransition(p.service, p.service.Status.Lifecycle, next.Lifecycle, next.Detail)
	return nil
}

// serviceStatusOf computes a service's status from its previous status, its requests and its instances.
func serviceStatusOf(s *v1alpha1.AnkkaService, f serviceSummary, run instanceState, now time.Time) v1alpha1.AnkkaServiceStatus {
	next := v1alpha1.AnkkaServiceStatus{
		Generation: s.Spec.Generation, ObservedGeneration: s.Generation,
		Lifecycle: run.Lifecycle, Detail: run.Detail, LastTransitionTime: s.Status.LastTransitionTime,
		ReadyInstances: run.Ready, DesiredInstances: run.Desired,
		Identity: f.Identity, ObjectStorage: f.ObjectStorage, StorageCredential: f.StorageCredential, SecretAccess: f.SecretAccess,
		ProjectSecrets: f.ProjectSecrets,
	}
	if next.ObjectStorage == nil && suppliesStorage(&s.Spec) && !s.Spec.ProvisionObjectStorage {
		next.ObjectStorage = &v1alpha1.ObjectStorageStatus{Phase: v1alpha1.PhaseSupplied}
	}
	switch f.Gate {
	case gateFailed:
		next.Lifecycle, next.Detail = v1alpha1.LifecycleFailed, f.Detail
	case gateWaiting:
		next.Lifecycle, next.Detail = v1alpha1.LifecycleUpdateInProgress, f.Detail
	case gateOpen:
	}
	if next.Lifecycle != s.Status.Lifecycle || next.LastTransitionTime == nil {
		t := metav1.NewTime(now.UTC().Truncate(time.Second))
		next.LastTransitionTime = &t
	}
	next.Conditions = lifecycleConditions(s.Status.Conditions, s.Generation, next.Lifecycle, next.Detail, now.UTC().Truncate(time.Second))
	return next
}
