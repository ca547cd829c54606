package pairing

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/runtime/task"
)

// RunLate runs controllers that can be set up only after their manager has started, until ctx is done or one of them fails.
//
// They use the manager's caches and clients, but are not added to it, because a manager can deadlock if it gets a
// controller while it stops.
func RunLate(ctx context.Context, mgr manager.Manager, setup func(manager.Manager) error) error {
	late := &collector{Manager: mgr}
	err := setup(late)
	if err == nil {
		err = late.run(ctx)
	}

	if ctx.Err() != nil {
		return nil
	}
	return err
}

// collector is a manager that keeps the runnables that are added to it.
type collector struct {
	manager.Manager
	runnables []manager.Runnable
}

func (c *collector) Add(r manager.Runnable) error {
	c.runnables = append(c.runnables, r)
	return nil
}

func (c *collector) run(ctx context.Context) error {
	group, ctx := task.WithLimit(ctx, len(c.runnables))
	for _, r := range c.runnables {
		group.Go(func() error { return r.Start(ctx) })
	}
	return group.Wait()
}
