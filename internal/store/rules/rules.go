// Package rules contains the checks and error messages that all store implementations share. Given the current
// state of a row, it decides whether a write is allowed and computes the new row. It performs no I/O; the
// implementation provides the transaction.
package rules

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// MaxListedDependents is the number of dependents that the error for a rejected deletion lists.
const MaxListedDependents = 10

// RowState is the stored state that a write is checked against.
type RowState struct {
	Exists bool
	ID     core.ID
	ETag   string
	State  core.State
	Owner  core.Owner
	// Application is the key of the row's application, or "".
	Application string
	System      core.SystemData
	// Live is true if the resource has an unfinished operation.
	Live bool
	// HasOutputs is true if the resource's inventory is not empty.
	HasOutputs bool
	// OldestKeyset is the oldest enabled version of the data keyset, or 0. KeysetEnabled is true if the version
	// that sealed the new row is enabled.
	OldestKeyset  int64
	KeysetEnabled bool
	// ExistingKeys is the subset of [KeysToCheck] for which rows exist.
	ExistingKeys []string
}

// Check runs the checks that updates and deletions share: the entity tag must match, and no operation may be in
// progress.
func (c RowState) Check(id core.ID, expect string) error {
	if expect != "*" && expect != c.ETag {
		return ChangedError(id)
	}
	if c.Live {
		return core.Errorf(core.CodeConflict, "The target resource is in progress state: %s.", c.State).WithTarget(id.String())
	}
	return nil
}

// CheckDelete runs all checks of a deletion except the check for dependents.
func (c RowState) CheckDelete(d store.Delete) error {
	if !c.Exists {
		return NotFound(d.ID)
	}
	if err := c.Check(c.ID, d.Expect); err != nil {
		return err
	}
	if d.OwnerUID != "" && d.OwnerUID != c.Owner.UID {
		return c.ownerConflict(c.ID)
	}
	return nil
}

// ownerConflict returns the error for a resource that has a different owner or none.
func (c RowState) ownerConflict(id core.ID) error {
	e := core.Errorf(core.CodeNameConflict, "%s belongs to %s %s/%s of cluster %s: rename the new object",
		id, c.Owner.Kind, c.Owner.Namespace, c.Owner.Name, c.Owner.Cluster)
	if c.Owner.IsZero() {
		e = core.Errorf(core.CodeNameConflict,
			"%s was created through the API and is not owned by a cluster object: rename the object, "+
				"or name the resource in spec.continues of a Recipe to take it over with its data", id)
	}
	e = e.WithTarget(id.String())
	e.Info = []core.ErrorInfo{{Type: "owner", Info: c.Owner}}
	return e
}

// sameOwner compares owners by UID and cluster, because a UID can be trusted only within its cluster.
func sameOwner(a, b core.Owner) bool {
	return a == b || a.UID != "" && a.UID == b.UID && strings.EqualFold(a.Cluster, b.Cluster)
}

