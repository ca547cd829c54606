package server_test

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestLocationReturnsTheErrorOfAFailedOperation(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{}, core.Errorf(core.Code(run.Owner.Name()), "the recipe failed")
	}})})
	for _, code := range []string{"NotFound", "RecipeDeploymentFailed"} {
		put := a.want(a.send("PUT", provisioned(code), withEnv(map[string]any{})), 201)
		a.await(put)
		if got := a.want(a.send("GET", put.header.Get("Location"), nil), 400); got.code() != code {
			t.Errorf("got %s, want the code %s", got.raw, code)
		}
	}
}
