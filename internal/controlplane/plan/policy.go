package plan

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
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

// EnvironmentsOf returns the environments that a change of the resources concerns: their own, and then those of their applications.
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

// policyCache follows the change feed as the role assignments do, so that a write reads nothing to learn that it needs no plan.
type policyCache struct {
	o Options

	mu      sync.Mutex
	feed    *changefeed.Subscription
	current Policies
	// packs holds the recipe packs of every environment that has some, by its key.
	packs map[string][]core.ID
	// stale means that everything must be read again, and changed holds the environments that must.
	stale   bool
	changed []core.ID
}

// Policies returns the current policies.
func (s *Service) Policies(ctx context.Context) (Policies, error) { return s.policies.get(ctx) }

var canceled = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

func (c *policyCache) get(ctx context.Context) (Policies, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for batch, err := c.feed.Next(canceled); err == nil; batch, err = c.feed.Next(canceled) { // Next does not block.
		c.stale = c.stale || batch.Reset
		for _, change := range batch.Changes {
			c.noteLocked(change.ID)
		}
	}
	if c.stale {
		if err := c.readAll(ctx); err != nil {
			return Policies{}, err
		}
	}
	for ; len(c.changed) > 0; c.changed = c.changed[1:] {
		r, _, err := c.o.Store.Get(ctx, c.changed[0])
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return Policies{}, err
		}
		next := Policies{maps.Clone(c.current.byKey), maps.Clone(c.current.packUsers), c.current.plansExist}
		if err := c.set(ctx, next, c.changed[0], r); err != nil {
			return Policies{}, err
		}
		c.current = next
	}
	return c.current, nil
}

// note records a write of this process, which the feed of a shared store reports only later.
func (c *policyCache) note(id core.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.noteLocked(id)
}

func (c *policyCache) noteLocked(id core.ID) {
	if core.IsEnvironment(id.Type()) && !slices.ContainsFunc(c.changed, id.Equal) {
		c.changed = append(c.changed, id)
	}
	c.current.plansExist = c.current.plansExist || IsPlan(id)
}

func (c *policyCache) readAll(ctx context.Context) error {
	found := Policies{byKey: map[string]policy{}, packUsers: map[string]int{}}
	c.packs = map[string][]core.ID{}
	for _, name := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		for q := (store.Query{Type: name, Limit: 500}); ; {
			page, err := c.o.Store.List(ctx, q)
			if err != nil {
				return err
			}
			for _, r := range page.Resources {
				if err := c.set(ctx, found, r.ID, r); err != nil {
					return err
				}
			}
			if q.After = page.Next; q.After == "" {
				break
			}
		}
	}
	plans, err := c.o.Store.List(ctx, store.Query{Type: Type, Limit: 1, Fields: store.OnlyID})
	if err == nil {
		found.plansExist = len(plans.Resources) > 0
		c.current, c.stale, c.changed = found, false, nil
	}
	return err
}

// set records the environment with an id, which is zero if it was deleted. It changes nothing if it fails.
func (c *policyCache) set(ctx context.Context, in Policies, id core.ID, environment core.Resource) (err error) {
	key, p := id.Key(), policy{environment: environment.ID, level: levelOf(environment), uses: usesOf(c.o, environment)}
	for _, used := range p.uses {
		governs := p.level != none && used.Scope().Equal(id.Scope()) && !recipe.HoldsPack(environment, used)
		if governs && c.o.AuthorsGovern != nil {
			if governs, err = c.o.AuthorsGovern(ctx, environment, used); err != nil {
				return err
			}
		}
		if governs {
			p.governs = append(p.governs, used)
		}
	}
	if delete(in.byKey, key); p.level != none {
		in.byKey[key] = p
	}
	for _, pack := range c.packs[key] {
		if in.packUsers[pack.Key()]--; in.packUsers[pack.Key()] == 0 {
			delete(in.packUsers, pack.Key())
		}
	}
	delete(c.packs, key)
	for _, used := range p.uses {
		if recipe.IsPack(used.Type()) && !slices.ContainsFunc(c.packs[key], used.Equal) {
			c.packs[key] = append(c.packs[key], used)
			in.packUsers[used.Key()]++
		}
	}
	return nil
}

// usesOf returns the targets of a resource's edges.
func usesOf(o Options, r core.Resource) (ids []core.ID) {
	edges, _ := o.Provider.Outline(r)
	for _, e := range edges {
		ids = append(ids, e.To)
	}
	return ids
}
