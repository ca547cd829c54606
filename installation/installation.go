// Package installation embeds the manifests that prepare a cluster for Radial:
// the CRD, admission policies, namespace, ServiceAccounts and RBAC rules. They
// contain no workloads, because developer mode runs the processes outside the
// cluster.
//
// On Kubernetes 1.36 or newer, the files can also be applied with kubectl:
//
//	kubectl apply --server-side -f installation/
package installation

import "embed"

// Files contains the manifests in its root directory, without the copy of the Namespace that only kubectl needs.
//
//go:embed [a-z]*.yaml
var Files embed.FS

// DeveloperFiles contains [Files] and the manifests that only developer mode installs.
//
//go:embed [a-z]*.yaml developer/*.yaml
var DeveloperFiles embed.FS

// WebhookFiles contains the manifests that replace holding.yaml where the API server has no MutatingAdmissionPolicy.
//
//go:embed webhook/*.yaml
var WebhookFiles embed.FS

// MemberFiles contains the manifests that the chart adds in a registered member cluster.
//
//go:embed member/*.yaml
var MemberFiles embed.FS

// GitOpsFiles contains the health checks that users add to Argo CD and Flux.
//
//go:embed gitops/*.yaml
var GitOpsFiles embed.FS

// Names used in the manifests.
const (
	// Namespace is the namespace of Radial's own objects.
	Namespace = "radial-system"
	// ControllerAccount and ServerAccount are ServiceAccounts in Namespace.
	ControllerAccount = "radial-controller"
	ServerAccount     = "radial-server"
	// EnvironmentAccountPrefix begins the names of the ServiceAccounts in Namespace that are the cloud identities of environments.
	EnvironmentAccountPrefix = "radial-env-"
	// Holding is the admission policy or webhook configuration that holds rollouts.
	Holding = "holding.radapp.io"
	// HeldRevisions is the validating admission policy that refuses the revisions of a held pod template.
	HeldRevisions = "held-revisions.radapp.io"
)
