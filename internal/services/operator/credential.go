package operator

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/services/rotation"
)

const (
	// podRecheck is the longest wait between two lists of the pods that keep a
	// replaced credential alive. A watch would cache every pod of the cluster.
	podRecheck = 15 * time.Second
	// timestampError is how much older than a report a newer pod can appear:
	// report times are rounded up to whole seconds and creation times down.
	timestampError = 2 * time.Second
)

// credentialReconciler protects the keys of workloads that the operator does not run: backup credentials and
// those that templates request.
type credentialReconciler struct{ *base }

// handles reports whether o is an issued credential that belongs to no service.
func (r *credentialReconciler) handles(o client.Object) bool {
	c, ok := o.(*v1alpha1.CloudResource)
	owner := metav1.GetControllerOf(o)
	return ok && c.Spec.Kind == v1alpha1.KindBucketCredential && c.Spec.Provider == r.settings.Provider &&
		c.Status.CredentialGeneration > 0 && projectOf(c.Namespace) != "" &&
		(owner == nil || owner.Kind != v1alpha1.AnkkaServiceKind)
}

// Reconcile records the oldest generation that a pod may use. The annotation
// stays between rotations, because one can happen while the operator is down.
func (r *credentialReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	var result reconcile.Result
	request, err := find[v1alpha1.CloudResource](ctx, r.base, req.Namespace, req.Name)
	if request == nil || !r.handles(request) {
		return result, err
	}
	var pods corev1.PodList
	if slices.ContainsFunc(request.Status.Credentials, isRetiring) {
		if err := r.live.List(ctx, &pods, client.InNamespace(req.Namespace)); err != nil {
			return result, fmt.Errorf("list the pods that may use credential %s: %w", req.Name, err)
		}
	}
	holdsKey, err := r.secretsWithKey(ctx, request)
	if err != nil {
		return result, err
	}

	oldest, pod := oldestInPods(request, pods.Items, holdsKey)
	if pod != "" {
		r.events.Eventf(request, nil, corev1.EventTypeWarning, "CredentialInUse", "Rotate",
			"pod %s may still use credential generation %d; replace the pod so that the credential can be revoked", pod, oldest)
		result.RequeueAfter = min(podRecheck, max(r.settings.RotationGrace, time.Second))
	}
	if oldest != rotation.InUse(request) {
		if err := r.setAnnotation(ctx, request, rotation.AnnotationInUse, strconv.FormatInt(oldest, 10)); err != nil {
			return reconcile.Result{}, client.IgnoreNotFound(err)
		}
	}
	return result, nil
}

// secretsWithKey returns a test for the names of the Secrets that may hold a request's key. The controller copies the key of a Recipe
// into its spec.secretName, and into the Secrets of connected Jobs, whose pods do not say what they are connected to.
func (r *credentialReconciler) secretsWithKey(ctx context.Context, request *v1alpha1.CloudResource) (func(string) bool, error) {
	secret, owner := request.Spec.Parameters[v1alpha1.ParamSecretName], metav1.GetControllerOf(request)
	if owner == nil || !v1alpha1.IsRecipeStorageSecret(secret) {
		return func(name string) bool { return name == secret }, nil
	}

	var recipe radapp.Recipe
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: request.Namespace, Name: owner.Name}, &recipe); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read the Recipe of credential %s: %w", request.Name, err)
	}
	return func(name string) bool {
		return name == secret || name == recipe.Spec.SecretName || strings.HasSuffix(name, connection.JobSecretSuffix)
	}, nil
}

// isRetiring reports whether e is a retiring credential of a known generation.
func isRetiring(e v1alpha1.CredentialEntry) bool {
	return e.State == v1alpha1.CredentialRetiring && e.Generation > 0
}

// oldestInPods returns the oldest replaced generation that a pod may use, and
// the pod's name. Without such a pod the generation is above all replaced ones.
func oldestInPods(request *v1alpha1.CloudResource, pods []corev1.Pod, holdsKey func(secret string) bool) (oldest int64, pod string) {
	next := request.Status.CredentialGeneration
	for _, e := range request.Status.Credentials {
		if !isRetiring(e) {
			continue
		}
		next = max(next, e.Generation+1)
		for i := range pods {
			if p := &pods[i]; (pod == "" || e.Generation < oldest) && predates(p, e) && readsSecret(&p.Spec, holdsKey) {
				oldest, pod = e.Generation, p.Name
			}
		}
	}
	if pod == "" {
		return next, ""
	}
	return oldest, pod
}

// predates reports whether p is unfinished and was created before e was replaced.
// Where the timestamps are too close to tell, the pod's annotation decides.
func predates(p *corev1.Pod, e v1alpha1.CredentialEntry) bool {
	if p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed {
		return false
	}
	age := e.Since.Sub(p.CreationTimestamp.Time)
	declared, _ := strconv.ParseInt(p.Annotations[v1alpha1.AnnotationCredentialGeneration], 10, 64)
	return age > timestampError || age >= 0 && declared <= e.Generation
}

// readsSecret reports whether a pod takes variables or files from a matching Secret.
func readsSecret(spec *corev1.PodSpec, matches func(name string) bool) bool {
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, e := range c.Env {
			if from := e.ValueFrom; from != nil && from.SecretKeyRef != nil && matches(from.SecretKeyRef.Name) {
				return true
			}
		}
		for _, e := range c.EnvFrom {
			if e.SecretRef != nil && matches(e.SecretRef.Name) {
				return true
			}
		}
	}
	projects := func(s corev1.VolumeProjection) bool { return s.Secret != nil && matches(s.Secret.Name) }
	return slices.ContainsFunc(spec.Volumes, func(v corev1.Volume) bool {
		return (v.Secret != nil && matches(v.Secret.SecretName)) ||
			(v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, projects))
	})
}
