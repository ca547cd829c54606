package recipe

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/identity"
)

// GrantSource is what the grants of one connection depend on. It is empty for a connection to a cloud resource by its ID.
type GrantSource struct {
	// Stated lists the grants in the result of the connected resource's recipe.
	Stated []arm.Grant
	// Created lists the cloud resources that this recipe has created, and Listed those that the resource only refers to.
	Created, Listed []string
	// Shared means that the workload may use the resource's connection data. SameEnvironment means that both are in one environment.
	Shared, SameEnvironment bool
	// Since tells the resource from an earlier one of the same name, whose roles were deleted with it.
	Since time.Time
}

// Outermost returns, in order, those of the IDs that are resources in Azure and lie in no other of them. It omits extension
// resources, such as role assignments and locks, which belong to the resource that they extend.
func Outermost(ids []string) (outer []string) {
	sorted := slices.SortedFunc(slices.Values(ids), func(a, b string) int {
		return strings.Compare(strings.ToLower(a)+"/", strings.ToLower(b)+"/")
	})
	for _, id := range sorted {
		inside := len(outer) > 0 && identity.Contains(outer[len(outer)-1], id)
		if !inside && identity.IsResource(id) && strings.Count(strings.ToLower(id), "/providers/") == 1 {
			outer = append(outer, id)
		}
	}
	return outer
}

// readGrants converts the field grants of a recipe's result. Its errors quote no value, because a result may be secure.
func readGrants(v any) (grants []arm.Grant, _ error) {
	list, ok := v.([]any)
	if !ok {
		return nil, errors.New("has grants that are not an array")
	}
	for i, entry := range list {
		fields, ok := entry.(map[string]any)
		if !ok || slices.ContainsFunc(slices.Collect(maps.Keys(fields)), func(name string) bool { return name != "role" && name != "scope" }) {
			return nil, fmt.Errorf("has an entry grants[%d] that is not an object with the fields role and scope", i)
		}
		g, err := newGrant(fields["role"], fields["scope"])
		if err != nil {
			return nil, fmt.Errorf("has an entry grants[%d] %w", i, err)
		}
		if !slices.Contains(grants, g) {
			grants = append(grants, g)
		}
	}
	return grants, nil
}

// newGrant validates a role and its scope. The error is worded to follow the name of the entry.
func newGrant(role, scope any) (g arm.Grant, _ error) {
	g.Role, _ = role.(string)
	g.Scope, _ = scope.(string)
	switch g.Kind = identity.KindOf(g.Role, g.Scope); {
	case !identity.ValidRole(g.Role):
		return g, errors.New("whose role is not the name or the ID of a role")
	case g.Kind == arm.GrantProvider && scope != nil && scope != "":
		return g, fmt.Errorf("with a scope, which the role %s does not take", identity.SecretAccess)
	case g.Kind == arm.GrantAzure && !identity.IsResource(g.Scope):
		return g, errors.New("whose scope is not the ID of a resource in an Azure resource group, " +
			"or the ARN or the full Google Cloud name of one resource without wildcards")
	}
	return g, nil
}
