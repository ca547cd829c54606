package plan

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// The change of a shared recipe pack never waits. Before it is written, each environment that demands approval gets a copy of the version
// that it uses, and goes on with that. The release of the copy is a change of that environment, with a plan of its own. Without a copy,
// the refresh of each resource still waits for its approval.

// promptRelease limits how long the write of a pack spends on releasing it for the environments that need no approval of the change.
const promptRelease = 5 * time.Second

// packChange is the clearance for the write of a recipe pack that exists.
type packChange struct {
	s *Service
	Admission
	pending admission.Pending
}

// Commit implements [admission.Clearance].
func (c packChange) Commit(ctx context.Context, op *core.Operation, accept func() error) error {
	policies, err := c.s.Policies(ctx)
	if err != nil {
		return err
	}
	holders := policies.sharing(c.pending.Stored.ID)
	if len(holders) == 0 || c.s.sameRecipes(ctx, c.pending.Stored, c.pending.Resource()) {
		return c.Admission.Commit(ctx, op, accept)
	}
	if c.binds != "" && c.binds != noPlan && c.plan == nil { // The plan of a template has already judged the environments that it is for.
		r, err := c.s.applied(ctx, c.binds)
		if err != nil {
			return err
		}
		holders = slices.DeleteFunc(holders, func(p policy) bool { return r.content.reads(p.environment) })
	}
	if err := c.s.hold(ctx, c.pending.Stored, holders); err != nil {
		return err
	}
	if err = c.Admission.Commit(ctx, op, accept); err == nil {
		c.s.releaseHarmless(holders)
	}
	return err
}

// reads reports whether a plan writes an environment, or has it among the inputs of its preview.
func (c *content) reads(environment core.ID) bool {
	_, written := c.Rows[environment.Key()]
	return written || c.Inputs[environment.String()] != nil
}

// sameRecipes reports whether two versions of a pack have the same recipes.
func (s *Service) sameRecipes(ctx context.Context, a, b core.Resource) bool {
	return reflect.DeepEqual(s.recipesOf(ctx, a), s.recipesOf(ctx, b))
}

func (s *Service) recipesOf(ctx context.Context, pack core.Resource) any {
	return s.o.Provider.Fields(ctx, pack)["properties.recipes"]
}

// HoldForRollout holds a pack for the environments that approve every change, before its rollout starts. The other environments take part
// in the rollout, as far as its refreshes need no approval.
func (s *Service) HoldForRollout(ctx context.Context, recipeSet core.ID) error {
	policies, err := s.Policies(ctx)
	if err != nil || !recipe.IsPack(recipeSet.Type()) {
		return err
	}
	pack, _, err := s.o.Store.Get(ctx, recipeSet)
	if err != nil {
		return err
	}
	return s.hold(ctx, pack, slices.DeleteFunc(policies.sharing(recipeSet), func(p policy) bool { return p.level != all }))
}

// hold gives environments a copy of a pack, unless they have one. Only an outage is an error, so that no environment can stop the change.
func (s *Service) hold(ctx context.Context, pack core.Resource, holders []policy) error {
	ctx, secrets := redact.With(ctx)
	for _, p := range holders {
		err := store.Retry(ctx, "environment", p.environment, func() error {
			environment, _, err := s.o.Store.Get(ctx, p.environment)
			if err != nil || recipe.HoldsPack(environment, pack.ID) {
				return err
			}
			w, err := s.o.Provider.HoldPack(ctx, environment, pack)
			if err != nil {
				return err
			}
			return s.writeEnvironment(ctx, admission.Pending{Stored: environment, Write: &w}, Admission{})
		})
		if core.IsCode(err, core.CodeUnavailable) {
			return secrets.Error(err)
		} else if err != nil {
			s.o.Log.Warn("cannot hold a recipe pack; each refresh waits for approval instead", "environment", p.environment.String(),
				"pack", pack.ID.String(), "error", secrets.Error(err).Error())
		}
	}
	return nil
}

func (s *Service) writeEnvironment(ctx context.Context, c admission.Pending, a Admission) error {
	a.s, a.environment = s, c.Stored.ID
	_, err := s.o.Provider.Admitter.Commit(ctx, c, a)
	return err
}

