package recipeset

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// InUse returns the resources that use recipes which are about to leave an environment or a recipe pack. It warns if it cannot tell.
func InUse(ctx context.Context, cp *cmdutil.ControlPlane, what string, recipeSet core.ID, recipes ...Registered) ui.InUse {
	use := ui.InUse{What: what, Consequence: "They keep running. Another recipe of that type and name provisions them again, " +
		"and without one they cannot be updated."}
	for _, r := range recipes {
		users, err := describeUsers(ctx, cp.Names, recipeSet, arm.RecipeRef{ResourceType: r.ResourceType, Name: r.Name})
		if err != nil {
			cp.Term.PrintLine(fmt.Sprintf("Warning: cannot tell which resources use %s: %v", what, err))
			break
		}
		use.Users = append(use.Users, users...)
	}
	return use
}

func describeUsers(ctx context.Context, res *resolve.Resolver, recipeSet core.ID, ref arm.RecipeRef) (lines []string, _ error) {
	environments, err := EnvironmentsOf(ctx, res, recipeSet, ref)
	if err != nil || len(environments) == 0 {
		return nil, err
	}

	users, err := UsersOf(ctx, res, environments, ref)
	names := res.EnvironmentsOf(ctx, users...)
	for _, r := range users {
		line := ui.NameAndType(r.ID) + " in environment " + names[r.ID]
		if r.Owner != nil {
			line += ", for " + ui.OwnerText(r.Owner)
		}
		lines = append(lines, line)
	}
	return lines, err
}

// ConfirmDetaching names the users of the recipes that an environment gets from some packs, which are given by name or id.
func ConfirmDetaching(ctx context.Context, cp *cmdutil.ControlPlane, env resolve.Resource, packs []string, yes bool) error {
	if len(packs) == 0 {
		return nil
	}

	effective, err := InEffect(ctx, cp.Names, env.Resource)
	if err != nil { // The removal of a pack may be what repairs the environment.
		cp.Term.PrintLine(fmt.Sprintf("Warning: cannot tell which resources use the recipe packs: %v", err))
	}
	for _, pack := range packs {
		recipes := slices.DeleteFunc(slices.Clone(effective.Recipes), func(r Registered) bool {
			return !strings.EqualFold(r.Pack, pack) && !strings.EqualFold(ui.NameFromID(r.Pack), pack)
		})
		what := fmt.Sprintf("recipe pack %q of environment %q", pack, env.Name)
		if err := cp.Term.ConfirmRemoval(yes, InUse(ctx, cp, what, env.ParsedID, recipes...)); err != nil {
			return err
		}
	}
	return nil
}

// ConfirmReplacing names the users of the recipes that a pack has now, and that the next ones, which are keyed by type, leave out.
func ConfirmReplacing(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, next map[string]any, yes bool) error {
	pack, err := ReadPack(ctx, cp.Names, id)
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	} else if err != nil {
		return err
	}

	types := slices.Collect(maps.Keys(next))
	for _, r := range PackRecipes(pack) {
		if slices.ContainsFunc(types, func(name string) bool { return sameType(name, r.ResourceType) }) {
			continue
		}
		what := fmt.Sprintf("the recipe for %s of pack %q", r.ResourceType, pack.Name)
		if err := cp.Term.ConfirmRemoval(yes, InUse(ctx, cp, what, id, r)); err != nil {
			return err
		}
	}
	return nil
}
