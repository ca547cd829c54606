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

// SystemID returns PostgreSQL's system identifier, which a recovered or undeleted cluster keeps. It is empty until a server reports it.
func (c Cluster) SystemID() string { return c.text("status", "systemID") }

func (c Cluster) list(field string) []any {
	value, _, _ := unstructured.NestedFieldNoCopy(c, "spec", field)
	items, _ := value.([]any)
	return items
}
