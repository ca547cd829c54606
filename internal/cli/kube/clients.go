// Package kube builds the Kubernetes clients of the command line.
package kube

import (
	"sync"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
)

// Clients are the clients of one cluster. Each is built on its first use, so that a command pays only for those that it
// needs. Building one sends no request. Clients is safe for concurrent use.
type Clients struct {
	// Config must not be changed.
	Config    *rest.Config
	Typed     func() (*kubernetes.Clientset, error)
	Dynamic   func() (*dynamic.DynamicClient, error)
	Metadata  func() (metadata.Interface, error)
	Discovery func() (*discovery.DiscoveryClient, error)
}

// NewClients returns the clients of a cluster.
func NewClients(config *rest.Config) *Clients {
	return &Clients{
		Config:    config,
		Typed:     lazily(config, kubernetes.NewForConfig),
		Dynamic:   lazily(config, dynamic.NewForConfig),
		Metadata:  lazily(config, metadata.NewForConfig),
		Discovery: lazily(config, discovery.NewDiscoveryClientForConfig),
	}
}

func lazily[T any](config *rest.Config, build func(*rest.Config) (T, error)) func() (T, error) {
	return sync.OnceValues(func() (T, error) { return build(config) })
}

// WithoutWarnings returns clients of the same cluster that do not print the API server's warnings.
func (c *Clients) WithoutWarnings() *Clients {
	config := rest.CopyConfig(c.Config)
	config.WarningHandlerWithContext = rest.NoWarnings{}
	return NewClients(config)
}
