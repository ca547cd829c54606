package connection

import (
	"maps"
	"strings"
)

// definitionProperties say how a container of either type runs. They include its variables, and a caller needs none of them.
var definitionProperties = []string{
	"autoScaling", "codeReference", "connections", "container", "containers", "extensions", "identity", "platformOptions", "recipe",
	"replicas", "restartPolicy", "runtimes", "volumes",
}

// IsContainer reports whether a resource type is one of the two types of containers.
func IsContainer(resourceType string) bool {
	return strings.EqualFold(resourceType, "Applications.Core/containers") || strings.EqualFold(resourceType, "Radius.Compute/containers")
}

// WithoutDefinition returns what a calling workload gets of a resource's properties or [Values]: all but the definition of a
// container. The argument is not modified.
func WithoutDefinition(resourceType string, properties map[string]any) map[string]any {
	if !IsContainer(resourceType) {
		return properties
	}

	offered := maps.Clone(properties)
	for _, name := range definitionProperties {
		delete(offered, name)
	}
	return offered
}
