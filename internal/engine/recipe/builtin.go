package recipe

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/recipes"
)

// ForManual returns the built-in recipe that runs for a resource although its provisioning is manual. For a Dapr resource,
// manual means that the user provides the service behind it and describes the Component, which must still be created.
func ForManual(resourceType string, properties map[string]any) (Definition, bool) {
	componentType, _ := properties["type"].(string)
	if properties["resourceProvisioning"] != "manual" || componentType == "" || !IsDapr(resourceType) {
		return Definition{}, false
	}
	return Definition{Name: "manual", Kind: "template", Path: recipes.DaprComponent, ConnectionSecrets: true}, true
}

// SuppliedLockedParameter returns a parameter that the resource sets although its optional bundled recipe leaves that to the
// registration, or "". It does not rely on the registration's locks, which one from a file may lack.
func (r Run) SuppliedLockedParameter() string {
	bundled, _ := recipes.FindOptional(r.Definition.Path)
	for _, name := range slices.Sorted(slices.Values(r.Supplied)) {
		if slices.ContainsFunc(bundled.LockedParameters(), func(lock string) bool { return rule.Locks(lock, name) }) {
			return name
		}
	}
	return ""
}

// IsGateway reports whether a type is the one for which [recipes.Gateway] can be registered.
func IsGateway(resourceType string) bool {
	return strings.EqualFold(resourceType, "Applications.Core/gateways")
}

// IsDapr reports whether the resources of a type stand for Dapr Components.
func IsDapr(resourceType string) bool {
	switch strings.ToLower(resourceType) {
	case "applications.dapr/statestores", "applications.dapr/pubsubbrokers", "applications.dapr/secretstores",
		"applications.dapr/configurationstores":
		return true
	}
	return false
}
