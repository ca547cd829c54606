package cascade

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/store"
)

// This file finds what a cascade deletes, and every reason for which it could not finish. The cascade asks before each of its
// rounds, so it refuses before it deletes anything.

// cascadeSet holds the rows that a cascade deletes, with its target if that is a resource.
type cascadeSet struct {
	target Target
	// earlier lists the stacks that earlier rounds have found. Nothing else leads to one whose resources are gone.
	earlier []core.ID
	rows    []core.Resource
	// has holds the keys of the rows, and of the resources that their stacks delete.
	has map[string]bool
	// stacks holds what each stack among the rows manages, by its key.
	stacks map[string]deployment.Holdings
	// owners describes the objects and stacks that still ask for one of the rows.
	owners []string
	// busy is the refusal for a row that has an operation of another request.
	busy error
}

func (set *cascadeSet) isTarget(id core.ID) bool {
	return strings.EqualFold(id.String(), set.target.ID)
}

func (s *Service) add(ctx context.Context, set *cascadeSet, r core.Resource, live *core.Operation) {
	set.rows, set.has[r.ID.Key()] = append(set.rows, r), true
	if o := r.Owner; !o.IsZero() && (live == nil || live.Kind != core.KindDelete) && !s.Provider.IsOrphan(ctx, r) {
		set.owners = append(set.owners, describeOwner(o))
	}
	if live != nil && !live.Kind.Yields() {
		set.busy = core.Errorf(core.CodeConflict, "%s is in progress (%s) and cannot be deleted now: retry when operation %s has finished",
			r.ID, r.State, live.ID).WithTarget(r.ID.String())
	}
}

func describeOwner(o core.Owner) string {
	return fmt.Sprintf("%s %s/%s", o.Kind, o.ClusterNamespace(), o.Name)
}

// survey returns what the cascade of a target deletes, or the reason why it must not begin.
func (s *Service) survey(ctx context.Context, t Target, earlier []core.Output) (*cascadeSet, error) {
	ids, err := s.dependents(ctx, t)
	if err != nil {
		return nil, err
	}
	target, _ := core.ParseID(t.ID) // It is zero for a registration.
	if target.IsResource() {
		ids = append(ids, target)
	} else if target.IsScope() {
		if err := s.Provider.CheckDeletable(ctx, target); err != nil {
			return nil, err
		}
	}
	set := &cascadeSet{target: t, has: map[string]bool{}, stacks: map[string]deployment.Holdings{}}
	for _, o := range earlier {
		set.earlier = append(set.earlier, o.ID)
	}
	for _, id := range ids {
		if r, live, err := s.Store.Get(ctx, id); err == nil {
			s.add(ctx, set, r, live)
		} else if !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
	}
	for _, step := range []func(context.Context, *cascadeSet) error{s.addStacks, s.checkDeletable, checkOwners, s.checkUsers} {
		if err := step(ctx, set); err != nil {
			return nil, err
		}
	}
	return set, set.busy
}

// addStacks decides about the stacks that manage one of the rows, or that belong to one as their environment. A stack that the
// cascade would leave empty goes with its resources. Any other has resources that nobody has asked to delete.
func (s *Service) addStacks(ctx context.Context, set *cascadeSet) error {
	stacks, err := s.Deployments.StacksOf(ctx, set.rows, set.earlier)
	if err != nil {
		return err
	}
	for _, r := range set.rows { // A stack in a deleted group takes its resources with it, wherever they are.
		if h := stacks[r.ID.Key()]; h.Deletes {
			for _, id := range h.Resources {
				set.has[id.Key()] = true
			}
		}
	}
	for key, h := range stacks {
		managesMore := h.Others || slices.ContainsFunc(h.Resources, func(id core.ID) bool { return !set.has[id.Key()] })
		switch {
		case set.has[key]:
		case managesMore && (h.Stack.Owner.IsZero() || s.Provider.IsOrphan(ctx, h.Stack)):
			set.owners = append(set.owners, fmt.Sprintf("stack %s of group %s", h.Stack.ID.Name(), h.Stack.ID.Group()))
		default:
			s.add(ctx, set, h.Stack, h.Live)
		}
	}
	set.stacks = stacks
	return nil
}

// recordStacks adds the stacks of a set to the inventory of its cascade.
func recordStacks(ctx context.Context, inventory *worker.Inventory, set *cascadeSet) error {
	var found []core.Output
	for _, h := range set.stacks {
		if !slices.ContainsFunc(set.earlier, h.Stack.ID.Equal) {
			found = append(found, core.Output{ID: h.Stack.ID, State: core.OutputCreated})
		}
	}
	if len(found) == 0 {
		return nil
	}
	return inventory.Record(ctx, found, nil)
}

