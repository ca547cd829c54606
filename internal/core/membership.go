package core

import "strings"

// IsApplication reports whether resourceType is the application type of either API generation.
func IsApplication(resourceType string) bool { return isCoreType(resourceType, "applications") }

// IsEnvironment reports whether resourceType is the environment type of either API generation.
func IsEnvironment(resourceType string) bool { return isCoreType(resourceType, "environments") }

func isCoreType(resourceType, name string) bool {
	namespace, rest, _ := strings.Cut(resourceType, "/")
	return strings.EqualFold(rest, name) && (strings.EqualFold(namespace, "Applications.Core") || strings.EqualFold(namespace, "Radius.Core"))
}