// KeysToCheck returns the keys whose existence must be looked up before a write.
func KeysToCheck(w store.Write) []string {
	var keys []string
	for _, id := range append([]core.ID{w.Resource.ID}, ids(w.Parents)...) {
		if scope := parentScope(id); !scope.IsZero() {
			keys = append(keys, scope.Key())
		}
		keys = append(keys, id.Key())
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func ids(rs []core.Resource) []core.ID {
	out := make([]core.ID, len(rs))
	for i, r := range rs {
		out[i] = r.ID
	}
	return out
}

// PrepareWrite checks a write. It returns the row to store, without its entity tag, and the parents to create
// first.
func (c RowState) PrepareWrite(w store.Write) (core.Resource, []core.Resource, error) {
	r := w.Resource
	missing, err := missingParents(r.ID, w.Parents, c.ExistingKeys)
	if err != nil {
		return r, nil, err
	}
	if err := c.checkIDLengths(w, missing); err != nil {
		return r, nil, err
	}
	if err := c.Check(r.ID, w.Expect); err != nil {
		return r, nil, err
	}
	if c.Exists && !r.Owner.IsZero() && !sameOwner(c.Owner, r.Owner) && w.Replaces != cmp.Or(c.Owner.UID, arm.NoOwner) {
		return r, nil, c.ownerConflict(c.ID)
	}
	if !c.Exists && store.IsRecord(r.ID) {
		if _, owned := store.OwnerOfRecord(r); !owned {
			return r, nil, core.Errorf(core.CodeInternal, "%s is a record, and cannot be stored without an owner", r.ID)
		}
	}
	if r.Keyset, err = KeysetVersion(r, c.OldestKeyset, c.KeysetEnabled); err != nil {
		return r, nil, err
	}
	r.Implicit = false
	if c.Exists {
		r.ID = c.ID
		r.SystemData.CreatedAt, r.SystemData.CreatedBy, r.SystemData.CreatedByType = c.System.CreatedAt, c.System.CreatedBy,
			c.System.CreatedByType
		if r.Owner.IsZero() {
			r.Owner = c.Owner
		}
	}
	return r, missing, nil
}

// checkIDLengths limits the length of the ids that a write adds. Ids from templates and request bodies have not
// been through the validation of request paths.
func (c RowState) checkIDLengths(w store.Write, parents []core.Resource) error {
	added := ids(parents)
	if !c.Exists {
		added = append(added, w.Resource.ID)
	}
	for _, e := range w.Edges {
		added = append(added, e.To)
	}
	for _, id := range added {
		if err := core.CheckIDLength(id.String()); err != nil {
			return err
		}
	}
	return nil
}

// LeavesApplication reports whether writing r removes the resource from its application, which may then be
// empty.
func (c RowState) LeavesApplication(r core.Resource) bool {
	return c.Application != "" && c.Application != r.Application.Key()
}

// missingParents returns the parents that do not exist yet. It returns NotFound if the scope of id, or of a
// missing parent, neither exists nor will be created.
func missingParents(id core.ID, parents []core.Resource, known []string) ([]core.Resource, error) {
	known = slices.Clone(known)
	var missing []core.Resource
	for _, p := range parents {
		if slices.Contains(known, p.ID.Key()) {
			continue
		}
		if err := checkScopeExists(p.ID, known); err != nil {
			return nil, err
		}
		known = append(known, p.ID.Key())
		missing = append(missing, p)
	}
	return missing, checkScopeExists(id, known)
}

func checkScopeExists(id core.ID, known []string) error {
	scope := parentScope(id)
	if scope.IsZero() || slices.Contains(known, scope.Key()) {
		return nil
	}
	kind := "plane"
	if len(scope.Scopes) > 0 {
		kind = "resource group"
	}
	return core.Errorf(core.CodeNotFound, "the %s %s does not exist: create it first", kind, scope).WithTarget(scope.String())
}

// parentScope returns the group or plane that must exist before id can be created. It returns the zero ID for a
// plane.
func parentScope(id core.ID) core.ID {
	if id.Provider != "" {
		return id.Scope()
	}
	if n := len(id.Scopes); n > 0 {
		return core.ID{Plane: id.Plane, Scopes: id.Scopes[:n-1]}
	}
	return core.ID{}
}

// KeyRange returns the exclusive bounds of the keys below a scope; "0" is the character after "/". Unlike a
// pattern, a range needs no escaping, so names may contain any character.
func KeyRange(scopeKey string) (from, to string) { return scopeKey + "/", scopeKey + "0" }

// Fenced returns the error for a worker that has lost its operation, because the operation has finished or its
// fence has advanced to newest.
func Fenced(op string, fence, newest int64, ended bool) *core.Error {
	if ended {
		return core.Errorf(core.CodeFenced, "operation %s has already finished: writes with fence %d are rejected", op, fence).WithTarget(op)
	}
	return core.Errorf(core.CodeFenced, "operation %s now has fence %d: writes with fence %d are rejected", op, newest, fence).WithTarget(op)
}

// WithoutInputs returns secrets without [store.InputsSecret]. It does not modify its argument.
func WithoutInputs(secrets map[string]json.RawMessage) map[string]json.RawMessage {
	if _, ok := secrets[store.InputsSecret]; !ok {
		return secrets
	}
	remaining := maps.Clone(secrets)
	delete(remaining, store.InputsSecret)
	return remaining
}
