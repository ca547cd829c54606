package operator

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/identity"
)

// workloadReconciler binds adopted Deployments to cloud identities. It writes the cloud request, the
// ServiceAccount's annotations and a status annotation on the Deployment. It never holds a rollout or
// overwrites a binding that another field manager has set.
type workloadReconciler struct{ *base }

// Reconcile requests a Deployment's identity and binds its ServiceAccount.
func (r *workloadReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	d, err := find[appsv1.Deployment](ctx, r.base, req.Namespace, req.Name)
	if err != nil {
		return reconcile.Result{}, err
	}
	key := workloadKey(req.NamespacedName)
	if d == nil || d.DeletionTimestamp != nil {
		r.applier.forget(key)
		return reconcile.Result{}, nil
	}
	requested, problem := identity.Requested(d.Annotations)
	if !requested && problem == "" {
		if d.Annotations[identity.AnnotationStatus] == "" {
			return reconcile.Result{}, nil
		}
		if err := r.unbind(ctx, key, d, ""); err != nil {
			return reconcile.Result{}, err
		}
		return reconcile.Result{}, r.writeReport(ctx, key, d, "")
	}
	var next time.Time
	s := identityResult{reason: reasonBadValue, message: problem}
	if requested {
		if s, next, err = r.sync(ctx, key, d); err != nil {
			return reconcile.Result{}, err
		}
	}
	if err := r.writeReport(ctx, key, d, s.report(identity.ParseReport(d.Annotations), r.now())); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: r.requeueDelay(next)}, nil
}

// workloadKey returns an applier key that differs from that of a service with the same name.
func workloadKey(k types.NamespacedName) types.NamespacedName {
	k.Name += ".workload"
	return k
}

// inspect reads the objects that decide whether a Deployment can have an identity. account is nil if there is none.
func (r *workloadReconciler) inspect(
	ctx context.Context, d *appsv1.Deployment,
) (w workloadState, account *corev1.ServiceAccount, err error) {
	w = workloadState{Deployment: d, HasProvider: r.settings.HasProvider()}
	if !w.HasProvider || projectOf(d.Namespace) == "" {
		return w, nil, nil
	}
	service, serviceErr := find[v1alpha1.AnkkaService](ctx, r.base, d.Namespace, d.Name)
	account, accountErr := find[corev1.ServiceAccount](ctx, r.base, d.Namespace, serviceAccountOf(d))
	w.ServiceExists, w.AccountExists = service != nil, account != nil
	w.AccountManaged = w.AccountExists && account.Labels[v1alpha1.LabelManagedBy] == v1alpha1.ManagedBy
	w.FirstRequester, err = r.firstRequester(ctx, d)
	return w, account, errors.Join(serviceErr, accountErr, err)
}

func (r *workloadReconciler) sync(ctx context.Context, key types.NamespacedName, d *appsv1.Deployment) (identityResult, time.Time, error) {
	w, account, err := r.inspect(ctx, d)
	if err != nil {
		return identityResult{}, time.Time{}, err
	}
	if h := w.checkEligibility(); h != nil {
		return *h, time.Time{}, nil
	}
	subject := v1alpha1.Subject{Project: projectOf(d.Namespace), Service: d.Name}
	if w.FirstRequester != "" {
		// A ServiceAccount has only one identity, because two bindings would overwrite each other.
		request, err := find[v1alpha1.CloudResource](ctx, r.base, d.Namespace,
			v1alpha1.ServiceRequestName(w.FirstRequester, v1alpha1.SuffixIdentity))
		if err != nil {
			return identityResult{}, time.Time{}, err
		}
		v := evaluateRequest(request, r.settings.AcknowledgementBound, r.now())
		s, _ := identityResultOf(v, account.Name)
		s.message += "; Deployment " + w.FirstRequester + ", which uses the same ServiceAccount, requested the identity"
		if s.ok {
			s.reason = reasonShared
		}
		return s, v.Next, nil
	}
	if err := r.unbind(ctx, key, d, account.Name); err != nil {
		return identityResult{}, time.Time{}, err
	}
	owner := ownerRef{APIVersion: appsv1.SchemeGroupVersion.String(), Kind: "Deployment", Name: d.Name, UID: string(d.UID)}
	q := requester{base: r.base, ctx: ctx, key: key, owner: owner}
	v := q.ensure(identityRequest(subject, account.Name))
	if q.err != nil {
		return identityResult{}, time.Time{}, q.err
	}
	s, annotations := identityResultOf(*v, account.Name)
	if s.ok {
		switch err := r.annotate(ctx, key, account, annotations); {
		case apierrors.IsConflict(err) && ctx.Err() == nil:
			s = identityResult{reason: reasonAccountConflict, identity: s.identity,
				message: "ServiceAccount " + account.Name + " has a conflicting annotation from another field manager; remove it: " +
					describeConflict(err)}
		case err != nil:
			return identityResult{}, time.Time{}, err
		}
	}
	return s, v.Next, nil
}

