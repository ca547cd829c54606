package applier

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// ProviderKubernetes is the name of the Kubernetes extension.
const ProviderKubernetes = "Kubernetes"

// TranslateID converts between the two IDs of a Kubernetes object. Deployments and stacks report the first
// form. The inventory and the graph use the second, which includes the cluster name:
//
//	/planes/Kubernetes/import.namespace/demo/type/apps%2FDeployment/properties.metadata.name/web
//	/planes/kubernetes/local/namespaces/demo/providers/apps/Deployment/web
//
// cluster is only used to build the second form. An id in neither form is an error.
func TranslateID(id, cluster string) (string, error) {
	if x, err := extensionid.Parse(id); err == nil && strings.EqualFold(x.Provider, ProviderKubernetes) &&
		x.Get(extensionid.KeyName) != "" {
		group, kind, _ := strings.Cut(x.Get(extensionid.KeyType), "/")
		if kind == "" {
			group, kind = "core", group
		}
		if strings.EqualFold(group, "core") {
			group = ""
		}
		return core.KubernetesID(cluster, x.Get(extensionid.KeyNamespace), group, kind, x.Get(extensionid.KeyName)).String(), nil
	}

	o, err := core.ParseID(id)
	if err != nil || !strings.EqualFold(o.Plane.Type, "kubernetes") || len(o.Types) != 1 || !o.IsResource() || len(o.Scopes) > 1 {
		return "", core.Errorf(core.CodeBadRequest, "%q is not the ID of a Kubernetes object", id)
	}

	x := extensionid.ID{Provider: ProviderKubernetes}
	if len(o.Scopes) == 1 {
		x.Parts = append(x.Parts, extensionid.Part{Key: extensionid.KeyNamespace, Value: o.Scopes[0].Name})
	}

	x.Parts = append(x.Parts, extensionid.Part{Key: extensionid.KeyType, Value: o.Provider + "/" + o.Types[0].Type},
		extensionid.Part{Key: extensionid.KeyName, Value: o.Types[0].Name})
	return x.String(), nil
}
