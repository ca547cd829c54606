package recipe

import (
	"maps"
	"strings"
)

// These parameters of an image recipe decide where credentials are sent, so only operators can set them.
const (
	RegistryParameter       = "registry"
	RegistrySecretParameter = "registrySecretName"
)

// BuildsImage reports whether the recipes of a resource type build a container image. They run on every write,
// because their source can change while the resource does not.
func BuildsImage(resourceType string) bool {
	return strings.EqualFold(resourceType, "Radius.Compute/containerImages")
}

// IsRegistryParameter reports whether name selects the registry of an image recipe, or its credentials.
func IsRegistryParameter(resourceType, name string) bool {
	return BuildsImage(resourceType) && (strings.EqualFold(name, RegistryParameter) || strings.EqualFold(name, RegistrySecretParameter))
}

// selection returns the developer's choice of recipe, without the parameters that only operators can set.
func (r *Request) selection() selection {
	if _, manual := ForManual(r.Resource.ID.Type(), r.Properties); manual {
		return selection{}
	}
	selected := readSelection(r.Properties)
	selected.Parameters = maps.Clone(selected.Parameters)
	maps.DeleteFunc(selected.Parameters, func(name string, _ any) bool { return IsRegistryParameter(r.Resource.ID.Type(), name) })
	return selected
}
