package operator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/rotation"
)

// Some clouds bind a pod to its identity when it starts, so instances must be
// replaced when the ServiceAccount's annotations change. The Deployment records
// a digest of the first binding, and the pod template carries the current digest
// only if it differs. Recording the first binding therefore restarts nothing.
const (
	// annotationFirstBinding holds a digest of the first binding to a cloud identity.
	//
	//radial:annotation on Deployments with a cloud identity; by the operator
	annotationFirstBinding = v1alpha1.Group + "/first-identity-binding"
	// annotationBinding holds a digest of the current binding if that differs from the first, so that a new binding
	// replaces the instances.
	//
	//radial:annotation on pod templates with a cloud identity; by the operator
	annotationBinding = v1alpha1.Group + "/identity-binding"
)

// bindings returns the values of annotationFirstBinding and annotationBinding for the provider's annotations.
// An empty value is not rendered, and d may be nil.
func bindings(d *appsv1.Deployment, annotations map[string]string) (first, changed string) {
	if d != nil {
		first = d.Annotations[annotationFirstBinding]
	}
	if first == "" && len(annotations) == 0 {
		return "", ""
	}
	var text []byte
	for _, k := range slices.Sorted(maps.Keys(annotations)) {
		text = fmt.Appendf(text, "%q=%q,", k, annotations[k])
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(text))[:16]
	if first == "" || first == digest {
		return digest, ""
	}
	return first, digest
}

// recordRebinding marks a Deployment without a recorded binding whose
// ServiceAccount is about to get a new one, so that its instances are replaced.
func (r *serviceReconciler) recordRebinding(ctx context.Context, p *reconcileState) error {
	if p.deployment == nil || p.account == nil || p.deployment.Annotations[annotationFirstBinding] != "" {
		return nil
	}
	for k, v := range p.summary.Annotations {
		if p.account.Annotations[k] != v {
			return r.setAnnotation(ctx, p.deployment, annotationFirstBinding, "unknown")
		}
	}
	return nil
}

// protectCredential reports to the provider which credential generation the instances still use. It runs before
// the request's generation is raised. It also runs if the service has failed or no longer requests storage, so
// that old keys are still revoked.
func (r *serviceReconciler) protectCredential(ctx context.Context, p *reconcileState) error {
	if !r.settings.HasProvider() {
		return nil
	}
	request, err := find[v1alpha1.CloudResource](ctx, r.base, p.key.Namespace,
		v1alpha1.ServiceRequestName(p.key.Name, v1alpha1.SuffixStorageCredential))
	if request == nil || ownershipOf(request, p.owner) != owned {
		return err
	}
	recorded := rotation.InUse(request)
	var value any
	oldest := oldestGeneration(p.deployment, cmp.Or(recorded, request.Spec.CredentialGeneration))
	if oldest > 0 && oldest < p.service.Spec.CredentialGeneration() {
		p.inUse, value = oldest, strconv.FormatInt(oldest, 10)
	}
	if p.inUse == recorded {
		return nil
	}
	return client.IgnoreNotFound(r.setAnnotation(ctx, request, rotation.AnnotationInUse, value))
}

// oldestGeneration returns the oldest credential generation that a pod of d may
// use, or 0 for none. The generation known before counts until a rollout ends.
func oldestGeneration(d *appsv1.Deployment, before int64) int64 {
	if d == nil {
		return 0
	}
	template, _ := strconv.ParseInt(d.Spec.Template.Annotations[v1alpha1.AnnotationCredentialGeneration], 10, 64)
	s := d.Status
	terminating := s.TerminatingReplicas != nil && *s.TerminatingReplicas > 0
	switch {
	case s.ObservedGeneration < d.Generation || s.UpdatedReplicas < s.Replicas || terminating:
		return min(before, cmp.Or(template, before))
	case s.Replicas == 0 && d.Spec.Replicas != nil && *d.Spec.Replicas == 0:
		return 0
	}
	return template
}

// setAnnotation patches one annotation of o; a nil value removes it.
func (k *base) setAnnotation(ctx context.Context, o client.Object, name string, value any) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": o.GetUID(), "annotations": map[string]any{name: value}}})
	if err == nil {
		err = k.Patch(ctx, o, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(v1alpha1.FieldManagerOperator))
	}
	if err != nil {
		return fmt.Errorf("annotate %s: %w", o.GetName(), err)
	}
	return nil
}

// withCredential adds notes about the storage credential to the detail of run. inUse is the oldest generation
// that the instances use, or 0 outside a rotation.
func withCredential(run instanceState, c *v1alpha1.StorageCredentialStatus, inUse int64) instanceState {
	if c == nil || !c.Phase.Done() {
		return run
	}
	var notes []string
	if run.Detail != "" {
		notes = append(notes, run.Detail)
	}
	switch {
	case c.Detail != "":
		notes = append(notes, "object storage: "+c.Detail)
	case run.Detail == "" && (run.Lifecycle == v1alpha1.LifecycleUnavailable || run.Lifecycle == v1alpha1.LifecyclePartiallyReady):
		// The provider notices a deleted Secret only at its next periodic check.
		notes = append(notes,
			"instances are not ready: see the events of their pods; if Secret "+c.SecretName+" was deleted, raise storageCredentialGeneration")
	}
	if inUse > 0 && inUse < c.Generation && run.Lifecycle != v1alpha1.LifecycleReady {
		notes = append(notes, fmt.Sprintf("instances may still use storage credential generation %d instead of %d; "+
			"the provider is asked not to revoke it until they are replaced or the service is paused", inUse, c.Generation))
	}
	run.Detail = v1alpha1.Clean(strings.Join(notes, "; "))
	return run
}
