// Package owner lists the Kubernetes kinds whose objects can own a resource.
package owner

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// APIVersion returns the API version of a kind, or "" if its objects cannot own a resource.
func APIVersion(kind string) string {
	switch kind {
	case "Recipe":
		return "radapp.io/v1alpha3"
	case "Deployment", "StatefulSet", "DaemonSet":
		return "apps/v1"
	case "Job", "CronJob":
		return "batch/v1"
	}
	return ""
}

// ID returns the id of an owner's Kubernetes object. An unknown kind is in the core group.
func ID(o core.Owner) core.ID {
	group, _, _ := strings.Cut(APIVersion(o.Kind), "/")
	return core.KubernetesID(o.Cluster, o.Namespace, group, o.Kind, o.Name)
}
