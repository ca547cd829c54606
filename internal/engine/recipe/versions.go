package recipe

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/recipes"
)

// A registration of builtin:NAME without a digest follows the server. Its recipe set records which version it runs, so that an upgrade
// changes nothing at once. A rollout then brings it to the server's version.

// Version says which templates a registration that follows the server runs. All are paths with digests.
type Version struct {
	Path string `json:"path"`
	// Kept holds the resources that stay on an earlier template, by their keys.
	Kept map[string]Kept `json:"kept,omitempty"`
}

// Kept describes a resource that a rollout has left unchanged.
type Kept struct {
	ID   core.ID `json:"id"`
	Path string  `json:"path"`
	// Reason says what the later template would do to it.
	Reason string `json:"reason"`
}

// PathOf returns the template that a resource runs.
func (v Version) PathOf(id core.ID) string { return cmp.Or(v.Kept[id.Key()].Path, v.Path) }

// Versions holds the [Version] of each registration that follows the server, by its [RegistrationKey]. The status of an environment or
// a recipe pack stores it as versions.
type Versions map[string]Version

// VersionsOf returns the versions of an environment or a recipe pack. The caller must not change them.
func VersionsOf(recipeSet core.Resource) Versions {
	if len(recipeSet.Status) == 0 {
		return nil
	}
	versions, _ := versionsInStatus(recipeSet.Status) // Whoever reads the whole status reports an unreadable one.
	return versions
}

var versionsInStatus = document.Memoize(func(text []byte) (Versions, error) {
	var status struct {
		Versions Versions `json:"versions"`
	}
	err := json.Unmarshal(text, &status)
	return status.Versions, err
})

// VersionsAfter returns the record for the write of an environment or a recipe pack. A registration that has named the same recipe
// before, also with a digest, stays on its version until a rollout. Any other gets that of the server.
func VersionsAfter(stored, next core.Resource) Versions {
	before, versions := ownRegistrations(stored), Versions{}
	for key, d := range ownRegistrations(next) {
		switch earlier := before[key]; {
		case !recipes.Follows(d.Path):
		case earlier.Path == d.Path && earlier.version.Path != "":
			versions[key] = earlier.version
		case earlier.Path != d.Path && recipes.Unpinned(earlier.Path) == d.Path:
			versions[key] = Version{Path: earlier.Path}
		default:
			versions[key] = Version{Path: recipes.Pinned(d.Path)}
		}
	}
	return versions
}

// ownRegistrations returns the recipes of an environment without those of its packs, or the recipes of a pack, by their keys.
func ownRegistrations(recipeSet core.Resource) map[string]Definition {
	all := map[string]Definition{}
	for resourceType, byName := range Registered(context.Background(), recipeSet, nil, NoPacks) { // It reads nothing.
		for name, d := range byName {
			all[RegistrationKey(resourceType, name)] = d
		}
	}
	return all
}

// runBy returns the definition with the template that a resource runs. The zero ID means a new resource.
func (d Definition) runBy(id core.ID) Definition {
	if recipes.Follows(d.Path) {
		d.Path = cmp.Or(d.version.PathOf(id), recipes.Pinned(d.Path))
	}
	return d
}
