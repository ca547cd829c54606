package service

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

// projects answers what an AnkkaProject has in the cloud: its synced secrets,
// its backups' bucket, its database's identity and its keyring's key.
type projects struct{ *kit }

// Reconcile asks for what a project needs and says where it stands.
func (r *projects) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	p, err := find[v1alpha1.AnkkaProject](ctx, r.kit, req.Namespace, req.Name)
	if err != nil {
		return reconcile.Result{}, err
	}
	if p == nil || p.DeletionTimestamp != nil {
		r.applier.forget(projectKey(req.NamespacedName))
		return reconcile.Result{}, nil
	}
	f := foldedProject{Lifecycle: v1alpha1.LifecycleFailed}
	if p.Namespace != v1alpha1.Namespace(p.Spec.ProjectID) || p.Name != p.Spec.ProjectID {
		f.Detail = "project " + p.Spec.ProjectID + " stands in namespace " + v1alpha1.Namespace(p.Spec.ProjectID) + " under its own name"
	} else if err := v1alpha1.ValidateProject(p.Spec.ProjectID); err != nil {
		f.Detail = v1alpha1.Clean(err.Error())
	} else {
		answers, err := r.asks(ctx, req.NamespacedName, p)
		if err != nil {
			return reconcile.Result{}, err
		}
		f = foldProject(answers)
		err = r.account(ctx, req.NamespacedName, p, answers.Identity != nil, &f)
		if text := refused(err); text != "" {
			f.Lifecycle, f.Detail = v1alpha1.LifecycleFailed, text
		} else if err != nil {
			return reconcile.Result{}, err
		}
	}
	if err := r.report(ctx, p, f); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: r.after(f.Next)}, nil
}

// projectKey keeps a project's writes apart from those of a service that has
// its name.
func projectKey(k types.NamespacedName) types.NamespacedName {
	k.Name += ".project"
	return k
}

// asks writes what the project needs, in the order in which answers allow it.
func (r *projects) asks(ctx context.Context, key types.NamespacedName, p *v1alpha1.AnkkaProject) (projectAnswers, error) {
	var a projectAnswers
	s := r.settings
	if !s.HasProvider() {
		return a, nil
	}
	id, subject := p.Spec.ProjectID, v1alpha1.Subject{Project: p.Spec.ProjectID}
	q := requester{kit: r.kit, ctx: ctx, key: projectKey(key), owner: ownerOf(v1alpha1.AnkkaProjectKind, p.ObjectMeta)}
	if s.ProjectSecrets {
		for _, secret := range p.Spec.Secrets {
			v := q.ask(askSync(id, secret))
			a.Secrets = append(a.Secrets, secretAnswer{verdict: *v, Name: secret.Name, EntryGeneration: secret.EntryGeneration})
		}
	}
	backups, keyring := p.Spec.Backups && s.Backups, p.Spec.Keyring && s.Keyring
	if backups || keyring { // The identity is that of the project's database.
		a.Identity = q.ask(askIdentity(subject, v1alpha1.ServiceAccountName(subject)))
	}
	if backups {
		a.Bucket = q.ask(askBackupBucket(id, s))
		a.Credential = q.credential(subject, a.Identity, a.Bucket, p.Spec.CredentialGeneration())
	}
	if keyring {
		a.Key = q.askFor(a.Identity, func(identity string) (requestSpec, error) { return askWrappingKey(id, identity, s) })
	}
	return a, q.err
}

// account applies the ServiceAccount of the project's database, which the
// identity is for. While the identity is not answered, one that is there stays
// as it is.
func (r *projects) account(ctx context.Context, key types.NamespacedName, p *v1alpha1.AnkkaProject, asked bool, f *foldedProject) error {
	if !asked {
		return nil
	}
	subject, owner := v1alpha1.Subject{Project: p.Spec.ProjectID}, ownerOf(v1alpha1.AnkkaProjectKind, p.ObjectMeta)
	current, err := find[corev1.ServiceAccount](ctx, r.kit, key.Namespace, v1alpha1.ServiceAccountName(subject))
	if err != nil {
		return err
	}
	if current != nil {
		switch whose(current, owner) {
		case foreign:
			f.Lifecycle, f.Detail = v1alpha1.LifecycleFailed, "identity: ServiceAccount "+current.Name+" is there already and is not the project's"
			return nil
		case leaving:
			f.Lifecycle, f.Detail = v1alpha1.LifecycleUpdateInProgress, "identity: "+textLeaving
			return nil
		case ours:
		}
		if f.Annotations == nil {
			return nil
		}
	}
	set := object("v1", "ServiceAccount", key.Namespace, v1alpha1.ServiceAccountName(subject), labels(subject), owner,
		map[string]any{"automountServiceAccountToken": false})
	if len(f.Annotations) > 0 {
		set.SetAnnotations(f.Annotations)
	}
	_, err = apply(ctx, r.applier, projectKey(key), set, current, true)
	return err
}

// report writes the status where it differs.
func (r *projects) report(ctx context.Context, p *v1alpha1.AnkkaProject, f foldedProject) error {
	next := projectStatusOf(p, f, r.now())
	if equality.Semantic.DeepEqual(p.Status, next) {
		return nil
	}
	after := p.DeepCopy()
	after.Status = next
	err := r.Status().Patch(ctx, after, client.MergeFromWithOptions(p, client.MergeFromWithOptimisticLock{}),
		client.FieldOwner(v1alpha1.FieldManagerOperator))
	if err != nil {
		return overtaken(err)
	}
	r.tell(p, p.Status.Lifecycle, next.Lifecycle, next.Detail)
	return nil
}

// projectStatusOf is a project's status: pure, of what it was and of the
// answers.
func projectStatusOf(p *v1alpha1.AnkkaProject, f foldedProject, now time.Time) v1alpha1.AnkkaProjectStatus {
	now = now.UTC().Truncate(time.Second)
	next := v1alpha1.AnkkaProjectStatus{
		ObservedGeneration: p.Generation, Lifecycle: f.Lifecycle, Detail: f.Detail, LastTransitionTime: p.Status.LastTransitionTime,
		Identity: f.Identity, Secrets: f.Secrets, Backups: f.Backups, Keyring: f.Keyring,
	}
	if next.Lifecycle != p.Status.Lifecycle || next.LastTransitionTime == nil {
		t := metav1.NewTime(now)
		next.LastTransitionTime = &t
	}
	next.Conditions = conditions(p.Status.Conditions, p.Generation, next.Lifecycle, next.Detail, now)
	return next
}
