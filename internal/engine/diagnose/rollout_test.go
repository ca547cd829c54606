package diagnose

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestNextStepNamesTheRolloutAndItsUndoOnce(t *testing.T) {
	const undo = "`radial recipe rollout undo small --resource-type Radius.Data/redisCaches "
	for name, c := range map[string]struct {
		recipeSetType string
		strands       bool
		want          string
	}{
		"stranded": {"Applications.Core/environments", true, `the unfinished rollout of recipe "small" in environment prod has changed ` +
			"db, and an Owner of that environment undoes it with " + undo + "--environment prod`. To keep the change, add a node."},
		"down for any reason": {"Radius.Core/recipePacks", false, `add a node. Note that the unfinished rollout of recipe "small" in recipe ` +
			"pack prod has changed db, and an Owner of that recipe pack undoes it with " + undo + "--pack prod`."},
	} {
		r := arm.RolloutRef{
			RecipeRef: arm.RecipeRef{ResourceType: "Radius.Data/redisCaches", Name: "small"},
			RecipeSet: core.GroupID("g").Resource(c.recipeSetType, "prod").String(),
		}
		if got := withUndo(advice{text: "add a node"}, r, "db", c.strands).text; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
