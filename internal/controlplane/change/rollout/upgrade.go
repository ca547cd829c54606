package rollout

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/recipes"
)

// An upgrade is the rollout that the server starts by itself for a registration that follows it. Unlike other rollouts, it previews each
// stage, and keeps a resource on its template if the server's would do it harm.

// retryUpgradeAfter is when the server looks again at resources that it has kept, and renews a plan that has expired.
const retryUpgradeAfter = 24 * time.Hour

// RunUpgrades starts the upgrades that are due until ctx is done. Any number of processes can call it.
func (s API) RunUpgrades(ctx context.Context) {
	u := &upgrades{API: s, started: time.Now(), previewed: map[string]time.Time{}}
	runtime := reconcile.Runtime{Feed: s.Rollouts.Feed, Log: s.Rollouts.Log, Metrics: s.Rollouts.Metrics, Now: time.Now}
	reconcile.New(runtime, reconcile.Spec[string]{
		Name: "upgrades", Warning: "cannot roll out this version's bundled recipes; retrying",
		List: u.list, KeysFor: u.keysFor, Reconcile: u.reconcile,
	}).Run(ctx)
}

// upgrades is the state of one process. Its keys are the IDs of recipe sets.
type upgrades struct {
	API
	started time.Time
	// previewed holds when the kept resources of each recipe were last previewed.
	previewed map[string]time.Time
}

func (u *upgrades) list(ctx context.Context) (keys []string, _ error) {
	recipeSets, err := u.Rollouts.recipeSets(ctx)
	for _, id := range recipeSets {
		keys = append(keys, id.String())
	}
	return keys, err
}

func (u *upgrades) keysFor(ctx context.Context, c store.Change) ([]string, error) {
	if target, decided := u.Plans.Decided(ctx, c); decided {
		c = target
	}
	if c.Deleted || !application.RegistersRecipes(c.ID.Type()) {
		return nil, nil
	}
	return []string{c.ID.String()}, nil
}

func (u *upgrades) reconcile(ctx context.Context, key string) (next time.Time, failure error) {
	ctx, secrets := redact.With(ctx)
	recipeSet, _, err := u.Rollouts.Store.Get(ctx, core.MustParseID(key))
	if core.IsCode(err, core.CodeNotFound) {
		return next, nil
	}
	if err != nil {
		return next, err
	}

	for ref, version := range u.Registrations.Following(recipeSet) {
		if version.Path == recipes.Pinned(version.Path) && len(version.Kept) == 0 {
			continue
		}
		next = time.Now().Add(retryUpgradeAfter)
		err := store.Retry(ctx, "", recipeSet.ID, func() error { return u.start(ctx, recipeSet.ID, ref, version) })
		if !core.IsCode(err, core.CodeApprovalRequired) && !core.IsCode(err, core.CodePlanRejected) {
			failure = cmp.Or(failure, err)
		}
	}
	return next, secrets.Error(failure)
}

// start starts the upgrade of a registration, if that is due.
func (u *upgrades) start(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef, version recipe.Version) error {
	last, err := u.Registrations.LoadRollout(ctx, recipeSet, ref)
	if err != nil {
		return err
	}
	if !mayUpgrade(last, recipes.Pinned(version.Path), u.started) {
		return nil
	}
	proposal, err := u.Registrations.ProposeUpgrade(ctx, recipeSet, ref)
	if err != nil {
		return err
	}
	if due, err := u.isDue(ctx, proposal, version); !due {
		return err
	}

	ctx = plan.AsServer(ctx)
	q := arm.RolloutStart{RecipeChange: proposal.Change}
	propose := func() (plan.Proposal, error) { return u.propose(nil, proposal, q), nil }
	_, err = u.underPlan(ctx, recipeSet, false, propose, func(changes *Service) (arm.Rollout, error) {
		return changes.start(ctx, recipeSet, q, core.SystemData{}, func() (registration.Proposal, error) {
			return u.Registrations.ProposeUpgrade(ctx, recipeSet, ref)
		})
	})
	return err
}

