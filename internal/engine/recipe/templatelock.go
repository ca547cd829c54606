package recipe

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/product"
)

// A template can lock its parameter pod itself, with which a team could reach the nodes, networks and identities of others. That lock also
// holds under a registration that is older than the parameter, and for a copy of the template.

// LockedMessage follows the name of a parameter that a resource sets although it is locked.
const LockedMessage = "is locked: remove it, or ask an administrator to set it for the recipe"

// TemplateLocks returns those of the names that a template can lock. Only for these does a registration record that they are unlocked.
func TemplateLocks(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !rule.SameName(name, product.ParameterPod) })
}

// LockedByTemplate reports whether the declaration of a parameter locks it, and the registration does not unlock it.
func (d Definition) LockedByTemplate(name string, declaration json.RawMessage) bool {
	if !strings.EqualFold(name, product.ParameterPod) || containsFold(d.Constraints.UnlockedParameters, name) {
		return false
	}
	var fields struct{ Metadata struct{ Locked any } }
	return json.Unmarshal(declaration, &fields) == nil && fields.Metadata.Locked == true
}

// Supplies reports whether the resource sets a parameter, even to null.
func (r Run) Supplies(name string) bool {
	return slices.ContainsFunc(r.Supplied, func(supplied string) bool { return rule.SameName(supplied, name) })
}
