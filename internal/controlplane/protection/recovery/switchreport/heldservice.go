package switchreport

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/store"
)

// OpenServices opens the held Service of each resource whose hold has ended, until ctx is done. It needs no run of the recipe, which might
// fail or wait for an approval.
func (s *Service) OpenServices(ctx context.Context) {
	reconcile.NewSingle(s.Loops, reconcile.SingleSpec{
		Name: "held_services", Warning: "cannot open the Services of restored databases; will retry",
		Concerns: func(c store.Change) bool {
			return c.Kind == store.ChangeState && c.State.Terminal() && c.ID.IsResource() && s.Provider.Types.Provisioned(c.ID.Type())
		},
		Reconcile: func(ctx context.Context) (time.Time, error) {
			all, failure := s.Statuses.Get(ctx)
			for _, r := range all {
				if r.opensService {
					failure = cmp.Or(failure, record.IgnoreRace(s.openService(ctx, r.ID)))
				}
			}
			return time.Time{}, failure
		},
	}).Run(ctx)
}

// openService leaves a resource with a running operation, which may begin another hold, and whose end causes the next pass.
func (s *Service) openService(ctx context.Context, id core.ID) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout)
	defer cancel()
	stored, live, err := s.Store.Get(ctx, id)
	if err != nil {
		return record.IgnoreNotFound(err)
	}
	data, err := abandonment.Of(stored)
	if err != nil {
		return err
	}
	if live != nil || !data.OpensService() {
		return nil
	}

	outputs, err := s.Store.Outputs(ctx, id)
	if err != nil {
		return err
	}
	for _, o := range outputs {
		isHeld := strings.EqualFold(o.ID.Type(), "core/Service") && o.ID.Name() == data.HeldService()
		if !isHeld || !o.Managed || !cluster.IsReachable(o) {
			continue
		}
		c, err := cluster.NewConnections(s.Resolver).Get(ctx, record.RefOf(o.ID).Cluster)
		if err != nil {
			return err
		}
		handle, _ := applier.ReadHandle(o) // IsReachable has read it.
		handle.Ref.Owner = id
		if err := c.Target.OpenService(ctx, handle.Ref); err != nil {
			return err
		}
	}

	return s.Provider.SaveData(ctx, stored, abandonment.Next(data, abandonment.ServiceOpened{}))
}
