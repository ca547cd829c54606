package grant

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// The inventory is the only record that survives a kill, so a role assignment's entry must say what the policy needs to judge
// it again. Its ID or its handle has the scope, and its local ID the rest: "Role:<basis>:<first part of its name>:<role>".
const (
	symbolRole  = "Role"
	basisOwn    = "own"
	basisNamed  = "named"
	assignments = "/providers/Microsoft.Authorization/roleAssignments/"
)

// symbol returns the local ID of the role's assignment with the given name.
func (r role) symbol(name string) string {
	basis := basisNamed
	if r.own {
		basis = basisOwn
	}
	return strings.Join([]string{symbolRole, basis, name[:8], r.Role}, ":")
}

// roleOf returns the role that an output assigns, and reports whether it is such an output.
func roleOf(o core.Output) (r role, ok bool) {
	parts := strings.SplitN(o.LocalID, ":", 4)
	if !o.Managed || len(parts) != 4 || parts[0] != symbolRole {
		return r, false
	}
	if held, ok := heldRoleOf(o); ok {
		return role{Grant: arm.Grant{Kind: identity.GrantRecipe, Role: held.Role, Scope: held.Scope}, own: parts[1] == basisOwn}, true
	}
	id, _ := azureid.ARMID(o.ID)
	at := strings.LastIndex(id, assignments)
	return role{Grant: arm.Grant{Kind: arm.GrantAzure, Role: parts[3], Scope: id[:max(at, 0)]}, own: parts[1] == basisOwn}, at > 0
}

// Assignments returns the role assignments among a container's outputs.
func Assignments(outputs []core.Output) []core.Output {
	return selectAssignments(outputs, func(role) bool { return true })
}

// Withdrawn returns the role assignments among a container's outputs that the policy does not allow.
func (p Policy) Withdrawn(outputs []core.Output) []core.Output {
	return selectAssignments(outputs, func(r role) bool { return !p.allows(r.Role, r.Scope, r.own) })
}

// Refused returns the role assignments among a container's outputs whose roles were refused when the desired state was computed.
func (p Desired) Refused(outputs []core.Output) []core.Output {
	return selectAssignments(outputs, func(r role) bool {
		is := func(other role) bool {
			return strings.EqualFold(other.Role, r.Role) && strings.EqualFold(other.Scope, r.Scope)
		}
		return slices.ContainsFunc(p.refused, is)
	})
}

func selectAssignments(outputs []core.Output, match func(role) bool) (selected []core.Output) {
	for _, o := range outputs {
		if r, ok := roleOf(o); ok && match(r) {
			selected = append(selected, o)
		}
	}
	return selected
}

// DeletionOrder groups a container's outputs in the order in which they are deleted: the objects in the cluster, whose pods need
// the roles, then the roles, which Azure would keep without their identity, and then the identity. Groups may be empty.
func DeletionOrder(outputs []core.Output) (groups [3][]core.Output) {
	for _, o := range outputs {
		i := 0
		if _, ok := roleOf(o); ok {
			i = 1
		} else if _, ok := azureid.ARMID(o.ID); ok {
			i = 2
		}
		groups[i] = append(groups[i], o)
	}
	return groups
}

// Remaining returns an identity with only those grants whose outputs are in the inventory. It returns nil if the identity's own
// is not, or if id is nil.
func Remaining(id *arm.WorkloadIdentity, inventory []core.Output) *arm.WorkloadIdentity {
	gone := func(output string) bool {
		return !slices.ContainsFunc(inventory, func(o core.Output) bool { return strings.EqualFold(azureid.PublicID(o.ID), output) })
	}
	if id == nil || id.Output != "" && gone(id.Output) {
		return nil
	}
	rest := *id
	rest.Grants = slices.DeleteFunc(slices.Clone(id.Grants), func(g arm.ConnectionGrant) bool { return gone(g.Output) })
	return &rest
}
