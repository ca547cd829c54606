package terraform

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/platform/unpack"
	"github.com/radial-project/radial/internal/text/document"
)

// A module's import blocks can find what an interrupted apply has created, but a destroy ignores them, and an apply would create all
// that is missing. A deletion therefore only plans, and takes the imported resources from the state inside the plan file.

const (
	// priorStateEntry is the entry of a plan file that has the state after the refresh and the imports.
	priorStateEntry = "tfstate"
	maxPlanFile     = 128 << 20
)

// importableCreations returns the addresses of what a plan creates outside Kubernetes and an import block could find. A resource that
// the plan imports is not among them, because it has existed before.
func importableCreations(changes []change.Change, imports []module.Import) (addresses []string) {
	for _, c := range changes {
		importable := slices.ContainsFunc(imports, func(i module.Import) bool { return beforeIndex(i.To) == beforeIndex(c.Address) })
		if importable && (c.Action == change.Create || c.Action == change.Replace) && !dataloss.IsInCluster(c.Address) {
			addresses = append(addresses, modulePrefix+c.Address)
		}
	}
	return addresses
}

func beforeIndex(address string) string {
	before, _, _ := strings.Cut(address, "[")
	return before
}

// ImportPending implements [recipe.Workspaces].
func (d *Driver) ImportPending(ctx context.Context, q recipe.Deletion) error {
	return d.o.State.ImportPending(ctx, q, func(ctx context.Context, s *tfstate.Session, addresses []string) (found []byte, err error) {
		err = d.inStoredWorkspace(ctx, q, s, func(w *workspace) (err error) {
			found, err = w.findPending(ctx, addresses)
			return err
		})
		if core.IsCode(err, core.CodeRecipeDeployment) {
			return nil, core.Errorf(core.CodeRecipeDeletion, "cannot look for what an unfinished run may have created. Repeat the deletion, "+
				"or run `radial resource forget %s` to leave that behind: %w", q.Owner, err)
		}
		return found, err
	})
}

func (w *workspace) findPending(ctx context.Context, addresses []string) ([]byte, error) {
	w.log(ctx, "looking for "+strings.Join(addresses, ", ")+" of an unfinished run, with a plan that is not applied")
	if err := w.dir.WriteFile(importsFile, w.Imports, 0o600); err != nil {
		return nil, dirError(err)
	}
	raw, err := w.plan(ctx)
	if err != nil {
		return nil, err
	}

	var plan struct {
		Changes []resourceChange `json:"resource_changes"`
	}
	var prior struct{ Resources []object }
	state, err := w.priorState()
	if err != nil {
		return nil, core.Errorf(core.CodeRecipeDeployment, "cannot read the plan file: %w", err)
	}
	if document.Unmarshal(raw, &plan) != nil || document.Unmarshal(state, &prior) != nil {
		return nil, core.Errorf(core.CodeRecipeDeployment, "the program wrote a plan in an unknown format")
	}

	if found := pendingResources(prior.Resources, plan.Changes, addresses); len(found) > 0 {
		return json.Marshal(found)
	}
	return nil, nil
}

func (w *workspace) priorState() ([]byte, error) {
	archive, err := w.dir.ReadLimited(planFile, maxPlanFile)
	if err != nil {
		return nil, err
	}
	for e, err := range unpack.Any(archive, unpack.UpTo(maxPlanFile)) {
		if err != nil {
			return nil, err
		}
		if e.Path == priorStateEntry {
			return e.ReadAll()
		}
	}
	return nil, errors.New("it has no state")
}

// pendingResources returns the resources of a plan's prior state that have a pending instance, without their other imported instances.
func pendingResources(resources []object, changes []resourceChange, pending []string) (found []object) {
	for _, resource := range resources {
		var kept []any
		hasPending := false
		instances, _ := resource["instances"].([]any)
		for _, item := range instances {
			instance, _ := item.(object)
			c := changeOf(resource, instance, changes)
			if slices.Contains(pending, c.Address) {
				hasPending = true
				c.setArguments(instance)
			} else if c.Change.Importing != nil {
				continue
			}
			kept = append(kept, instance)
		}

		if hasPending {
			resource["instances"] = kept
			found = append(found, resource)
		}
	}
	return found
}

// changeOf returns the change of a current instance in a state, or zero.
func changeOf(resource, instance object, changes []resourceChange) resourceChange {
	for _, c := range changes {
		sameResource := resource["module"] == c.Module && resource["mode"] == c.Mode && resource["type"] == c.Type && resource["name"] == c.Name
		if sameResource && instance["index_key"] == c.Index && instance["deposed"] == nil {
			return c
		}
	}
	return resourceChange{}
}

// setArguments gives an instance the scalar arguments with which it was created. A destroy reads arguments such as skip_final_snapshot
// from the state, where an import leaves the provider's defaults. The next refresh corrects those that the cloud stores.
func (r resourceChange) setArguments(instance object) {
	attributes, _ := instance["attributes"].(object)
	if attributes == nil || r.Type == "terraform_data" { // A state stores the untyped arguments of that type in another form.
		return
	}

	identifying := r.paths(change.Replace)
	for name, value := range r.Change.After {
		switch value.(type) {
		case bool, string, json.Number:
			if _, untyped := attributes[name].(object); !untyped && !slices.Contains(identifying, name) {
				attributes[name] = value
			}
		}
	}
}
