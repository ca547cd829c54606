package resource

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"maps"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// A recipe may create control plane resources as well as Kubernetes objects. Each one is written by a child of
// the recipe's operation, is tagged with the resource that the recipe runs for, and is deleted with that
// resource.

// maxRecipeDepth limits the nesting of recipes that create resources with recipes. Deeper nesting is treated as
// infinite recursion.
const maxRecipeDepth = 8

// sealSeed stores the secret from which a recipe derives generated values, so that they are the same in every
// attempt. The seed is removed when the operation finishes.
func (p *Provider) sealSeed(r *core.Resource) error { return p.sealRandom(r, store.InputsSecret) }

// sealRandom adds a secret of 32 random bytes to r.
func (p *Provider) sealRandom(r *core.Resource, name string) error {
	random := make([]byte, 32)
	_, _ = rand.Read(random) // It never fails.
	sealed, err := p.opts.Sealer.Seal(r.ID, seal.SecretPath(name), base64.StdEncoding.EncodeToString(random))
	if err != nil {
		return err
	}
	secrets := make(map[string]json.RawMessage, len(r.Secrets)+1)
	maps.Copy(secrets, r.Secrets)
	secrets[name] = sealed
	r.Secrets = secrets
	return nil
}

// openRandom returns the secret that sealRandom stored, or nil if there is none.
func (p *Provider) openRandom(r core.Resource, name string) ([]byte, error) {
	sealed, ok := r.Secrets[name]
	if !ok {
		return nil, nil
	}
	v, err := p.openSecret(r.ID, name, sealed)
	if err != nil {
		return nil, err
	}
	text, _ := v.(string)
	random, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot read secret %s of %s", name, r.ID)
	}
	return random, nil
}

// recipeAPI returns the resource API for the job's recipe, the ID of the run, and its seed.
func (c *Controller) recipeAPI(job *worker.Job) (extension.ResourceAPI, string, []byte, error) {
	if c.provider.opts.AuthorizeRecipe == nil {
		return nil, "", nil, nil
	}
	seed, err := c.provider.openRandom(job.Resource, store.InputsSecret)
	if err != nil {
		return nil, "", nil, err
	}
	owner, leader := job.Resource, positionOf(job.Resource)
	status, err := ReadStatus(owner)
	if err != nil {
		return nil, "", nil, err
	}
	api := c.provider.API(APIOptions{
		Operation: job.Operation.ID, Owner: owner.ID, WatchOperation: c.provider.opts.WatchOperation,
		Move: status.Moving && job.Operation.Kind == core.KindWrite, leader: &leader,
		SystemData: core.SystemData{
			CreatedBy: owner.ID.String(), CreatedByType: "Application", LastModifiedBy: owner.ID.String(), LastModifiedByType: "Application",
		},
		Allow: func(ctx context.Context, a Access, id core.ID, properties map[string]any) error {
			if id.Equal(owner.ID) && a != AccessRead {
				return core.Errorf(core.CodeConflict,
					"a recipe cannot write %s, the resource that it runs for: return the values as outputs instead", id).WithTarget(id.String())
			}
			if a == AccessWrite {
				if err := c.checkDepth(ctx, job.Operation); err != nil {
					return err
				}
			}
			return c.provider.opts.AuthorizeRecipe(ctx, owner, a, id, properties)
		},
	})
	return api, job.Operation.ID, seed, nil
}

// checkDepth returns an error if op is nested maxRecipeDepth or more levels deep.
func (c *Controller) checkDepth(ctx context.Context, op core.Operation) error {
	for range maxRecipeDepth {
		if op.Parent == "" {
			return nil
		}
		parent, err := c.provider.opts.Store.Operation(ctx, op.Parent)
		if core.IsCode(err, core.CodeNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		op = parent
	}
	return core.Errorf(core.CodeConflict,
		"recipes are nested %d levels deep: check for a recipe that recursively creates a resource of its own type", maxRecipeDepth)
}
