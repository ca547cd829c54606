//go:build integration

package recipe

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// storeDrift does to the resource of a Recipe what a check does.
func (fx *fixture) storeDrift(r *radapp.Recipe, summary string) {
	fx.t.Helper()
	stored, _, err := fx.plane.Store().Get(fx.t.Context(), core.MustParseID(r.Status.Resource))
	state := baseline.StateOf(stored)
	if state.Report = (arm.DriftReport{Summary: summary}); state.ETag == "" {
		state.ETag = stored.ETag
	}
	if err == nil {
		stored, err = state.In(stored)
	}
	if err == nil {
		_, err = fx.plane.Store().Accept(fx.t.Context(), store.Write{Resource: stored, Expect: stored.ETag, StatusOnly: true})
	}
	if err != nil {
		fx.t.Fatal(err)
	}
}

func TestDriftBecomesAConditionAndNeverRunsTheRecipe(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{})
	r := fx.awaitReady("db")
	stop()
	fx.storeDrift(r, "its claim was deleted")
	fx.start()
	fx.await("db", "it is drifted and ready", func(r *radapp.Recipe) bool {
		c := condition(r, radapp.ConditionDrifted)
		return c != nil && c.Message == "its claim was deleted" && isReady(r)
	})
	fx.storeDrift(r, "")
	fx.await("db", "it is no longer drifted", func(r *radapp.Recipe) bool { return condition(r, radapp.ConditionDrifted) == nil })
	fx.edit("db", func(r *radapp.Recipe) { r.Annotations = map[string]string{radapp.AnnotationDrift: "repair"} })
	wait.Until(t, "the resource has the mode", func() bool { return fx.resource(r).Tags[radapp.AnnotationDrift] == "repair" })
	if n := fx.plane.Recipes.Runs(fx.awaitReady("db").Status.Resource); n != 1 {
		t.Errorf("the recipe ran %d times, want no run for a report or a mode", n)
	}
}