// checkDeletable fails if something that the cascade would delete is protected or has the deletion policy Retain.
func (s *Service) checkDeletable(ctx context.Context, set *cascadeSet) error {
	for _, r := range set.rows {
		ids := []core.ID{r.ID}
		if h := set.stacks[r.ID.Key()]; h.Deletes {
			ids = append(ids, h.Resources...)
		}
		for _, id := range ids {
			if err := s.Provider.CheckDeletable(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkOwners fails if an owner would create a resource again, empty, or would go on listing it.
func checkOwners(_ context.Context, set *cascadeSet) error {
	owners := slices.Compact(slices.Sorted(slices.Values(set.owners)))
	if len(owners) == 0 {
		return nil
	}
	list := strings.Join(owners[:min(len(owners), resource.MaxListedDependents)], ", ")
	if more := len(owners) - resource.MaxListedDependents; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return core.Errorf(core.CodeConflict, "cannot delete %s, because it has resources that are managed by %s. "+
		"Delete each of these first, which deletes its resources with their data, and then try again. "+
		"If one no longer exists, use `radial resource delete` or `radial stack delete` for what it has left",
		set.target, list).WithTarget(set.target.String())
}

// checkUsers fails if something outside the cascade uses an environment, an application or a recipe pack that it would delete.
func (s *Service) checkUsers(ctx context.Context, set *cascadeSet) error {
	for _, r := range set.rows {
		if !s.Provider.RefusesDeleteInUse(r.ID.Type()) || set.isTarget(r.ID) {
			continue
		}
		users, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: r.ID})
		if err != nil {
			return err
		}
		users.IDs = slices.DeleteFunc(users.IDs, func(id core.ID) bool { return set.has[id.Key()] })
		if users.Count = len(users.IDs); users.Count > 0 {
			users.IDs = users.IDs[:min(users.Count, resource.MaxListedDependents)]
			return core.Errorf(core.CodeConflict, "cannot delete %s, because resources outside it use %s: %s", set.target, r.ID,
				resource.FormatDependents(users)).WithTarget(r.ID.String())
		}
	}
	return nil
}

// These are the stages of a cascade. A stack follows its resources, so that the two never delete the same one and its deletion
// waits for no user. It precedes the environments, which may be the scopes of its objects, unless it has their recipe packs.
const (
	stageResources = iota
	stageApplications
	stageStacks
	stageRest
	stagePackStacks
	stageNone
)

// nextStage returns the rows to delete now. It is empty if only the target remains.
func (s *Service) nextStage(set *cascadeSet) (rows []core.Resource) {
	first := stageNone
	for _, r := range set.rows {
		switch stage := s.stageOf(set, r); {
		case stage < first:
			first, rows = stage, []core.Resource{r}
		case stage == first && stage != stageNone:
			rows = append(rows, r)
		}
	}
	return rows
}

func (s *Service) stageOf(set *cascadeSet, r core.Resource) int {
	manages := func(is func(string) bool) bool {
		return slices.ContainsFunc(set.stacks[r.ID.Key()].Resources, func(id core.ID) bool { return is(id.Type()) })
	}
	isPack := func(resourceType string) bool { return strings.EqualFold(resourceType, "Radius.Core/recipePacks") }
	creator, _ := core.ParseID(r.Tags[resource.OwnerTag]) // It is zero unless a recipe has created the resource.
	switch {
	case set.isTarget(r.ID):
		return stageNone
	case deployment.IsStack(r.ID) && manages(isPack) && !manages(core.IsEnvironment):
		return stagePackStacks
	case deployment.IsStack(r.ID):
		return stageStacks
	case !creator.IsZero() && set.has[creator.Key()] && !creator.Equal(r.ID): // Its creator deletes it, or else a later round.
		return stageApplications
	case identity.IsType(r.ID.Type()): // It goes with the last container that holds its roles.
		return stageApplications
	case !s.isSynchronous(r):
		return stageResources
	case core.IsApplication(r.ID.Type()):
		return stageApplications
	}
	return stageRest
}

func (s *Service) isSynchronous(r core.Resource) bool {
	tv, err := s.Types.Lookup(r.ID.Type(), r.APIVersion)
	return err == nil && tv.Synchronous()
}
