package doctor

import (
	"fmt"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/recipes"
)

// describeEarlierVersion returns the note for a bundled recipe that lacks the mends of the server's version, and otherwise "".
func describeEarlierVersion(environment string, r arm.EffectiveRecipe) string {
	recipeSet := "-e " + environment
	if r.Pack != "" {
		recipeSet = "--pack " + ui.NameFromID(r.Pack)
	}
	status := fmt.Sprintf("radial recipe rollout status %s --resource-type %s %s", r.Name, r.ResourceType, recipeSet)
	subject := fmt.Sprintf("the recipe %s for %s in environment %s", r.Name, r.ResourceType, environment)
	following := recipes.Unpinned(r.TemplatePath)

	switch {
	case r.EarlierVersion && following != r.TemplatePath:
		return fmt.Sprintf("%s is pinned to an earlier version, and so lacks mends: register it as %s, without the digest (%s)",
			subject, following, versionsGuide)
	case r.EarlierVersion:
		return fmt.Sprintf("%s does not have this version's mends yet: approve its plan in radial plan list, or else see %s (%s)",
			subject, status, versionsGuide)
	case r.KeptResources > 0:
		return fmt.Sprintf("%s has left %s on an earlier version, which lacks mends: %s says why (%s)",
			subject, ui.Pluralize(r.KeptResources, "resource"), status, versionsGuide)
	}
	return ""
}
