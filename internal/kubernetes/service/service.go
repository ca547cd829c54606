package service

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
)

// services answers what runs for an AnkkaService.
type services struct{ *kit }

// pass is one look at a service: what was found, and what came of it.
type pass struct {
	service *v1alpha1.AnkkaService
	key     types.NamespacedName
	owner   ownerRef

	deployment *appsv1.Deployment // nil for none
	account    *corev1.ServiceAccount
	front      *corev1.Service
	scaler     *autoscalingv2.HorizontalPodAutoscaler

	folded foldedService
	// project secrets that are synced.
	synced []string
	// inUse is the oldest credential generation in use during a rotation, else 0.
	inUse int64
}

// Reconcile makes a service run as it is described, as far as the cloud has
// answered, and says where it stands.
func (r *services) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	s, err := find[v1alpha1.AnkkaService](ctx, r.kit, req.Namespace, req.Name)
	if err != nil {
		return reconcile.Result{}, err
	}
	if s == nil || s.DeletionTimestamp != nil {
		// What runs, and what was asked, goes with its owner.
		r.applier.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	p := &pass{service: s, key: req.NamespacedName, owner: ownerOf(v1alpha1.AnkkaServiceKind, s.ObjectMeta)}
	err = r.serve(ctx, p)
	if text := refused(err); text != "" {
		// It mends itself when whoever refuses changes their mind: said, and
		// tried again with back-off.
		p.folded.Gate, p.folded.Detail = gateFailed, text
	} else if err != nil {
		return reconcile.Result{}, err
	}
	if werr := r.report(ctx, p); werr != nil {
		return reconcile.Result{}, errors.Join(err, werr)
	}
	return reconcile.Result{RequeueAfter: r.after(p.folded.Next)}, err
}

// serve asks, folds, and applies what may run.
func (r *services) serve(ctx context.Context, p *pass) error {
	if err := refusal(p.service, r.settings); err != nil {
		// What is there is only looked at, for the numbers of instances.
		p.folded.Gate, p.folded.Detail = gateFailed, v1alpha1.Clean(err.Error())
	}
	if err := r.look(ctx, p); err != nil {
		return err
	}
	if err := r.protectCredential(ctx, p); err != nil || p.folded.Gate == gateWaiting || p.folded.Gate == gateFailed {
		return err
	}
	answers, err := r.asks(ctx, p)
	if err != nil {
		return err
	}
	p.folded = foldService(answers)
	if p.account == nil || p.folded.Annotations != nil || answers.Identity == nil {
		// An account that is there keeps what binds it while an identity is
		// being answered anew: what runs goes on as whom it runs.
		if err := r.applyAccount(ctx, p); err != nil {
			return err
		}
	}
	if p.folded.Gate != gateOpen {
		return r.pause(ctx, p)
	}
	return r.run(ctx, p)
}

// look finds what has the service's name already, and judges whose it is. What
// is not the service's is left alone, and nothing is made beside it: not even
// asked for, since a request serves whoever has its name.
func (r *services) look(ctx context.Context, p *pass) error {
	var errs [4]error
	p.deployment, errs[0] = findOwned[appsv1.Deployment](ctx, r.kit, p, "Deployment", p.key.Name)
	p.account, errs[1] = findOwned[corev1.ServiceAccount](ctx, r.kit, p, "ServiceAccount", p.key.Name)
	p.front, errs[2] = findOwned[corev1.Service](ctx, r.kit, p, "Service", p.key.Name)
	p.scaler, errs[3] = findOwned[autoscalingv2.HorizontalPodAutoscaler](ctx, r.kit, p, "HorizontalPodAutoscaler", p.key.Name)
	err := errors.Join(errs[:]...)
	for _, suffix := range v1alpha1.ServiceSuffixes() {
		if err == nil && r.settings.HasProvider() {
			_, err = findOwned[v1alpha1.CloudResource](ctx, r.kit, p, "workload", v1alpha1.ServiceRequestName(p.key.Name, suffix))
		}
	}
	return err
}

// findOwned returns the service's object of a name, or nil. If another owner has the name, it closes the gate.
func findOwned[T any, P objectPointer[T]](ctx context.Context, k *kit, p *pass, kind, name string) (P, error) {
	o, err := find[T, P](ctx, k, p.key.Namespace, name)
	switch {
	case o == nil || whose(o, p.owner) == ours:
		return o, err
	case p.folded.Gate == gateFailed: // Only the first failure is reported.
	case whose(o, p.owner) == leaving:
		p.folded.Gate, p.folded.Detail = gateWaiting, textLeaving
	default:
		p.folded.Gate = gateFailed
		p.folded.Detail = fmt.Sprintf("a %s of that name is there already and is not the service's; give one of them another name", kind)
	}
	return nil, nil
}

// asks writes what the service needs of the cloud, in the order in which
// answers allow it.
func (r *services) asks(ctx context.Context, p *pass) (a serviceAnswers, err error) {
	spec := &p.service.Spec
	subject, w := subjectOf(spec), wants(spec, r.settings)
	q := requester{kit: r.kit, ctx: ctx, key: p.key, owner: p.owner}
	if w.Identity {
		a.Identity = q.ask(askIdentity(subject, v1alpha1.ServiceAccountName(subject)))
	}
	if w.Storage {
		a.Bucket = q.ask(askBucket(spec, r.settings))
		a.Credential = q.credential(subject, a.Identity, a.Bucket, spec.CredentialGeneration())
	}
	if w.Access {
		a.Access = q.askFor(a.Identity, func(id string) (requestSpec, error) { return askAccess(subject, id) })
		a.Secrets, err = r.secrets(ctx, p)
	}
	return a, cmp.Or(q.err, err)
}

