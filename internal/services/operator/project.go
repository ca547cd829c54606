package operator

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// projectReconciler manages the cloud resources of an AnkkaProject: its synced secrets, backup bucket, database
// identity and wrapping key.
type projectReconciler struct{ *base }

// Reconcile applies a project's cloud requests and updates its status.
func (r *projectReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	p, err := find[v1alpha1.AnkkaProject](ctx, r.base, req.Namespace, req.Name)
	if err != nil {
		return reconcile.Result{}, err
	}
	if p == nil || p.DeletionTimestamp != nil {
		r.applier.forget(projectKey(req.NamespacedName))
		return reconcile.Result{}, nil
	}
	f := projectSummary{Lifecycle: v1alpha1.LifecycleFailed}
	if p.Namespace != v1alpha1.Namespace(p.Spec.ProjectID) || p.Name != p.Spec.ProjectID {
		f.Detail = "project " + p.Spec.ProjectID + " must be in namespace " + v1alpha1.Namespace(p.Spec.ProjectID) +
			", and its name must match its id"
	} else if err := v1alpha1.ValidateProject(p.Spec.ProjectID); err != nil {
		f.Detail = v1alpha1.Clean(err.Error())
	} else {
		states, err := r.ensureRequests(ctx, req.NamespacedName, p)
		if err != nil {
			return reconcile.Result{}, err
		}
		f = summarizeProject(states)
		err = r.applyAccount(ctx, req.NamespacedName, p, states.Identity != nil, &f)
		if text := rejectionMessage(err); text != "" {
			f.Lifecycle, f.Detail = v1alpha1.LifecycleFailed, text
		} else if err != nil {
			return reconcile.Result{}, err
		}
	}
	if err := r.updateStatus(ctx, p, f); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: r.requeueDelay(f.Next)}, nil
}

// projectKey returns an applier key that differs from that of a service with the same name.
func projectKey(k types.NamespacedName) types.NamespacedName {
	k.Name += ".project"
	return k
}

// ensureRequests applies the project's cloud requests whose dependencies are ready.
func (r *projectReconciler) ensureRequests(
	ctx context.Context, key types.NamespacedName, p *v1alpha1.AnkkaProject,
) (projectRequests, error) {
	var a projectRequests
	s := r.settings
	if !s.HasProvider() {
		return a, nil
	}
	id, subject := p.Spec.ProjectID, v1alpha1.Subject{Project: p.Spec.ProjectID}
	q := requester{base: r.base, ctx: ctx, key: projectKey(key), owner: ownerOf(v1alpha1.AnkkaProjectKind, p.ObjectMeta)}
	if s.ProjectSecrets {
		for _, secret := range p.Spec.Secrets {
			v := q.ensure(secretSyncRequest(id, secret))
			a.Secrets = append(a.Secrets, secretState{requestState: *v, Name: secret.Name, EntryGeneration: secret.EntryGeneration})
		}
	}
	backups, keyring := p.Spec.Backups && s.Backups, p.Spec.Keyring && s.Keyring
	if backups || keyring { // The identity is that of the project's database.
		a.Identity = q.ensure(identityRequest(subject, v1alpha1.ServiceAccountName(subject)))
	}
	if backups {
		a.Bucket = q.ensure(backupBucketRequest(id, s))
		a.Credential = q.ensureCredential(subject, a.Identity, a.Bucket, p.Spec.CredentialGeneration())
	}
	if keyring {
		a.Key = q.ensureWithIdentity(a.Identity, func(identity string) (requestSpec, error) { return wrappingKeyRequest(id, identity, s) })
	}
	return a, q.err
}

// applyAccount applies the ServiceAccount of the project's database, to which the identity is bound. An
// existing ServiceAccount is left unchanged until the identity is ready.
func (r *projectReconciler) applyAccount(
	ctx context.Context, key types.NamespacedName, p *v1alpha1.AnkkaProject, requested bool, f *projectSummary,
) error {
	if !requested {
		return nil
	}
	subject, owner := v1alpha1.Subject{Project: p.Spec.ProjectID}, ownerOf(v1alpha1.AnkkaProjectKind, p.ObjectMeta)
	current, err := findBeforeCreate[corev1.ServiceAccount](ctx, r.base, key.Namespace, v1alpha1.ServiceAccountName(subject))
	if err != nil {
		return err
	}
	if current != nil {
		switch ownershipOf(current, owner) {
		case foreign:
			f.Lifecycle, f.Detail = v1alpha1.LifecycleFailed, "identity: ServiceAccount "+current.Name+
				" already exists and does not belong to the project"
			return nil
		case awaitingDeletion:
			f.Lifecycle, f.Detail = v1alpha1.LifecycleUpdateInProgress, "identity: "+detailAwaitingDeletion
			return nil
		case owned:
		}
		if f.Annotations == nil {
			return nil
		}
	}
	desired := newObject("v1", "ServiceAccount", key.Namespace, v1alpha1.ServiceAccountName(subject), subjectLabels(subject), owner,
		map[string]any{"automountServiceAccountToken": false})
	if len(f.Annotations) > 0 {
		desired.SetAnnotations(f.Annotations)
	}
	_, err = apply(ctx, r.applier, projectKey(key), desired, current, true)
	return err
}

// updateStatus patches the status if it has changed.
func (r *projectReconciler) updateStatus(ctx context.Context, p *v1alpha1.AnkkaProject, f projectSummary) error {
	next := projectStatusOf(p, f, r.now())
	if equality.Semantic.DeepEqual(p.Status, next) {
		return nil
	}
	after := p.DeepCopy()
	after.Status = next
	err := r.Status().Patch(ctx, after, client.MergeFromWithOptions(p, client.MergeFromWithOptimisticLock{}),
		client.FieldOwner(v1alpha1.FieldManagerOperator))
	if err != nil {
		return ignoreStale(err)
	}
	r.recordTransition(p, p.Status.Lifecycle, next.Lifecycle, next.Detail)
	return nil
}

// projectStatusOf computes a project's status from its previous status and the summary of its requests.
func projectStatusOf(p *v1alpha1.AnkkaProject, f projectSummary, now time.Time) v1alpha1.AnkkaProjectStatus {
	now = now.UTC().Truncate(time.Second)
	next := v1alpha1.AnkkaProjectStatus{
		ObservedGeneration: p.Generation, Lifecycle: f.Lifecycle, Detail: f.Detail, LastTransitionTime: p.Status.LastTransitionTime,
		Identity: f.Identity, Secrets: f.Secrets, Backups: f.Backups, Keyring: f.Keyring,
	}
	if next.Lifecycle != p.Status.Lifecycle || next.LastTransitionTime == nil {
		t := metav1.NewTime(now)
		next.LastTransitionTime = &t
	}
	next.Conditions = lifecycleConditions(p.Status.Conditions, p.Generation, next.Lifecycle, next.Detail, now)
	return next
}
