package auth

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Link is a reference from a request body to another resource, with the access that it requires.
type Link struct {
	property string
	Access
}

// readOnlyLinks are the properties whose ids only have to be readable, because they name a resource's parents
// or components. Any other reference may expose the secrets of its target, as a connection does. A recipe pack does so only
// if it has sealed parameters, which package confine checks.
var readOnlyLinks = []string{"environment", "application", "recipepacks", "resources", "scope"}

// Links returns the references in properties to resources of a Radius plane, sorted by property and id.
func Links(properties map[string]any) (out []Link) {
	var walk func(property string, verb Verb, v any)
	walk = func(property string, verb Verb, v any) {
		switch v := v.(type) {
		case string:
			if len(v) > len("/planes/") && strings.EqualFold(v[:len("/planes/")], "/planes/") {
				if id, err := core.ParseID(v); err == nil && strings.EqualFold(id.Plane.Type, "radius") {
					out = append(out, Link{property, Access{verb, id}})
				}
			}
		case []any:
			for _, e := range v {
				walk(property, verb, e)
			}
		case map[string]any:
			for _, e := range v {
				walk(property, verb, e)
			}
		}
	}
	for name, value := range properties {
		verb := Secrets
		if slices.Contains(readOnlyLinks, strings.ToLower(name)) {
			verb = Read
		}
		walk("properties."+name, verb, value)
	}
	slices.SortFunc(out, func(a, b Link) int { return strings.Compare(a.property+" "+a.ID.Key(), b.property+" "+b.ID.Key()) })
	return out
}
