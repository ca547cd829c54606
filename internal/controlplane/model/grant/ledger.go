package grant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Ledger is what the identity resource of a ServiceAccount stores about its roles. A failed run may have done any part of its work,
// so the ledger has a lower and an upper bound of what exists in the cloud. Its methods are pure.
type Ledger struct {
	// Holders has the roles that each container needs, by the key of its ID.
	Holders map[string][]recipe.ScopedRole `json:"holders,omitempty"`
	// Requested are the roles of the newest run. Granted certainly exist, and Possible may exist.
	Requested []recipe.ScopedRole `json:"requested,omitempty"`
	Granted   []recipe.ScopedRole `json:"granted,omitempty"`
	Possible  []recipe.ScopedRole `json:"possible,omitempty"`
	// NewIssuer means that no run has succeeded since the issuer changed, so pods may be unable to use the granted roles.
	NewIssuer bool `json:"newIssuer,omitempty"`
}

// WithHolder returns the ledger in which a container holds exactly the given roles.
func (l Ledger) WithHolder(container core.ID, roles []recipe.ScopedRole) Ledger {
	holders := map[string][]recipe.ScopedRole{}
	maps.Copy(holders, l.Holders)
	holders[container.Key()] = union(roles)
	if len(roles) == 0 {
		delete(holders, container.Key())
	}
	l.Holders = holders
	return l
}

// Releasing returns the ledger in which a container no longer holds the given roles.
func (l Ledger) Releasing(container core.ID, roles []recipe.ScopedRole) Ledger {
	return l.WithHolder(container, without(l.Holders[container.Key()], roles))
}

// Containers returns the IDs of the holders.
func (l Ledger) Containers() (ids []core.ID) {
	for _, key := range slices.Sorted(maps.Keys(l.Holders)) {
		if id, err := core.ParseID(key); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// Lacks reports whether one of the roles may not exist, or not work.
func (l Ledger) Lacks(roles []recipe.ScopedRole) bool {
	return l.NewIssuer || len(without(roles, l.Granted)) > 0
}

// Excess returns the roles that may exist although no container holds them.
func (l Ledger) Excess() []recipe.ScopedRole {
	return without(l.Possible, slices.Concat(slices.Collect(maps.Values(l.Holders))...))
}

// Started returns the ledger during a run that adds some roles and removes the excess. The run leaves out what other containers have
// asked for in vain, so that a role which cannot be granted blocks neither other workloads nor a withdrawal.
func (l Ledger) Started(added []recipe.ScopedRole) Ledger {
	l.Granted = without(l.Granted, l.Excess())
	l.Requested, l.Possible = union(l.Granted, added), union(l.Possible, added)
	return l
}

// Succeeded returns the ledger after a successful run.
func (l Ledger) Succeeded() Ledger {
	l.Granted, l.Possible = l.Requested, l.Requested
	l.NewIssuer = false
	return l
}

// LedgerOf returns the ledger of an identity resource.
func LedgerOf(r core.Resource) (Ledger, error) {
	record, err := recordOf(r)
	return record.Ledger, err
}

// union returns each role of the lists once, in order.
func union(lists ...[]recipe.ScopedRole) []recipe.ScopedRole {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b recipe.ScopedRole) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Scope, b.Scope))
	})
	return slices.Compact(all)
}

func without(list, others []recipe.ScopedRole) []recipe.ScopedRole {
	return slices.DeleteFunc(slices.Clone(list), func(r recipe.ScopedRole) bool { return slices.Contains(others, r) })
}
