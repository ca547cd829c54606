package show

import (
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// identityFields returns the labels and the values that say what the subject is. A workload or a Recipe is its Kubernetes object.
func (s summary) identityFields() []string {
	o := s.object
	if core.IsApplication(s.Type) || core.IsEnvironment(s.Type) {
		return []string{"Name", s.Name, "Kind", ui.KindOf(s.Type, "")}
	}
	if o.Kind == "" {
		return []string{"Name", s.Name, "Type", s.Type, "Owner", s.Owner}
	}

	fields := []string{"Name", o.Name, "Kind", o.Kind}
	if o.Kind == "Recipe" {
		fields = append(fields, "Type", s.Type)
	}
	fields = append(fields, "Namespace", o.Namespace)
	if !core.SameCluster(o.Cluster, core.LocalCluster) {
		fields = append(fields, "Cluster", o.Cluster)
	}
	return fields
}
