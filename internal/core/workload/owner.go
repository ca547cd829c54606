package workload

import (
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// OwnerAPIVersion returns the API version of a kind whose objects can own a resource: a Recipe or a workload. It
// returns "" for any other kind.
func OwnerAPIVersion(kind string) string {
	if k := KindNamed(kind); k != nil {
		return k.GroupVersionKind().GroupVersion().String()
	}
	if kind == "Recipe" {
		return radapp.GroupVersion.String()
	}
	return ""
}

// OwnerID returns the id of an owner's Kubernetes object. An unknown kind is in the core group.
func OwnerID(o core.Owner) core.ID {
	group, _, _ := strings.Cut(OwnerAPIVersion(o.Kind), "/")
	return core.KubernetesID(o.Cluster, o.Namespace, group, o.Kind, o.Name)
}
