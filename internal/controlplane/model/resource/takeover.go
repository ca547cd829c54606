package resource

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// checkTakeover checks a write that gives a stored resource another owner. Editing an owner asks for a move, but a new owner gets
// the resource only where it is.
func (w *write) checkTakeover(ctx context.Context) error {
	stored, next := w.Stored, w.Write.Resource
	detached := stored.Owner.IsZero() && w.body.Replaces == arm.NoOwner
	replaced := !stored.Owner.IsZero() && stored.Owner.UID != next.Owner.UID
	if w.Missing() || next.Owner.IsZero() || (!detached && !replaced) {
		return nil
	}

	if detached {
		if err := w.p.checkDetached(ctx, stored, core.CodeNameConflict); err != nil {
			return err
		}
	}
	if err := w.checkTakeBack(ctx); err != nil {
		return err
	}
	if w.req.Move {
		return nil
	}

	if m := (move{positionOf(stored), positionOf(next)}); m.changesMembership() && (detached || IsRetained(stored)) {
		return core.Errorf(core.CodeMoveRefused, "%s is retained or detached, and this request would move it %s: "+
			"to reuse it, request the same environment and application; otherwise use another name",
			stored.ID, m.describe(w.req.Visible)).WithTarget(stored.ID.String())
	}
	if replaced && w.body.Replaces != stored.Owner.UID {
		return nil // The store refuses the write, and names the owner.
	}
	return w.p.checkSameNamespace(ctx, stored, next.Owner)
}

// checkDetached returns an error with the given code if a stack or a recipe manages a resource.
func (p *Provider) checkDetached(ctx context.Context, r core.Resource, code core.Code) error {
	claimant, err := p.Store.Claimant(ctx, r.ID)
	if err != nil {
		return err
	}

	var siblings []core.Output
	if parent, invalid := core.ParseID(r.Tags[OwnerTag]); invalid == nil {
		if siblings, err = p.Store.Outputs(ctx, parent); err != nil {
			return err
		}
	}
	if claimant.IsZero() && !slices.ContainsFunc(siblings, func(o core.Output) bool { return o.Managed && o.ID.Equal(r.ID) }) {
		return nil
	}

	return core.Errorf(code, "%s is still managed by a stack or a recipe: detach it there first "+
		"(--action-on-unmanage detach, or deletionPolicy: Retain in a DeploymentTemplate)", r.ID).WithTarget(r.ID.String())
}

// checkSameNamespace refuses an owner in whose namespace the recipe would make its objects anew, and then delete the present ones.
func (p *Provider) checkSameNamespace(ctx context.Context, stored core.Resource, owner core.Owner) error {
	outputs, err := p.Store.Outputs(ctx, stored.ID)
	hasData := slices.ContainsFunc(outputs, IsManaged) && !p.DriverOf(stored.ID).Stateless
	if err != nil || (!hasData && !IsRetained(stored)) {
		return err
	}

	location, err := p.locationOf(ctx, stored)
	if err != nil || strings.EqualFold(location, ownerLocation(owner)) {
		return err
	}
	return core.Errorf(core.CodeMoveRefused, "%s has its objects in another namespace than %s, and taking it over would delete them and "+
		"their data: create this object in their namespace, or use another name or application", stored.ID, owner.Namespace).
		WithTarget(stored.ID.String())
}

// locationOf returns where the outputs of a resource are, or "" if that is not known.
func (p *Provider) locationOf(ctx context.Context, r core.Resource) (string, error) {
	if !r.Owner.IsZero() {
		return ownerLocation(r.Owner), nil
	}

	status, err := ReadStatus(r)
	if err != nil {
		return "", err
	}
	if status.Inputs != nil && status.Inputs.Location != "" {
		return status.Inputs.Location, nil
	}
	return p.locate(ctx, positionOf(r), p.storedParent)
}

func ownerLocation(o core.Owner) string {
	return recipe.Location(extension.Scope{Cluster: o.Cluster, Namespace: o.Namespace})
}
