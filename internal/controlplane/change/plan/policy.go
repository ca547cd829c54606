package plan

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// level is the value of an environment's property approval. Higher levels demand more.
type level int

const (
	none level = iota
	destructive
	all
)

// levelOf returns the level of an environment, and none for other resources.
func levelOf(r core.Resource) level {
	var props struct {
		Approval any `json:"approval"`
	}
	if !core.IsEnvironment(r.ID.Type()) || json.Unmarshal(r.Properties, &props) != nil {
		return none
	}
	switch props.Approval {
	case arm.ApprovalAll:
		return all
	case arm.ApprovalDestructive:
		return destructive
	}
	return none
}

// policy is the setting of an environment that demands approval.
type policy struct {
	environment core.ID
	level       level
	// uses lists the resources that the environment refers to, such as recipe packs and settings. governs lists those of them that are in
	// its group and that its authors may change, except the packs of which it holds an earlier version.
	uses, governs []core.ID
}

// demands reports whether a change needs approval.
func (p policy) demands(changes, destroys bool) bool { return destroys || changes && p.level == all }

// Policies is an immutable view of the environments that demand approval.
type Policies struct {
	byKey map[string]policy
	// packs holds the recipe packs of every environment that has some, by its key.
	packs map[string][]core.ID
	// packUsers counts the environments that use a recipe pack, by its key.
	packUsers map[string]int
	// plansExist is false if no plan has been stored.
	plansExist bool
}

// Any reports whether any environment demands approval.
func (p Policies) Any() bool { return len(p.byKey) > 0 }

// Concern reports whether one of the ids is an environment that demands approval, or something that such an environment owns.
func (p Policies) Concern(ids ...core.ID) bool { return len(p.of(ids...)) > 0 }

// of returns the policies that [Policies.Concern] finds, in a fixed order.
func (p Policies) of(ids ...core.ID) (found []policy) {
	if !p.Any() {
		return nil
	}
	named := map[string]bool{}
	for _, id := range ids {
		named[id.Key()] = true
	}
	for _, key := range slices.Sorted(maps.Keys(p.byKey)) {
		if e := p.byKey[key]; named[key] || slices.ContainsFunc(e.governs, func(id core.ID) bool { return named[id.Key()] && p.owns(e, id) }) {
			found = append(found, e)
		}
	}
	return found
}

// owns reports whether a change of a resource that an environment uses counts as a change of that environment. It does if the resource is
// in e.governs, unless it is a pack that other environments use too. Every other resource is shared.
func (p Policies) owns(e policy, used core.ID) bool {
	return slices.ContainsFunc(e.governs, used.Equal) && p.packUsers[used.Key()] <= 1
}

// sharing returns the policies of the environments that use a pack and do not own it.
func (p Policies) sharing(pack core.ID) (found []policy) {
	for _, key := range slices.Sorted(maps.Keys(p.byKey)) {
		if e := p.byKey[key]; slices.ContainsFunc(e.uses, pack.Equal) && !p.owns(e, pack) {
			found = append(found, e)
		}
	}
	return found
}

// EnvironmentsOf returns the environments that a change of the resources concerns: their own, those whose data they are about to
// leave, and then those of their applications.
func (s *Service) EnvironmentsOf(ctx context.Context, resources ...core.Resource) (found []core.ID, _ error) {
	seen := map[string]bool{}
	isNew := func(id core.ID) bool {
		defer func() { seen[id.Key()] = true }()
		return !id.IsZero() && !seen[id.Key()]
	}
	for _, r := range resources {
		if isNew(r.Environment) {
			found = append(found, r.Environment)
		}
		data, err := abandonment.Of(r)
		if err != nil {
			return nil, err
		}
		if origin := data.Origin(); origin != nil && isNew(origin.Environment) {
			found = append(found, origin.Environment)
		}
	}
	for _, r := range resources {
		if !isNew(r.Application) {
			continue
		}
		app, _, err := s.o.Store.Get(ctx, r.Application)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		if isNew(app.Environment) {
			found = append(found, app.Environment)
		}
	}
	return found, nil
}

