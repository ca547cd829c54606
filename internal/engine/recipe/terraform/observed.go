package terraform

import (
	"context"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// A resource cannot refer to itself, so a module cannot add to what others have set unless a data source reads that. A module that
// declares observedVariable gets the refreshed attributes of its resources there, by their addresses.
const observedVariable = "radial_observed"

// observes reports whether the run applies or previews a module that declares [observedVariable].
func (w *workspace) observes() bool {
	if w.module == nil {
		return false
	}
	_, declared := w.module.Variables[observedVariable]
	return declared
}

// planWithObserved plans until the module has been given every resource that its plan finds. What the module is given may make it import
// another.
func (w *workspace) planWithObserved(ctx context.Context) ([]byte, error) {
	observed := object{}
	for {
		err := w.editRoot(func(root *rootModule) error {
			if call, ok := root.Module[moduleName].(object); ok {
				call[observedVariable] = observed
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		plan, err := w.planOnce(ctx, core.CodeRecipeDeployment)
		if err != nil {
			return nil, err
		}

		known := len(observed)
		maps.Copy(observed, readObserved(plan))
		if len(observed) == known {
			return plan, nil
		}
		w.log(ctx, "planning again with the present settings of the resources")
	}
}

// readObserved returns the argument for [observedVariable] with the resources that exist before a plan is applied.
func readObserved(plan []byte) object {
	observed := object{}
	for _, r := range existingResources(plan) {
		attributes := object{}
		for name, value := range r.Change.Before {
			attributes[name] = literal(value)
			if isFlagged(r.Change.BeforeSensitive, "/"+name) {
				attributes[name] = "${sensitive(jsondecode(" + quote(string(jsonvalue.MustEncode(value))) + "))}"
			}
		}
		observed[literal(strings.TrimPrefix(r.Address, modulePrefix)).(string)] = attributes
	}
	return observed
}

// existingResources returns the changes of the managed resources that the refresh and the imports of a plan have found.
func existingResources(raw []byte) (found []resourceChange) {
	var plan struct {
		Changes []resourceChange `json:"resource_changes"`
	}
	_ = document.Unmarshal(raw, &plan) // The program has written it.
	for _, r := range plan.Changes {
		if r.Mode == "managed" && r.Change.Before != nil {
			found = append(found, r)
		}
	}
	return found
}
