package main

import (
	"log/slog"

	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/kubernetes/membership"
)

// connect returns the client of the server. With --join-secret, it authenticates as a registered cluster.
func (c config) connect(mgr manager.Manager, log *slog.Logger) (*client.Client, error) {
	o := client.Options{UserAgent: "radial-controller/" + core.Version, Transport: contexts.FileTransport(c.serverCA, c.serverToken)}
	if c.joinSecret == "" {
		return client.New(c.server, o), nil
	}
	member, err := c.memberOptions(mgr, log)
	if err != nil {
		return nil, err
	}
	connection := membership.NewConnection(member)
	o.Transport = connection
	return client.New(c.server, o), mgr.Add(connection)
}

func (c config) memberOptions(mgr manager.Manager, log *slog.Logger) (membership.Options, error) {
	clients, err := kubernetes.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	return membership.Options{
		Kube: clients, Namespace: c.namespace, Cluster: c.cluster, Server: c.server, JoinSecret: c.joinSecret, CAFile: c.serverCA, Log: log,
	}, err
}