// policiesOf returns the policies that concern a change of the resources, of which some may be zero.
func (s *Service) policiesOf(ctx context.Context, policies Policies, resources ...core.Resource) ([]policy, error) {
	if !policies.Any() {
		return nil, nil
	}
	ids, err := s.EnvironmentsOf(ctx, resources...)
	for _, r := range resources {
		ids = append(ids, r.ID)
	}
	return policies.of(ids...), err
}

// Policies returns the current policies. They are cached, so that a write reads nothing to learn that it needs no plan.
func (s *Service) Policies(ctx context.Context) (Policies, error) { return s.policies.Get(ctx) }

func changesPolicies(c store.Change) bool { return core.IsEnvironment(c.ID.Type()) || IsPlan(c.ID) }

func (s *Service) loadPolicies(ctx context.Context) (Policies, error) {
	found := Policies{byKey: map[string]policy{}, packs: map[string][]core.ID{}, packUsers: map[string]int{}}
	for _, name := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		for environment, err := range store.All(ctx, s.o.Store, store.Query{Type: name}) {
			if err != nil {
				return Policies{}, err
			}

			p, err := s.readPolicy(ctx, environment)
			if err != nil {
				return Policies{}, err
			}
			found.add(p)
		}
	}

	plans, err := s.o.Store.List(ctx, store.Query{Type: Type, Limit: 1, Fields: store.OnlyID})
	found.plansExist = len(plans.Resources) > 0
	return found, err
}

// updatePolicies returns the policies after some environments and plans have changed.
func (s *Service) updatePolicies(ctx context.Context, before Policies, changed []core.ID) (Policies, error) {
	next := before
	next.plansExist = before.plansExist || slices.ContainsFunc(changed, IsPlan)

	environments := slices.DeleteFunc(changed, IsPlan)
	if len(environments) == 0 {
		return next, nil
	}

	next.byKey = maps.Clone(before.byKey)
	next.packs = maps.Clone(before.packs)
	next.packUsers = maps.Clone(before.packUsers)
	for _, id := range environments {
		next.remove(id)

		environment, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return Policies{}, err
		}

		p, err := s.readPolicy(ctx, environment)
		if err != nil {
			return Policies{}, err
		}
		next.add(p)
	}
	return next, nil
}

// readPolicy returns the policy of an environment, whose level may be none.
func (s *Service) readPolicy(ctx context.Context, environment core.Resource) (_ policy, err error) {
	p := policy{environment: environment.ID, level: levelOf(environment), uses: usesOf(s.o, environment)}
	if p.level == none {
		return p, nil
	}

	for _, used := range p.uses {
		inSameGroup := used.Scope().Equal(environment.ID.Scope())
		governs := inSameGroup && !recipe.HoldsPack(environment, used)
		if governs && s.o.AuthorsGovern != nil {
			if governs, err = s.o.AuthorsGovern(ctx, environment, used); err != nil {
				return policy{}, err
			}
		}
		if governs {
			p.governs = append(p.governs, used)
		}
	}
	return p, nil
}

// add enters an environment into a view that is not shared yet.
func (p Policies) add(e policy) {
	key := e.environment.Key()
	if e.level != none {
		p.byKey[key] = e
	}

	for _, used := range e.uses {
		if recipe.IsPack(used.Type()) && !slices.ContainsFunc(p.packs[key], used.Equal) {
			p.packs[key] = append(p.packs[key], used)
			p.packUsers[used.Key()]++
		}
	}
}

// remove undoes [Policies.add].
func (p Policies) remove(environment core.ID) {
	key := environment.Key()
	for _, pack := range p.packs[key] {
		p.packUsers[pack.Key()]--
		if p.packUsers[pack.Key()] == 0 {
			delete(p.packUsers, pack.Key())
		}
	}

	delete(p.packs, key)
	delete(p.byKey, key)
}

// usesOf returns the targets of a resource's edges.
func usesOf(o Options, r core.Resource) (ids []core.ID) {
	edges, _ := o.Provider.Outline(r)
	for _, e := range edges {
		ids = append(ids, e.To)
	}
	return ids
}
