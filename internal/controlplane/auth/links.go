package auth

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// Link is another resource that a body names, and what naming it takes.
type Link struct {
	at string
	Access
}

// readLinks are the properties whose ids only have to be readable: what a
// resource belongs to or is made of. Any other id may bring the resource's
// secrets with it, as a connection does.
var readLinks = []string{"environment", "application", "recipepacks", "terraformsettings", "bicepsettings", "resources", "scope"}

// Links are the ids of other resources of ours in properties.
func Links(properties map[string]any) (out []Link) {
	var walk func(at string, verb Verb, v any)
	walk = func(at string, verb Verb, v any) {
		switch v := v.(type) {
		case string:
			if len(v) > len("/planes/") && strings.EqualFold(v[:len("/planes/")], "/planes/") {
				if id, err := core.ParseID(v); err == nil && strings.EqualFold(id.Plane.Type, "radius") {
					out = append(out, Link{at, Access{verb, id}})
				}
			}
		case []any:
			for _, e := range v {
				walk(at, verb, e)
			}
		case map[string]any:
			for _, e := range v {
				walk(at, verb, e)
			}
		}
	}
	for name, value := range properties {
		verb := Secrets
		if slices.Contains(readLinks, strings.ToLower(name)) {
			verb = Read
		}
		walk("properties."+name, verb, value)
	}
	slices.SortFunc(out, func(a, b Link) int { return strings.Compare(a.at+" "+a.ID.Key(), b.at+" "+b.ID.Key()) })
	return out
}