// releaseHarmless releases the packs whose change needs no approval, so that the next request of their writer finds the new recipes.
// It acts as the server, and leaves whatever it does not finish to [Service.ReleasePacks].
func (s *Service) releaseHarmless(holders []policy) {
	ctx, cancel := context.WithTimeout(context.Background(), promptRelease)
	defer cancel()
	ctx, _ = redact.With(ctx)
	for _, p := range holders {
		if p.level == all {
			continue
		}
		_ = s.release(ctx, p.environment, func(ctx context.Context, proposal Proposal) (Admission, error) {
			r, err := s.draft(ctx, proposal)
			if err == nil {
				err = r.checkUsable()
			}
			return Admission{}, err
		})
	}
}

// ReleasePacks lets an environment use the newest versions of the packs that it holds. If that needs an approval, the error is
// ApprovalRequired and names the plan.
func (s *Service) ReleasePacks(ctx context.Context, environment core.ID) error {
	ctx, secrets := redact.With(ctx)
	return secrets.Error(store.Retry(ctx, "environment", environment, func() error { return s.release(ctx, environment, s.Admit) }))
}

func (s *Service) release(ctx context.Context, id core.ID, admit func(context.Context, Proposal) (Admission, error)) error {
	environment, _, err := s.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	released, changed, err := s.dueReleases(ctx, environment)
	if err != nil || len(released) == 0 {
		return err
	}
	w, err := s.o.Provider.ReleasePacks(environment, released)
	if err != nil {
		return err
	}
	var a Admission
	c := admission.Pending{Kind: core.KindWrite, Stored: environment, Write: &w}
	if len(changed) > 0 {
		if a, err = admit(ctx, s.proposeRelease(ctx, c, changed)); err != nil {
			return err
		}
	}
	return s.writeEnvironment(ctx, c, a)
}

// dueReleases returns the packs that an environment need no longer hold, or else those that have changed, with their present rows.
func (s *Service) dueReleases(ctx context.Context, environment core.Resource) (released []core.ID, changed []core.Resource, _ error) {
	if len(recipe.HeldPacks(environment)) == 0 {
		return nil, nil, nil
	}
	opened, err := s.o.Provider.WithOpenParameters(ctx, environment)
	if err != nil {
		opened = environment // Its lost secrets then count as changes.
	}
	var needless []core.ID
	for _, held := range recipe.HeldPacks(opened) {
		now, _, err := s.o.Store.Get(ctx, held.ID)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, nil, err
		}
		rollouts, _ := registration.RolloutsOf(now) // An unreadable rollout does not run.
		switch {
		case err != nil, levelOf(environment) == none, !slices.ContainsFunc(usesOf(s.o, environment), held.ID.Equal):
			needless = append(needless, held.ID)
		case now.ETag == held.ETag, slices.ContainsFunc(rollouts, (*registration.Rollout).Applies): // The change is still to come.
		case s.sameRecipes(ctx, held.In(now), now):
			needless = append(needless, held.ID)
		default:
			released, changed = append(released, held.ID), append(changed, now)
		}
	}
	if len(needless) > 0 { // That write has the environment checked again.
		return needless, nil, nil
	}
	return released, changed, nil
}

// proposeRelease describes the release of changed packs for its plan.
func (s *Service) proposeRelease(ctx context.Context, c admission.Pending, changed []core.Resource) Proposal {
	p := Proposal{Kind: arm.PlanOfRefresh, Target: c.Stored.ID, Parts: map[string]any{}}
	for _, pack := range changed {
		p.Parts["the recipe pack "+pack.ID.String()] = s.recipesOf(ctx, pack)
		p.Writers = append(p.Writers, pack.SystemData.LastModifiedBy)
	}
	p.Preview = func(ctx context.Context, _ Start) (Preview, error) {
		v, err := s.PreviewPending(ctx, s.o.WhatIf.Start(), c)
		if err != nil {
			return v, err
		}
		own := &v.Changes[0]
		own.Action, own.Delta, own.Detail = change.Update, nil, "it begins to use the newest version of a shared recipe pack"
		for _, held := range recipe.HeldPacks(c.Stored) { // They have no secrets, and so can be shown.
			i := slices.IndexFunc(changed, func(pack core.Resource) bool { return pack.ID.Equal(held.ID) })
			if i < 0 {
				continue
			}
			found, err := s.changeOf(ctx, admission.Pending{Stored: held.In(changed[i]), Write: &store.Write{Resource: changed[i]}})
			if err != nil {
				return v, err
			}
			v.Changes = append(v.Changes, found)
		}
		return v, nil
	}
	return p
}
