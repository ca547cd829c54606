package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
)

// errKindGone means that the cluster no longer serves a kind that discovery listed.
var errKindGone = errors.New("its kind is no longer served")

// applyError explains why the cluster refused an apply.
func (t *Target) applyError(ctx context.Context, err error, verb string, a objectHandle) error {
	if own, ok := err.(*core.Error); ok { // It is no answer of the cluster.
		return own
	}
	if errors.Is(err, errStale) {
		return core.Errorf(core.CodeConflict, "cannot %s %s in cluster %q: %w: try again", verb, a.description, t.c.name, err)
	}
	if isNotFound(err) && missingNamespace(err) == "" && strings.Contains(a.gvk.Group, ".") {
		return core.Errorf(core.CodeNotFound, "cannot %s %s in cluster %q: %w: install its definition", verb, a.description,
			t.c.name, errKindGone)
	}
	apiErr := t.c.apiError(ctx, err, verb, a.description)
	if a.gvk.GroupKind().String() != "Service" || !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), "already allocated") {
		return apiErr
	}
	holder := t.allocationHolder(ctx, a)
	if holder == "" {
		return apiErr
	}
	return core.Errorf(core.CodeOf(apiErr), "%w. It is held by %s, which %s manages too, and old objects are deleted only after "+
		"new ones are created: choose another value, or first apply the template with neither Service", apiErr, holder, a.owner.Name())
}

// allocationHolder describes another Service of the same owner that holds a requested port or address, or
// returns "". It never reveals the Services of other owners.
func (t *Target) allocationHolder(ctx context.Context, a objectHandle) string {
	if a.owner.IsZero() {
		return ""
	}
	wanted := allocations(a.object)
	services := t.c.dynamic.Resource(a.gvk.GroupVersion().WithResource(a.kind.resource))
	for _, namespace := range []string{a.object.GetNamespace(), metav1.NamespaceAll} {
		list, err := services.Namespace(namespace).List(ctx, metav1.ListOptions{LabelSelector: OwnerKey + "=" + ownerHash(a.owner)})
		if err != nil {
			return "" // Fall back to the cluster's message.
		}
		for _, other := range list.Items {
			what := describe(a.gvk, other.GetNamespace(), other.GetName())
			if what != a.description && slices.ContainsFunc(allocations(&other), func(v string) bool { return slices.Contains(wanted, v) }) {
				return what
			}
		}
	}
	return ""
}

// allocations lists the node ports and cluster addresses of a Service.
func allocations(service *unstructured.Unstructured) []string {
	spec, _ := service.Object["spec"].(map[string]any)
	values := []any{spec["clusterIP"], spec["healthCheckNodePort"]}
	for _, port := range objectsAt(spec, "ports") {
		values = append(values, port["nodePort"])
	}
	list, _, _ := unstructured.NestedStringSlice(spec, "clusterIPs")
	for _, v := range values {
		if v != nil {
			list = append(list, fmt.Sprint(v))
		}
	}
	return list
}
