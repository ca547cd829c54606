package deployment

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// nestedStartCheck returns a function that checks whether a nested deployment may start. The caller must be
// allowed to deploy to the group that stores its history, and no deployment of that name may be running.
func (s *Service) nestedStartCheck(actor Actor) func(ctx context.Context, id core.ID) error {
	return func(ctx context.Context, id core.ID) error {
		if !IsDeployment(id) {
			return nil
		}
		if err := checkName(id); err != nil {
			return err
		}
		if err := s.allow(ctx, actor, auth.Act{Verb: auth.Write, ID: id, Operation: actor.Operation}); err != nil {
			return err
		}
		if _, _, err := s.o.Store.Get(ctx, id.Scope()); err != nil {
			return err
		}
		stored, live, err := s.o.Store.Get(ctx, id)
		switch {
		case core.IsCode(err, core.CodeNotFound):
			return nil
		case err != nil:
			return err
		case live != nil:
			return activeError(id, live.ID)
		}
		f, err := readSpec(stored)
		if err != nil || f.Root == "" || f.Operation == actor.Operation || stored.State.Terminal() {
			return err
		}
		state, err := s.rootState(ctx, stored, f) // The row is nested in another deployment, which may still be running.
		if err == nil && !state.Terminal() {
			return activeError(id, f.Operation)
		}
		return err
	}
}

// claimingAPI ensures that each control-plane resource has one manager. A deployment cannot write a resource
// that a recipe created, and a stack cannot adopt or delete a resource of another stack. A stack claims a
// resource in its journal before creating it ([stackSession.SaveOutputs]), so only one of two concurrent stacks gets
// the claim.
type claimingAPI struct {
	extension.ResourceAPI
	s     *Service
	stack core.ID
}

// Put implements [extension.ResourceAPI]. A stack may write only the resources that it has claimed.
func (c *claimingAPI) Put(
	ctx context.Context, id core.ID, apiVersion string, body map[string]any, patch bool,
) (map[string]any, string, error) {
	if !c.stack.IsZero() {
		claimant, err := c.s.o.Store.Claimant(ctx, id)
		if err != nil {
			return nil, "", err
		}
		if claimant.IsZero() {
			return nil, "", core.Errorf(core.CodeConflict, "%s belonged to another stack when this update was planned and is now "+
				"unmanaged: apply the stack again", id).WithTarget(id.String())
		}
	}
	return c.ResourceAPI.Put(ctx, id, apiVersion, body, patch) // This calls checkOwner.
}

// Examine implements [extension.ResourceAPI]. A stack leaves a resource that another stack now manages.
func (c *claimingAPI) Examine(ctx context.Context, id core.ID, q extension.Inquiry) (extension.Finding, error) {
	f, refusal := c.ResourceAPI.Examine(ctx, id, q)
	if c.stack.IsZero() || refusal != nil && !core.IsCode(refusal, core.CodeDeletionRefused) {
		return f, refusal
	}
	claimant, err := c.s.o.Store.Claimant(ctx, id)
	if err != nil || claimant.IsZero() || claimant.Equal(c.stack) {
		return f, cmp.Or(err, refusal)
	}
	f.Keep = deletion.OwnedBy(claimant.String())
	return f, nil
}

// checkOwner rejects a write to a resource that belongs to a recipe or to another stack.
func (c *claimingAPI) checkOwner(ctx context.Context, id core.ID) error {
	stored, _, err := c.s.o.Store.Get(ctx, id)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	owner := stored.Tags[resource.OwnerTag]
	if owner == "" && !c.stack.IsZero() { // A plain deployment may modify a stack's resource without taking it over.
		claimant, err := c.s.o.Store.Claimant(ctx, id)
		switch {
		case err != nil:
			return err
		case !claimant.IsZero() && !claimant.Equal(c.stack):
			owner = claimant.String()
		}
	}
	if owner != "" {
		return core.Errorf(core.CodeConflict, "%s belongs to %s: %s. Another application can have the same names in a group of its own (-g)",
			id, owner, extension.AdviceForOwned(owner)).WithTarget(id.String()).WithInfo(extension.InfoOwner, owner)
	}
	return nil
}
