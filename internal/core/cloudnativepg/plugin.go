package cloudnativepg

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
)

// BarmanPlugin is the name of the plugin that keeps base backups and the write-ahead log in a bucket.
const BarmanPlugin = "barman-cloud.cloudnative-pg.io"

// These are the resources that describe such a bucket, and one base backup.
var (
	ObjectStores = schema.GroupVersionResource{Group: "barmancloud.cnpg.io", Version: "v1", Resource: "objectstores"}
	Backups      = Resource.GroupVersion().WithResource("backups")
)

// ArchiveFolder returns the folder to which the cluster writes, or "" if it names none.
func (c Cluster) ArchiveFolder() string {
	for _, plugin := range c.list("plugins") {
		if core.StringAt(plugin, "name") == BarmanPlugin {
			return core.StringAt(plugin, "parameters", "serverName")
		}
	}
	return ""
}

// RecoveryFolder returns the folder from which the cluster is recovered, or "" if it names none.
func (c Cluster) RecoveryFolder() string {
	source := c.text("spec", "bootstrap", "recovery", "source")
	for _, external := range c.list("externalClusters") {
		if core.StringAt(external, "name") == source && core.StringAt(external, "plugin", "name") == BarmanPlugin {
			return core.StringAt(external, "plugin", "parameters", "serverName")
		}
	}
	return ""
}

// MissingPlugin names a plugin that the cluster needs, and that has no Service beside the operator's. It returns "" if the operator's
// own Service is not among them, because nothing is known then.
func (c Cluster) MissingPlugin(services func(namespace, fieldSelector string) []unstructured.Unstructured) (name string) {
	if c.ArchiveFolder() == "" && c.RecoveryFolder() == "" {
		return ""
	}

	for _, operator := range services("", "metadata.name=cnpg-webhook-service") {
		for _, service := range services(operator.GetNamespace(), "") {
			if service.GetLabels()["cnpg.io/pluginName"] == BarmanPlugin {
				return ""
			}
			name = BarmanPlugin
		}
	}
	return name
}

func (c Cluster) list(field string) []any {
	value, _, _ := unstructured.NestedFieldNoCopy(c, "spec", field)
	items, _ := value.([]any)
	return items
}
