package driftpolicy

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// Write is what the write of a resource or a stack adds to its policy.
type Write struct {
	// Force asks that the run of this write take the fields that others have changed.
	Force bool `json:"force,omitempty"`
	// Ignore holds the ignored fields of the stack or the recipe that writes, as in [radapp.AnnotationDriftIgnore].
	Ignore string `json:"ignore,omitempty"`
}

// ForMembers returns what a resource or a stack with the given tags passes on to the resources that its template writes.
func (w Write) ForMembers(tags map[string]string) Write {
	return Write{
		Force:  w.Force || forces(tags) || modeOf(tags[radapp.AnnotationDrift]) == arm.DriftModeRepair,
		Ignore: strings.Trim(w.Ignore+","+tags[radapp.AnnotationDriftIgnore], ","),
	}
}

// With returns the policy with what a write adds.
func (p Policy) With(w Write) Policy {
	rules, _ := parseRules(w.Ignore)
	p.Force, p.Ignore = p.Force || w.Force, slices.Concat(p.Ignore, rules)
	return p
}

// Conflicts returns what a run does about the fields that others have changed. scaled is as in [extension.Conflicts].
func (p Policy) Conflicts(scaled []string) extension.Conflicts {
	c := extension.Conflicts{Force: p.Force, Repair: p.Mode == arm.DriftModeRepair, Scaled: scaled}
	if len(p.Ignore) > 0 {
		c.Ignored = func(object core.ID, pointer string) bool { return p.Ignores(ObjectOf(object), pointer) }
	}
	return c
}

// ObjectOf returns the object that a [core.KubernetesID] or an [azureid.Parse] names.
func ObjectOf(id core.ID) Target {
	if armID, ok := azureid.ARMID(id); ok {
		kind, _ := azureid.Name(armID)
		return Target{Kind: kind, Name: id.Name()}
	}
	t := Target{Group: id.APIGroup(), Kind: id.Types[0].Type, Name: id.Name()}
	if len(id.Scopes) > 0 {
		t.Namespace = id.Scopes[0].Name
	}
	return t
}
