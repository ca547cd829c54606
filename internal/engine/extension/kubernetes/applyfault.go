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

// errKindGone says that the cluster does not serve a kind that discovery listed.
var errKindGone = errors.New("its kind is no longer served")

// applyFault explains why the cluster refused an apply.
func (t *Target) applyFault(ctx context.Context, err error, verb string, a addressed) error {
	if isNotFound(err) && missingNamespace(err) == "" && strings.Contains(a.gvk.Group, ".") {
		return core.Errorf(core.CodeNotFound, "cannot %s %s in cluster %q: %w: install its definition", verb, a.what, t.c.name, errKindGone)
	}
	fault := t.c.fault(ctx, err, verb, a.what)
	if a.gvk.GroupKind().String() != "Service" || !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), "already allocated") {
		return fault
	}
	holder := t.allocationHolder(ctx, a)
	if holder == "" {
		return fault
	}
	return core.Errorf(core.CodeOf(fault), "%w. It is held by %s, which %s manages too, and old objects are deleted only after "+
		"new ones are created: choose another value, or first apply the template with neither Service", fault, holder, a.owner.Name())
}

// allocationHolder names another Service of the same owner that holds a port or an
// address that a Service asks for, or returns "". Services of others are never named.
func (t *Target) allocationHolder(ctx context.Context, a addressed) string {
	if a.owner.IsZero() {
		return ""
	}
	wanted := allocations(a.object)
	services := t.c.dynamic.Resource(a.gvk.GroupVersion().WithResource(a.kind.resource))
	for _, namespace := range []string{a.object.GetNamespace(), metav1.NamespaceAll} {
		list, err := services.Namespace(namespace).List(ctx, metav1.ListOptions{LabelSelector: OwnerKey + "=" + OwnerHash(a.owner)})
		if err != nil {
			return "" // The cluster's own message has to do.
		}
		for _, other := range list.Items {
			what := describe(a.gvk, other.GetNamespace(), other.GetName())
			if what != a.what && slices.ContainsFunc(allocations(&other), func(v string) bool { return slices.Contains(wanted, v) }) {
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
