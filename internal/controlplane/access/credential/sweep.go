package credential

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Sweep removes the grants of deleted environments, with their ServiceAccounts, until ctx is done. Such a grant allows nothing any
// more, so one that a failure leaves can wait for the next deletion or start.
func (s *Service) Sweep(ctx context.Context, feed *changefeed.Broker) {
	deletesEnvironment := func(c store.Change) bool { return c.Deleted && core.IsEnvironment(c.ID.Type()) }
	for changes, due := feed.SubscribeFromNow(), true; ; {
		if due {
			if err := s.removeVoidGrants(ctx); err != nil && ctx.Err() == nil {
				s.o.Log.Warn("cannot remove the grants of deleted environments", "error", err.Error())
			}
		}
		batch, err := changes.Next(ctx)
		if err != nil {
			return
		}
		due = batch.Reset || slices.ContainsFunc(batch.Changes, deletesEnvironment)
	}
}

func (s *Service) removeVoidGrants(ctx context.Context) error {
	grants, err := s.grants(ctx)
	if err != nil {
		return err
	}
	for _, g := range slices.Concat(slices.Collect(maps.Values(grants))...) {
		environment, _, err := s.o.Store.Get(ctx, g.Environment)
		if core.IsCode(err, core.CodeNotFound) || err == nil && accountOf(environment) != g.Account {
			err = s.removeGrant(ctx, g)
		}
		if err != nil && !core.IsCode(err, store.CodeChanged) {
			return err
		}
	}
	return nil
}
