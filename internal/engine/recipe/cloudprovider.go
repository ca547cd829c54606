package recipe

import (
	"cmp"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ContextCloudProvider has what a recipe needs to request a bucket from the installation's cloud provider.
type ContextCloudProvider struct {
	Name       string           `json:"name"`
	Location   string           `json:"location"`
	KMSKey     string           `json:"kmsKey"`
	NamePrefix string           `json:"namePrefix"`
	Subject    v1alpha1.Subject `json:"subject"`
}

// cloudProviderContext returns nil unless the resource is the object storage of a Recipe that the provider can serve.
func (e *Engine) cloudProviderContext(r core.Resource, scope extension.Scope) *ContextCloudProvider {
	settings, owner := e.o.Installation, r.Owner
	if !settings.ObjectStorage || owner.Kind != "Recipe" || !strings.EqualFold(r.ID.Type(), "Radius.Storage/objectStorage") {
		return nil
	}

	cluster := cmp.Or(e.o.Cluster, core.LocalCluster)
	if !strings.EqualFold(owner.Cluster, cluster) || !strings.EqualFold(scope.Cluster, cluster) || scope.Namespace != owner.Namespace {
		return nil
	}

	project, ok := strings.CutPrefix(owner.Namespace, v1alpha1.NamespacePrefix)
	if !ok || v1alpha1.ValidateProject(project) != nil {
		return nil
	}
	return &ContextCloudProvider{
		Name: settings.Provider, Location: settings.Location, KMSKey: settings.KMSKey, NamePrefix: settings.NamePrefix,
		Subject: v1alpha1.Subject{Project: project, Service: v1alpha1.RecipeSubjectName(r.ID.Name())},
	}
}
