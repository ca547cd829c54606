package operator

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
)

// applier writes objects with server-side apply. It skips the API call if neither the desired nor the live
// object has changed since the last write. Losing its cache is harmless, because applying is idempotent.
type applier struct {
	client client.Client
	mu     sync.Mutex
	// applied is keyed by the reconciled object, and then by the applied object's kind and name.
	applied map[types.NamespacedName]map[string]applyHashes
}

type applyHashes struct{ desired, live [sha256.Size]byte }

// apply applies desired and returns the resulting object, or current if no write was needed. current is the
// cached object or nil, and the caller must have checked its ownership. force takes over fields from other
// field managers.
//
// A new object is never forced, so that a concurrent creation causes a conflict. An update includes the UID, so
// that it cannot affect a replacement with the same name.
func apply[T any, P objectPointer[T]](
	ctx context.Context, a *applier, owner types.NamespacedName, desired *unstructured.Unstructured, current P, force bool,
) (P, error) {
	raw, err := json.Marshal(desired.Object)
	if err != nil {
		return nil, err
	}
	key, sum := desired.GetKind()+"/"+desired.GetName(), sha256.Sum256(raw)
	opts := []client.ApplyOption{client.FieldOwner(v1alpha1.FieldManagerOperator)}
	desired = desired.DeepCopy()
	if current == nil {
		current = new(T)
	} else {
		if a.upToDate(owner, key, applyHashes{sum, fingerprint(current)}) {
			return current, nil
		}
		desired.SetUID(current.GetUID())
		if force {
			opts = append(opts, client.ForceOwnership)
		}
	}
	if err := a.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(desired), opts...); err != nil {
		return nil, fmt.Errorf("apply %s %s: %w", desired.GetKind(), desired.GetName(), err)
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(desired.Object, current); err != nil {
		return nil, fmt.Errorf("apply %s %s: %w", desired.GetKind(), desired.GetName(), err)
	}
	_, _ = trimForCache(current) // It works in place and never fails.
	a.remember(owner, key, applyHashes{sum, fingerprint(current)})
	return current, nil
}

func (a *applier) upToDate(owner types.NamespacedName, key string, w applyHashes) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.applied[owner][key] == w
}

func (a *applier) remember(owner types.NamespacedName, key string, w applyHashes) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.applied == nil {
		a.applied = map[types.NamespacedName]map[string]applyHashes{}
	}
	if a.applied[owner] == nil {
		a.applied[owner] = map[string]applyHashes{}
	}
	a.applied[owner][key] = w
}

// forget drops the cache entries of a deleted owner.
func (a *applier) forget(owner types.NamespacedName) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.applied, owner)
}

// fingerprint hashes the parts of an object that the operator's applies can change. It excludes fields that
// other controllers update frequently.
func fingerprint(o client.Object) [sha256.Size]byte {
	annotations := maps.Clone(o.GetAnnotations())
	delete(annotations, "deployment.kubernetes.io/revision")
	fields := []any{o.GetUID(), o.GetLabels(), annotations, o.GetOwnerReferences()}
	switch o := o.(type) {
	case *appsv1.Deployment, *v1alpha1.CloudResource, *radapp.Recipe:
		fields = append(fields, o.GetGeneration())
	case *corev1.Service:
		fields = append(fields, o.Spec)
	case *autoscalingv2.HorizontalPodAutoscaler:
		fields = append(fields, o.Spec)
	case *corev1.ServiceAccount:
		fields = append(fields, o.AutomountServiceAccountToken)
	}
	raw, err := json.Marshal(fields)
	if err != nil {
		panic("service: cannot encode object as JSON: " + err.Error()) // It was decoded from JSON.
	}
	return sha256.Sum256(raw)
}

// ownership is the relationship between an existing object and the owner that needs its name.
type ownership int

const (
	owned ownership = iota
	// awaitingDeletion means that the object is being deleted or belongs to a previous owner with the same
	// name. Its garbage collection triggers a reconcile.
	awaitingDeletion
	foreign
)

func ownershipOf(o client.Object, owner ownerRef) ownership {
	c := metav1.GetControllerOf(o)
	switch {
	case c == nil || c.Kind != owner.Kind || c.Name != owner.Name || !sameGroup(c.APIVersion, owner.APIVersion):
		return foreign
	case string(c.UID) != owner.UID || o.GetDeletionTimestamp() != nil:
		return awaitingDeletion
	}
	return owned
}

func sameGroup(a, b string) bool {
	group := func(s string) string { g, _, _ := strings.Cut(s, "/"); return g }
	return group(a) == group(b)
}

// trimForCache removes the fields that the controllers do not read, to save memory.
func trimForCache(o any) (any, error) {
	switch o := o.(type) {
	case *v1alpha1.CloudResource:
		// The managedFields are retained, because they record when the spec was written.
	case *appsv1.Deployment:
		o.ManagedFields = nil
		t := corev1.PodTemplateSpec{Spec: corev1.PodSpec{ServiceAccountName: o.Spec.Template.Spec.ServiceAccountName}}
		if g, ok := o.Spec.Template.Annotations[v1alpha1.AnnotationCredentialGeneration]; ok {
			t.Annotations = map[string]string{v1alpha1.AnnotationCredentialGeneration: g}
		}
		o.Spec = appsv1.DeploymentSpec{Replicas: o.Spec.Replicas, Template: t}
		delete(o.Annotations, "kubectl.kubernetes.io/last-applied-configuration")
	case client.Object:
		o.SetManagedFields(nil)
	}
	return o, nil
}

// rejectionMessage describes why the API server rejected an object, omitting the values of invalid fields. It
// returns "" for any other error.
func rejectionMessage(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return ""
	}
	s := status.Status()
	switch {
	case apierrors.IsInvalid(err) && s.Details != nil:
		var fields []string
		for _, c := range s.Details.Causes {
			fields = append(fields, strings.TrimSpace(c.Field+" ("+string(c.Type)+")"))
		}
		return v1alpha1.Clean(fmt.Sprintf("the cluster rejected %s %s: %s", s.Details.Kind, s.Details.Name, strings.Join(fields, ", ")))
	case apierrors.IsForbidden(err) || apierrors.IsBadRequest(err):
		return v1alpha1.Clean("the cluster rejected the request: " + s.Message)
	}
	return ""
}
