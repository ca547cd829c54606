package rollout

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// outageDelay is the pause after rollouts could not be advanced.
const outageDelay = time.Second

// recheckBackoff paces the checks of what the change feed does not announce, such as that an operation has begun to wait for readiness.
var recheckBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: time.Second}

// rollouts tracks the environments and recipe packs that may have a rollout in progress.
type rollouts struct {
	*Service
	// active holds their IDs by key. It is incomplete while stale is set.
	active map[string]core.ID
	stale  bool
	known  *knownProgress
	// advanced is when the rollouts were last advanced.
	advanced time.Time
}

// Run advances the rollouts of recipes until ctx is done. Any number of processes can call it.
func (s *Service) Run(ctx context.Context) {
	r := &rollouts{Service: s, active: map[string]core.ID{}, known: newKnownProgress()}
	changes := s.Feed.Subscribe(0) // The first batch is a reset.
	rechecks := 0
	for failed := false; ctx.Err() == nil; {
		wait, cancel := ctx, func() {}
		if failed {
			wait, cancel = context.WithTimeout(ctx, outageDelay)
		} else if rechecks > 0 {
			wait, cancel = context.WithDeadline(ctx, r.advanced.Add(recheckBackoff.Delay(rechecks-1)))
		}
		batch, _ := changes.Next(wait)
		due := wait.Err() != nil
		cancel()
		if !r.observe(batch) && !failed && !due {
			continue
		}

		err := r.advanceAll(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			s.Log.Warn("cannot advance the rollouts of recipes; retrying", "error", err.Error())
		}
		failed = err != nil

		rechecks++
		if !r.known.recheck {
			rechecks = 0
		}
	}
}

// observe reports whether a batch of changes may let a rollout advance.
func (r *rollouts) observe(batch changefeed.Batch) (relevant bool) {
	r.known.forget(batch)
	r.stale = r.stale || batch.Reset
	for _, c := range batch.Changes {
		if c.Kind != store.ChangeState || !c.State.Terminal() && !c.Deleted {
			continue
		}
		if relevant = true; application.RegistersRecipes(c.ID.Type()) {
			r.active[c.ID.Key()] = c.ID
		}
	}
	return relevant || r.stale
}

func (r *rollouts) advanceAll(ctx context.Context) (failure error) {
	defer func() { r.advanced = time.Now() }()
	r.known.recheck = false
	if r.stale {
		for _, name := range r.Types.Types() {
			if !application.RegistersRecipes(name) {
				continue
			}
			all, err := r.Store.Dependents(ctx, store.DependentsQuery{Type: name})
			if err != nil {
				return err
			}
			for _, id := range all.IDs {
				r.active[id.Key()] = id
			}
		}
		r.stale = false
	}
	for key, id := range r.active {
		if active, err := r.advanceRecipeSet(ctx, id, r.known); err != nil {
			failure = err
		} else if !active {
			delete(r.active, key)
		}
	}
	return failure
}
