package resource

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
)

// CheckCompatible returns an error if a resource stored under the current definition of a type version is incompatible
// with the next definition. Defaults are applied first, because the next write fills them in. The sensitivity
// of a stored value must not change: the value would remain in plaintext, or remain sealed with nothing to open
// it.
//
// The error contains schema paths but never values.
func (p *Provider) CheckCompatible(r core.Resource, current, next *manifest.TypeVersion) error {
	props, err := p.Plaintext(r, current)
	if err != nil {
		return err
	}
	before, err := sensitivePaths(props, current)
	if err != nil {
		return err
	}
	after, err := sensitivePaths(props, next)
	if err != nil {
		return err
	}
	if changed := symmetricDifference(before, after); len(changed) > 0 {
		return core.Errorf(core.CodeInvalidContent, "Schema validation failed: cannot change whether properties.%s is sensitive "+
			"while a value is stored", strings.Join(changed, ", properties."))
	}
	if next.Schema == nil {
		return nil
	}
	next.Schema.ApplyDefaults(props)
	return next.Schema.Validate(props)
}

// sensitivePaths returns the schema paths at which props has a sensitive value.
func sensitivePaths(props map[string]any, tv *manifest.TypeVersion) (map[string]bool, error) {
	paths := map[string]bool{}
	if tv == nil || tv.Schema == nil {
		return paths, nil
	}
	err := tv.Schema.WalkSensitive(props, func(path string, v any) (any, error) {
		if v != nil {
			paths[path] = true
		}
		return v, nil
	})
	return paths, err
}

// symmetricDifference returns the sorted keys that are in exactly one of the two sets.
func symmetricDifference(a, b map[string]bool) []string {
	var out []string
	for k := range a {
		if !b[k] {
			out = append(out, k)
		}
	}
	for k := range b {
		if !a[k] {
			out = append(out, k)
		}
	}
	slices.Sort(out)
	return out
}
