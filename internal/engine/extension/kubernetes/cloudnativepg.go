package kubernetes

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
	"github.com/radial-project/radial/internal/core/readiness"
)

// beside returns the client for a resource of the core group in the namespace of an object.
func (t *Target) beside(a objectHandle, resource string) dynamic.ResourceInterface {
	return t.c.dynamic.Resource(claimKind.GroupVersion().WithResource(resource)).Namespace(a.object.GetNamespace())
}

// partsOf lists the pods or the claims of a Cluster. Without the right to do so, it finds none.
func (t *Target) partsOf(ctx context.Context, a objectHandle, resource string) ([]unstructured.Unstructured, error) {
	list, err := t.beside(a, resource).List(ctx, metav1.ListOptions{LabelSelector: cloudnativepg.Of(a.object).Selector()})
	switch {
	case apierrors.IsForbidden(err):
		return nil, nil
	case err != nil:
		return nil, t.c.apiError(ctx, err, "list the "+resource+" of", a.description)
	}
	return list.Items, nil
}

// unapplied says what CloudNativePG has yet to do for a Cluster that it reports as ready, and returns the Cluster's present state,
// or nil if it is gone. For other kinds it sends no request.
func (t *Target) unapplied(
	ctx context.Context, a objectHandle, ready *unstructured.Unstructured,
) (what string, now *unstructured.Unstructured, err error) {
	cluster := cloudnativepg.Of(ready)
	if cluster == nil || !readiness.AwaitsOperator(ready) {
		return "", ready, nil
	}

	var parts cloudnativepg.Parts
	if parts.Pods, err = t.partsOf(ctx, a, "pods"); err != nil {
		return "", nil, err
	}
	if parts.Claims, err = t.partsOf(ctx, a, "persistentvolumeclaims"); err != nil {
		return "", nil, err
	}
	parts.Secret, err = t.beside(a, "secrets").Get(ctx, cluster.ApplicationSecret(), metav1.GetOptions{})
	if err != nil && !isNotFound(err) && !apierrors.IsForbidden(err) {
		return "", nil, t.c.apiError(ctx, err, "read the Secret of", a.description)
	}

	// The operator changes the status before it deletes a pod, so the Cluster is read last.
	if now, err = t.getLive(ctx, a); err != nil {
		return "", nil, err
	}
	what, err = cluster.Unapplied(parts)
	if what == "" && (now == nil || now.GetResourceVersion() != ready.GetResourceVersion()) {
		what = "its operator is still at work"
	}
	return what, now, err
}

// checkOperatorCanGrow refuses a size for a Cluster that its claims cannot get. The operator would accept it, stop at the first claim,
// and refuse the earlier size. For other kinds it sends no request.
func (t *Target) checkOperatorCanGrow(ctx context.Context, a objectHandle) error {
	cluster := cloudnativepg.Of(a.object)
	if cluster == nil {
		return nil
	}

	claims, err := t.partsOf(ctx, a, "persistentvolumeclaims")
	for _, claim := range claims {
		if !cluster.MustGrow(claim) {
			continue
		}
		patch := fmt.Appendf(nil, `{"spec":{"resources":{"requests":{"storage":%q}}}}`, cluster.SizeOf(claim))
		_, refusal := t.beside(a, "persistentvolumeclaims").
			Patch(ctx, claim.GetName(), types.MergePatchType, patch, metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		if apierrors.IsForbidden(refusal) && !lacksPermission().MatchString(refusal.Error()) {
			return core.Errorf(core.CodeInvalidTemplate, "%s in cluster %q cannot grow to %s: %w: keep its size, or let the claim grow",
				a.description, t.c.name, cluster.SizeOf(claim), refusal)
		}
	}
	return err
}
