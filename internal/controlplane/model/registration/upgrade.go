package registration

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/recipes"
)

// Following returns the versions of the registrations in a recipe set that follow the server.
func (c Registrations) Following(recipeSet core.Resource) map[arm.RecipeRef]recipe.Version {
	following, versions := map[arm.RecipeRef]recipe.Version{}, recipe.VersionsOf(recipeSet)
	for resourceType, byName := range recipe.Registered(context.Background(), recipeSet, nil, recipe.NoPacks) { // It reads nothing.
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			if version, follows := versions[recipe.RegistrationKey(resourceType, name)]; follows {
				following[c.canonicalRecipe(arm.RecipeRef{ResourceType: resourceType, Name: name})] = version
			}
		}
	}
	return following
}

// ProposeUpgrade returns the change that brings a registration to the server's template. The runs keep the rights of those who have
// registered the recipe. The change is empty if the registration does not follow the server.
func (c Registrations) ProposeUpgrade(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) (Proposal, error) {
	stored, _, err := c.provider.Store.Get(ctx, recipeSet)
	if err != nil {
		return Proposal{}, err
	}
	status, err := resource.ReadStatus(stored)
	if err != nil {
		return Proposal{}, err
	}
	entry, err := c.storedRegistration(stored, ref)
	if err != nil {
		return Proposal{}, err
	}
	if entry.version.Path == "" {
		return Proposal{Empty: true}, nil
	}

	proposal := Proposal{
		RecipeSet: stored.ID, Change: arm.RecipeChange{RecipeRef: ref}, Version: recipes.Pinned(entry.version.Path),
		IsUpgrade: true, Current: true, Authorship: status.Authorship,
	}
	proposal.Empty = entry.runsOnly(proposal.Version)
	proposal.describe(entry)
	return proposal, nil
}

// recordVersion stores in the write that completes a rollout which templates its registration runs from now on.
func (c Registrations) recordVersion(r *LoadedRollout, proposal Proposal, next core.Resource) error {
	r.row.Decoded.Versions = recipe.VersionsAfter(r.row.Resource, next)
	if proposal.Version == "" {
		return nil
	}
	entry, err := c.storedRegistration(next, r.RecipeRef)
	if err != nil {
		return err
	}
	r.row.Decoded.Versions[entry.key] = recipe.Version{Path: proposal.Version, Kept: r.Kept}
	return nil
}
