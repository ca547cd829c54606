package server

import (
	"context"
	"errors"

	"github.com/radial-project/radial/internal/controlplane/access/membership"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
)

// observer returns the resolver for diagnoses and the topology, which authorize each object that they show. It is nil without clusters.
func (s *Server) observer() extension.Resolver {
	if s.o.Deployments.Resolver == nil {
		return nil
	}
	connected := membership.ConnectedOnly{Resolver: s.o.Deployments.Resolver, Store: s.o.Store, Now: s.o.Now}
	return extension.WithGuard(connected, extension.Unrestricted)
}

func (s *Server) inspectCluster(ctx context.Context, name string) (diagnose.Cluster, error) {
	return s.observeCluster(ctx, name)
}

func (s *Server) observeCluster(ctx context.Context, name string) (*kubernetes.Target, error) {
	return connectThrough(ctx, s.observer(), name)
}

func (s *Server) connectCluster(ctx context.Context, name string) (*kubernetes.Target, error) {
	return connectThrough(ctx, s.o.Deployments.Resolver, name)
}

func connectThrough(ctx context.Context, r extension.Resolver, name string) (*kubernetes.Target, error) {
	if r == nil {
		return nil, core.Errorf(core.CodeTarget, "%w %q: the server has no access to clusters", extension.ErrUnknownCluster, name)
	}
	return kubernetes.Resolve(ctx, extension.WithGuard(r, extension.Unrestricted), extension.Scope{Extension: scope.Kubernetes, Cluster: name})
}

func (s *Server) isClusterUnknown(ctx context.Context, name string) bool {
	_, err := s.connectCluster(ctx, name)
	return errors.Is(err, extension.ErrUnknownCluster)
}

func (s *Server) isClusterRemoved(ctx context.Context, name string) bool {
	_, err := s.connectCluster(ctx, name)
	return errors.Is(err, extension.ErrClusterRemoved)
}