// mayUpgrade reports whether a process may start an upgrade to its template, given the last rollout of the recipe.
func mayUpgrade(last *registration.LoadedRollout, template string, processStarted time.Time) bool {
	switch {
	case requireFinished(last) != nil, last.State == arm.RolloutUndoing:
		return false
	case last.State == arm.RolloutUndone, last.State == arm.RolloutUndoFailed:
		return last.To != template // Somebody has taken this upgrade back.
	}
	// While Radial itself is being upgraded, the processes of the earlier release must not take back what those of the later one do.
	return !last.IsUpgrade || last.From != template || last.To == template || last.Started.Before(processStarted)
}

// isDue reports whether the registration lacks the server's template, or one of its kept resources can have that by now. It previews
// those at most once a day.
func (u *upgrades) isDue(ctx context.Context, proposal registration.Proposal, version recipe.Version) (bool, error) {
	if proposal.Empty || version.Path != proposal.Version {
		return !proposal.Empty, nil
	}
	key := proposal.RecipeSet.Key() + " " + recipe.RegistrationKey(proposal.Change.ResourceType, proposal.Change.Name)
	if time.Since(u.previewed[key]) < retryUpgradeAfter {
		return false, nil
	}

	users, err := u.Registrations.UsersOf(ctx, proposal.RecipeSet, proposal.Change.RecipeRef)
	if err != nil {
		return false, err
	}
	users = slices.DeleteFunc(users, func(id core.ID) bool { return version.PathOf(id) == version.Path })
	kept, err := u.Rollouts.keep(ctx, proposal, version, users)
	if err != nil {
		return false, err
	}
	if len(kept) < len(version.Kept) {
		return true, nil
	}
	u.previewed[key] = time.Now()
	return false, nil
}

// keepHarmed takes the resources that an upgrade would harm out of its current stage.
func (s *Service) keepHarmed(ctx context.Context, r *registration.LoadedRollout) error {
	proposal, err := s.Registrations.ProposalOf(r)
	if err != nil {
		return err
	}
	kept, err := s.keep(ctx, proposal, r.Version, r.Current)
	if err != nil {
		return err
	}

	if r.Kept == nil {
		r.Kept = map[string]recipe.Kept{}
	}
	maps.Copy(r.Kept, kept)
	r.Current = slices.DeleteFunc(r.Current, func(id core.ID) bool { return kept[id.Key()].Path != "" })
	r.Skipped += len(kept)
	for _, key := range slices.Sorted(maps.Keys(kept))[:min(len(kept), maxStageSize-len(r.Skips))] {
		message := "it keeps the earlier version of its recipe, because " + kept[key].Reason
		r.Skips = append(r.Skips, arm.RolloutFailure{ID: kept[key].ID.String(), Message: message})
	}
	return nil
}

// keep previews an upgrade for some resources, and returns those that must stay on their templates.
func (s *Service) keep(
	ctx context.Context, proposal registration.Proposal, version recipe.Version, resources []core.ID,
) (map[string]recipe.Kept, error) {
	kept := map[string]recipe.Kept{}
	for len(resources) > 0 {
		page, err := s.Previews.RecipeChangeOf(ctx, proposal, resources)
		if err != nil {
			return nil, err
		}

		for i, f := range page.Resources {
			id, harm := resources[i], harmOf(f)
			if harm == "" {
				continue
			}
			exists, err := s.hasCreated(ctx, id)
			if err != nil {
				return nil, err
			}
			if exists { // A resource whose creation has failed has nothing to lose, and may need the later template.
				kept[id.Key()] = recipe.Kept{ID: id, Path: version.PathOf(id), Reason: harm}
			}
		}
		resources = resources[len(page.Resources):]
	}
	return kept, nil
}

// hasCreated reports whether a run of a resource has succeeded, or has left an object.
func (s *Service) hasCreated(ctx context.Context, id core.ID) (bool, error) {
	stored, _, err := s.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	status, err := resource.ReadStatus(stored)
	if err != nil {
		return false, err
	}

	outputs, err := s.Store.Outputs(ctx, id)
	return stored.State == core.StateSucceeded || status.IsProvisioned() || len(outputs) > 0, err
}