// secrets judges the synced project secrets that the descriptor takes entries
// of. The project asks for them; the service waits.
func (r *services) secrets(ctx context.Context, p *pass) ([]secretAnswer, error) {
	spec := &p.service.Spec
	project, err := find[v1alpha1.AnkkaProject](ctx, r.kit, p.key.Namespace, spec.ProjectID)
	if project == nil {
		return nil, err
	}
	var out []secretAnswer
	for _, s := range project.Spec.Secrets {
		if !slices.ContainsFunc(spec.Env, func(e v1alpha1.EnvVar) bool { return e.SecretName == s.Name }) {
			continue
		}
		p.synced = append(p.synced, s.Name)
		answer := secretAnswer{Name: s.Name, EntryGeneration: s.EntryGeneration, verdict: decide(nil, 0, time.Time{})}
		request, err := find[v1alpha1.CloudResource](ctx, r.kit, p.key.Namespace, v1alpha1.SecretSyncName(spec.ProjectID, s.Name))
		if err != nil {
			return nil, err
		}
		if request != nil && whose(request, ownerOf(v1alpha1.AnkkaProjectKind, project.ObjectMeta)) == ours {
			answer.verdict = decide(request, r.settings.AcknowledgementBound, r.now())
		}
		out = append(out, answer)
	}
	return out, nil
}

func (r *services) applyAccount(ctx context.Context, p *pass) error {
	if err := r.recordRebinding(ctx, p); err != nil {
		return err
	}
	set := renderInput{Service: p.service}.Account(p.folded.Annotations)
	var err error
	p.account, err = apply(ctx, r.applier, p.key, set, p.account, true)
	return err
}

// pause carries out the one wish that needs no answer: that nothing runs.
// Everything else about what runs stays as it stands.
func (r *services) pause(ctx context.Context, p *pass) error {
	d := p.deployment
	if !p.service.Spec.Paused || d == nil || d.Spec.Replicas != nil && *d.Spec.Replicas == 0 {
		return nil
	}
	if err := r.dropScaler(ctx, p); err != nil {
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

// run applies what runs, and takes away what the descriptor no longer asks for.
func (r *services) run(ctx context.Context, p *pass) error {
	rendering := renderInput{Service: p.service, Storage: p.folded.Storage, Secrets: p.synced}
	rendering.FirstBinding, rendering.Binding = bindings(p.deployment, p.folded.Annotations)
	if p.deployment != nil && p.deployment.Spec.Replicas != nil {
		rendering.Live = *p.deployment.Spec.Replicas
	}
	o := render(rendering)
	// An autoscaler that is to go must not scale up again what is paused.
	if o.Autoscaler == nil {
		if err := r.dropScaler(ctx, p); err != nil {
			return err
		}
	}
	var err error
	if p.deployment, err = apply(ctx, r.applier, p.key, o.Deployment, p.deployment, true); err != nil {
		return err
	}
	if o.Autoscaler != nil {
		if _, err := apply(ctx, r.applier, p.key, o.Autoscaler, p.scaler, true); err != nil {
			return err
		}
	}
	if o.Service != nil {
		_, err = apply(ctx, r.applier, p.key, o.Service, p.front, true)
		return err
	}
	if p.front != nil {
		return r.drop(ctx, p.front)
	}
	return nil
}

func (r *services) dropScaler(ctx context.Context, p *pass) error {
	if p.scaler == nil {
		return nil
	}
	o := p.scaler
	p.scaler = nil
	return r.drop(ctx, o)
}

func (r *services) drop(ctx context.Context, o client.Object) error {
	uid := o.GetUID()
	err := r.Delete(ctx, o, client.Preconditions{UID: &uid})
	return client.IgnoreNotFound(err)
}

// report writes the status where it differs.
func (r *services) report(ctx context.Context, p *pass) error {
	run := withCredential(observeInstances(p.deployment, p.service.Spec.Paused), p.folded.StorageCredential, p.inUse)
	next := serviceStatusOf(p.service, p.folded, run, r.now())
	if equality.Semantic.DeepEqual(p.service.Status, next) {
		return nil
	}
	after := p.service.DeepCopy()
	after.Status = next
	err := r.Status().Patch(ctx, after, client.MergeFromWithOptions(p.service, client.MergeFromWithOptimisticLock{}),
		client.FieldOwner(v1alpha1.FieldManagerOperator))
	if err != nil {
		return overtaken(err)
	}
	r.tell(p.service, p.service.Status.Lifecycle, next.Lifecycle, next.Detail)
	return nil
}

// serviceStatusOf is a service's status: pure, of what it was, of the answers and of
// what runs.
func serviceStatusOf(s *v1alpha1.AnkkaService, f foldedService, run instanceState, now time.Time) v1alpha1.AnkkaServiceStatus {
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
	next.Conditions = conditions(s.Status.Conditions, s.Generation, next.Lifecycle, next.Detail, now.UTC().Truncate(time.Second))
	return next
}
