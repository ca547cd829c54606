package recipe

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/workload"
)

// OwnerManager returns a function that names the field manager which last changed an owner. It reads the owner, because the cache
// has no managedFields, and returns "" if that fails.
func OwnerManager(live kube.Reader) func(context.Context, arm.Owner) string {
	return func(ctx context.Context, o arm.Owner) string {
		m := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: workload.OwnerAPIVersion(o.Kind), Kind: o.Kind}}
		if live.Get(ctx, types.NamespacedName{Namespace: o.Namespace, Name: o.Name}, m) != nil {
			return ""
		}
		return lastManager(m.ManagedFields)
	}
}

// lastManager names the manager of the newest change, apart from Radial's own and those of a status or a scale. Kubernetes records
// whole seconds, so it names all managers of the same second.
func lastManager(entries []metav1.ManagedFieldsEntry) string {
	var newest time.Time
	var names []string
	for _, e := range entries {
		if e.Time == nil || e.Subresource != "" || e.Manager == fieldManager || e.Time.Time.Before(newest) {
			continue
		}
		if e.Time.After(newest) {
			newest, names = e.Time.Time, nil
		}
		names = append(names, e.Manager)
	}
	slices.Sort(names)
	return v1alpha1.Clean(strings.Join(slices.Compact(names), " or "))
}
