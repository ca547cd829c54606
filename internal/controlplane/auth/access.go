package auth

import (
	"slices"
	"strings"
)

// want is what a request asks for, as its route's [Right] says.
type want struct {
	Access
	// operation names the operation whose resource decides, in place of ID.
	operation string
	// body says that the body may name owners and other resources.
	body bool
	// stream says that the answer lasts.
	stream bool
}

// membersPaths are the first segments of the routes of organizations, projects
// and services, whose errors are flat.
var membersPaths = []string{"organizations", "projects", "services", "installation", "auth"}

// MembersPath reports whether a path, taken apart, is one where membership
// decides.
func MembersPath(segments []string) bool {
	return len(segments) > 0 && slices.Contains(membersPaths, strings.ToLower(segments[0]))
}

// governed are the types that decide over others: with whose rights recipes
// run, which recipes those are, and who may do what. All of System.* is, too.
var governed = []string{
	"applications.core/environments", "radius.core/environments", "radius.core/recipepacks",
	"radius.core/terraformsettings", "radius.core/bicepsettings",
	"radial.services/organizations", "radial.services/projects", "radial.services/retirednames",
}

// Governs reports whether a type decides over others: to write it takes Govern.
func Governs(resourceType string) bool { return isGoverned(resourceType) }

func isGoverned(resourceType string) bool {
	t := strings.ToLower(resourceType)
	return strings.HasPrefix(t, "system.") || slices.Contains(governed, t)
}
