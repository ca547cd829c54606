package resolve

import (
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core/schema/outline"
)

// Type is a type that is registered in the control plane.
type Type struct {
	Name string `json:"name"`
	arm.ResourceType
}

// Argument implements [ui.Named].
func (t Type) Argument() string { return t.Name }

// Versions returns the API versions of the type, sorted by name.
func (t Type) Versions() []string { return slices.Sorted(maps.Keys(t.APIVersions)) }

// Version returns the API version to use in requests: the default version, or else the newest.
func (t Type) Version() string {
	if t.DefaultAPIVersion != "" {
		return t.DefaultAPIVersion
	}
	if all := t.Versions(); len(all) > 0 {
		return all[len(all)-1]
	}
	return setup.CoreVersion
}

// Outline returns the outline of the schema of [Type.Version]. It is zero if the server returns no schema.
func (t Type) Outline() outline.Outline {
	o, _ := outline.Read(t.APIVersions[t.Version()].Schema)
	return o
}

// TypesOf returns the types of a resource provider, sorted by name.
func TypesOf(p arm.Provider) []Type {
	var types []Type
	for _, name := range slices.Sorted(maps.Keys(p.ResourceTypes)) {
		types = append(types, Type{Name: p.Name + "/" + name, ResourceType: p.ResourceTypes[name]})
	}
	return types
}
