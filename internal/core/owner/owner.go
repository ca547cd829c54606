// Package owner lists the Kubernetes kinds whose objects can own a resource.
package owner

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
