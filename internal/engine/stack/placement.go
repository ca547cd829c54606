package stack

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// placementParameters are the parameters whose values a stack keeps between updates.
var placementParameters = []string{"environment", "application"}

// Placement holds the values of a stack's parameters "environment" and "application", by their names in lower case.
type Placement map[string]string

// PlacementOf returns the placement in the parameters of a stack, whose secure values must have been removed.
func PlacementOf(parameters map[string]arm.TypedValue) Placement {
	placement := Placement{}
	for name, parameter := range parameters {
		for _, kept := range placementParameters {
			if value, _ := parameter.Value.(string); value != "" && strings.EqualFold(name, kept) {
				placement[kept] = value
			}
		}
	}
	return placement
}

// parameters is the inverse of [PlacementOf].
func (p Placement) parameters() map[string]arm.TypedValue {
	if len(p) == 0 {
		return nil
	}
	parameters := map[string]arm.TypedValue{}
	for name, value := range p {
		parameters[name] = arm.TypedValue{Type: "string", Value: value}
	}
	return parameters
}

// CheckMove rejects an update that gives a stack with resources another environment or application. Resources whose
// names or namespaces derive from these values would count as removed from the template, and be deleted.
func (r Record) CheckMove(next Placement) error {
	for _, name := range placementParameters {
		from, to := r.Placement[name], next[name]
		if len(r.Resources) == 0 || from == "" || to == "" || strings.EqualFold(from, to) {
			continue
		}
		return core.Errorf(core.CodeMoveRefused, "stack %s has the %s %.300q, and this request would move it to %.300q, which can delete "+
			"its objects and their data. To keep both, use a resource group of its own (-g). "+
			"To move it, use --move (in the API, ?move=true)", r.ID.Name(), name, from, to).WithTarget(r.ID.String())
	}
	return nil
}
