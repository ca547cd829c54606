// Package installation holds the manifests of the Google Cloud provider: its Deployment and the Workload
// Identity annotation of its ServiceAccount.
package installation

import "embed"

// Files are the manifests, a component for kustomize.
//
//go:embed *.yaml
var Files embed.FS
