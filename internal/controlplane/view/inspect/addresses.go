package inspect

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Addresses says where the addresses of an adopted workload, or of those in an application, lead. An external host is a part of the
// workload's settings, so only those see it who may read the workload's YAML.
func (s *Service) Addresses(ctx context.Context, id core.ID) (arm.AddressList, error) {
	stored, _, err := s.Store.Get(ctx, id)
	if err != nil {
		return arm.AddressList{}, err
	}

	return s.Topology.Addresses(ctx, store.Node{ID: stored.ID.String(), State: stored.State}, s.inspector(ctx))
}

// inspector checks the right of a request's caller to read the YAML of a workload.
func (s *Service) inspector(ctx context.Context) topology.Inspector {
	return func(b topology.OwnedObject) (bool, error) {
		cluster, err := s.Connect(ctx, b.Object.Plane.Name)
		if err != nil {
			return false, err
		}

		err = cluster.CheckRead(ctx, s.guardFor(ctx, b), b.Kind, b.Namespace, b.Object.Name())
		if core.IsCode(err, core.CodeForbidden) {
			return false, nil
		}
		return err == nil, err
	}
}
