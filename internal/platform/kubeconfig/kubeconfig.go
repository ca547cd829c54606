// Package kubeconfig finds the cluster of a program that runs in a pod or with a kubeconfig file of its own.
package kubeconfig

import (
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Load reads a kubeconfig file. The path "" means the pod's ServiceAccount, for which clientcmd would log a misleading
// warning.
func Load(path string) (*rest.Config, error) {
	if path == "" {
		return rest.InClusterConfig()
	}
	return clientcmd.BuildConfigFromFlags("", path)
}
