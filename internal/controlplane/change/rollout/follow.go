package rollout

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// recheckBackoff paces the checks of what the change feed does not announce, such as that an operation has begun to wait for readiness.
var recheckBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: time.Second}

// rollouts tracks the environments and recipe packs that may have a rollout in progress.
type rollouts struct {
	*Service
	// active holds their IDs by key.
	active map[string]core.ID
	known  *knownProgress
	// rechecks counts the passes in a row that have asked for another.
	rechecks int
}

// Run advances the rollouts of recipes until ctx is done. Any number of processes can call it.
func (s *Service) Run(ctx context.Context) {
	r := &rollouts{Service: s, active: map[string]core.ID{}, known: newKnownProgress()}
	reconcile.NewSingle(reconcile.Runtime{Feed: s.Feed, Log: s.Log, Metrics: s.Metrics, Now: time.Now}, reconcile.SingleSpec{
		Name: "rollouts", Warning: "cannot advance the rollouts of recipes; retrying",
		Reset: r.reset, Concerns: r.observe, Reconcile: r.advanceAll,
		Backoff: core.Backoff{Initial: time.Second, Max: time.Second},
	}).Run(ctx)
}

// reset takes every recipe set for active.
func (r *rollouts) reset(ctx context.Context) error {
	r.known.forgetAll()
	all, err := r.recipeSets(ctx)
	for _, id := range all {
		r.active[id.Key()] = id
	}
	return err
}

// recipeSets returns all environments and recipe packs.
func (s *Service) recipeSets(ctx context.Context) (ids []core.ID, _ error) {
	for _, name := range s.Types.Types() {
		if !application.RegistersRecipes(name) {
			continue
		}
		all, err := s.Store.Dependents(ctx, store.DependentsQuery{Type: name})
		if err != nil {
			return nil, err
		}
		ids = append(ids, all.IDs...)
	}
	return ids, nil
}

// observe reports whether a change may let a rollout advance.
func (r *rollouts) observe(c store.Change) bool {
	if c.Kind != store.ChangeState { // A line in the log of an operation changes no progress.
		return false
	}
	ended := c.State.Terminal() || c.Deleted
	if ended || application.RegistersRecipes(c.ID.Type()) {
		r.known.forget(c.ID)
	}
	if !ended {
		return false
	}
	if application.RegistersRecipes(c.ID.Type()) {
		r.active[c.ID.Key()] = c.ID
	}
	return len(r.active) > 0
}

// advanceAll takes the next step of each rollout, and returns when to check what the feed does not announce.
func (r *rollouts) advanceAll(ctx context.Context) (next time.Time, failure error) {
	r.known.recheck = false
	for key, id := range r.active {
		if active, err := r.advanceRecipeSet(ctx, id, r.known); err != nil {
			failure = err
		} else if !active {
			delete(r.active, key)
		}
	}

	if !r.known.recheck {
		r.rechecks = 0
		return next, failure
	}
	r.rechecks++
	return time.Now().Add(recheckBackoff.Delay(r.rechecks - 1)), failure
}