// firstRequester returns the oldest Deployment with a usable name that requests an identity for the
// ServiceAccount of d. It returns "" if that is d itself.
func (r *workloadReconciler) firstRequester(ctx context.Context, d *appsv1.Deployment) (string, error) {
	requesters, err := r.listRequesters(ctx, d.Namespace)
	if err != nil {
		return "", err
	}
	var services v1alpha1.AnkkaServiceList
	if err := r.List(ctx, &services, client.InNamespace(d.Namespace)); err != nil {
		return "", err
	}
	requesters = slices.DeleteFunc(requesters, func(o appsv1.Deployment) bool {
		return serviceAccountOf(&o) != serviceAccountOf(d) || o.DeletionTimestamp != nil || v1alpha1.ValidateName("workload", o.Name) != nil ||
			slices.ContainsFunc(services.Items, func(s v1alpha1.AnkkaService) bool { return s.Name == o.Name })
	})
	slices.SortFunc(requesters, func(a, b appsv1.Deployment) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
	})
	if len(requesters) == 0 || requesters[0].Name == d.Name {
		return "", nil
	}
	return requesters[0].Name, nil
}

// listRequesters returns the Deployments in a namespace that request an identity.
func (r *workloadReconciler) listRequesters(ctx context.Context, namespace string) ([]appsv1.Deployment, error) {
	var list appsv1.DeploymentList
	if err := r.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(o appsv1.Deployment) bool {
		requested, _ := identity.Requested(o.Annotations)
		return !requested
	}), nil
}

// annotate applies annotations to a user's ServiceAccount. It never forces ownership or creates the object.
func (r *workloadReconciler) annotate(
	ctx context.Context, key types.NamespacedName, account *corev1.ServiceAccount, annotations map[string]string,
) error {
	desired := annotationsObject("v1", "ServiceAccount", account.Namespace, account.Name, annotations)
	_, err := apply(ctx, r.applier, key, desired, account.DeepCopy(), false)
	return err
}

func annotationsObject(apiVersion, kind, namespace, name string, annotations map[string]string) *unstructured.Unstructured {
	metadata := map[string]any{"name": name, "namespace": namespace}
	if len(annotations) > 0 {
		metadata["annotations"] = toAnyMap(annotations)
	}
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind, "metadata": metadata}}
}

// unbind removes the operator's annotations from the previously requested ServiceAccount, unless its name is
// current. Like every request, the identity request remains until its owner is deleted.
func (r *workloadReconciler) unbind(ctx context.Context, key types.NamespacedName, d *appsv1.Deployment, current string) error {
	if !r.settings.HasProvider() || projectOf(d.Namespace) == "" {
		return nil
	}
	request, err := find[v1alpha1.CloudResource](ctx, r.base, d.Namespace, v1alpha1.ServiceRequestName(d.Name, v1alpha1.SuffixIdentity))
	if request == nil {
		return err
	}
	before := request.Spec.Parameters[v1alpha1.ParamServiceAccount]
	if before == "" || before == current || !metav1.IsControlledBy(request, d) {
		return nil
	}
	requesters, err := r.listRequesters(ctx, d.Namespace)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(requesters, func(o appsv1.Deployment) bool { return o.Name != d.Name && serviceAccountOf(&o) == before }) {
		return nil // Another Deployment still needs the binding.
	}
	account, err := find[corev1.ServiceAccount](ctx, r.base, d.Namespace, before)
	if account == nil || account.Labels[v1alpha1.LabelManagedBy] == v1alpha1.ManagedBy {
		return err
	}
	return r.annotate(ctx, key, account, nil)
}

// writeReport sets the status annotation, or removes it if report is empty.
func (r *workloadReconciler) writeReport(ctx context.Context, key types.NamespacedName, d *appsv1.Deployment, report string) error {
	if d.Annotations[identity.AnnotationStatus] == report {
		return nil
	}
	annotations := map[string]string{}
	if report != "" {
		annotations[identity.AnnotationStatus] = report
	}
	desired := annotationsObject(appsv1.SchemeGroupVersion.String(), "Deployment", d.Namespace, d.Name, annotations)
	_, err := apply(ctx, r.applier, key, desired, d.DeepCopy(), true)
	return client.IgnoreNotFound(err)
}

// describeConflict lists the conflicting fields of an apply error and their managers.
func describeConflict(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return err.Error()
	}
	var out []string
	if details := status.Status().Details; details != nil {
		for _, c := range details.Causes {
			out = append(out, c.Field+" ("+c.Message+")")
		}
	}
	return strings.Join(out, ", ")
}
