// Package ankka embeds the manifests of an installation with services,
// projects and a cloud provider, laid out for kustomize:
//
//	crd/                        the CustomResourceDefinitions
//	base/                       operator and control plane, and their permissions
//	components/settings         copies ConfigMap ankka-platform to both
//	components/cloud-provider   a provider's namespace, permissions and settings
//	overlays/default            an installation, configured in platform-configmap.yaml
//
// The control plane's own namespace and ServiceAccounts are in package
// installation.
package ankka

import "embed"

// Files are the manifests.
//
//go:embed crd base components overlays
var Files embed.FS

// DeveloperFiles are the CRDs and the permissions without the workloads, which developer mode runs outside the cluster.
//
//go:embed crd base/namespace.yaml base/*-grant.yaml base/*-policy.yaml
//go:embed components/cloud-provider/namespace.yaml components/cloud-provider/grant.yaml components/cloud-provider/secrets-policy.yaml
var DeveloperFiles embed.FS

// These are paths in [Files], in the order in which to apply them. CRDs lists the CustomResourceDefinitions.
// The other lists contain each component's permissions and namespace.
var (
	CRDs              = []string{"crd/cloudresource.yaml", "crd/ankkaservice.yaml", "crd/ankkaproject.yaml"}
	OperatorGrant     = []string{"base/namespace.yaml", "base/operator-grant.yaml", "base/operator-policy.yaml"}
	ControlPlaneGrant = []string{"base/control-plane-grant.yaml"}
	ProviderGrant     = []string{
		"components/cloud-provider/namespace.yaml", "components/cloud-provider/grant.yaml", "components/cloud-provider/secrets-policy.yaml",
	}
)
