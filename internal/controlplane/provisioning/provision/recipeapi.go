package provision

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// A recipe may create control plane resources as well as Kubernetes objects. Each one is written by a child of
// the recipe's operation, is tagged with the resource that the recipe runs for, and is deleted with that
// resource.

// RecipeAPI returns the resource API for the job's recipe, the ID of the run, and its seed.
func (c *Controller) RecipeAPI(job *worker.Job) (extension.ResourceAPI, string, []byte, error) {
	if c.provider.AuthorizeRecipe == nil {
		return nil, "", nil, nil
	}
	seed, err := c.provider.OpenRandom(job.Resource, store.InputsSecret)
	if err != nil {
		return nil, "", nil, err
	}
	owner := job.Resource
	status, err := resource.ReadStatus(owner)
	if err != nil {
		return nil, "", nil, err
	}
	api := c.provider.API(resource.APIOptions{
		Operation: job.Operation.ID, Owner: owner.ID, WatchOperation: c.provider.WatchOperation,
		Move: status.Moving && job.Operation.Kind == core.KindWrite, Leader: &owner,
		Requester: resource.Requester{Namespace: cmp.Or(owner.Owner.ClusterNamespace(), status.Home), Inventory: owner.ID},
		Drift:     writeOf(job.Operation.Kind, status).ForMembers(owner.Tags),
		SystemData: core.SystemData{
			CreatedBy: owner.ID.String(), CreatedByType: "Application", LastModifiedBy: owner.ID.String(), LastModifiedByType: "Application",
		},
		Allow: func(ctx context.Context, a resource.Access, id core.ID, properties map[string]any) error {
			if id.Equal(owner.ID) && a != resource.AccessRead {
				return core.Errorf(core.CodeConflict,
					"a recipe cannot write %s, the resource that it runs for: return the values as outputs instead", id).WithTarget(id.String())
			}
			if a == resource.AccessWrite {
				if err := c.checkDepth(ctx, job.Operation); err != nil {
					return err
				}
			}
			return c.provider.AuthorizeRecipe(ctx, owner, a, id, properties)
		},
	})
	return api, job.Operation.ID, seed, nil
}

// checkDepth returns an error if op is nested MaxRecipeDepth or more levels deep.
func (c *Controller) checkDepth(ctx context.Context, op core.Operation) error {
	for range resource.MaxRecipeDepth {
		if op.Parent == "" {
			return nil
		}
		parent, err := c.provider.Store.Operation(ctx, op.Parent)
		if core.IsCode(err, core.CodeNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		op = parent
	}
	return core.Errorf(core.CodeConflict,
		"recipes are nested %d levels deep: check for a recipe that recursively creates a resource of its own type", resource.MaxRecipeDepth)
}

// StateOf returns the state of a resource's recipe. Without a leased operation, it is read-only.
func (c *Controller) StateOf(id core.ID, leased *core.Operation) recipe.StateStore {
	state := seal.Attachments{Sealer: c.provider.Sealer, Store: c.provider.Store, Resource: id}
	if leased != nil {
		state.Operation, state.Fence = leased.ID, leased.Fence
	}
	return state
}
