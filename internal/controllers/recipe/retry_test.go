//go:build integration

package recipe

import (
	"context"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestFailureOfAnEarlierSpecIsNotReportedForTheNextOne(t *testing.T) {
	fx := setupCluster(t)
	var runs atomic.Int32
	retryEnds := make(chan struct{})
	fx.plane.Recipes.OnExecute(func(ctx context.Context, _ recipe.Request) (recipe.Result, error) {
		if runs.Add(1) > 1 {
			select {
			case <-retryEnds:
			case <-ctx.Done():
			}
		}
		return recipe.Result{}, core.Errorf(core.CodeRecipeDeployment, "quota is used up")
	})
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{})
	wait.Until(t, "the retry runs", func() bool { return runs.Load() > 1 })
	fx.edit("db", func(r *radapp.Recipe) { r.Spec.Parameters = &runtime.RawExtension{Raw: []byte(`{"flavor":"small"}`)} })
	r := fx.await("db", "observed", func(r *radapp.Recipe) bool { return r.Status.ObservedGeneration == r.Generation })
	if ready := condition(r, radapp.ConditionReady); ready == nil || ready.Reason != radapp.ReasonProvisioning {
		t.Errorf("got the condition %v for a spec that has not run yet, want Provisioning", ready)
	}
	fx.plane.Recipes.OnExecute(nil)
	close(retryEnds)
	fx.awaitReady("db")
}

func TestFailedDeletionIsReportedUntilARetrySucceeds(t *testing.T) {
	fx := setupCluster(t)
	var runs atomic.Int32
	emptied := make(chan struct{})
	fx.plane.Recipes.OnDelete(func(ctx context.Context, _ recipe.Request) error {
		if runs.Add(1) == 1 {
			return core.Errorf(core.CodeRecipeDeployment, "the bucket is not empty")
		}
		select {
		case <-emptied:
		case <-ctx.Done():
		}
		return nil
	})
	fx.start()
	fx.createRecipe("files", radapp.RecipeSpec{})
	fx.awaitReady("files")
	fx.delete("files")

	r := fx.await("files", "retried", func(r *radapp.Recipe) bool {
		return r.Status.Operation != nil && r.Status.Pairing != nil && r.Status.Pairing.Failure != nil
	})
	if ready := condition(r, radapp.ConditionReady); ready.Reason != radapp.ReasonDeletionFailed {
		t.Errorf("got the condition %v during the retry, want DeletionFailed", ready)
	}
	close(emptied)
	fx.awaitGone("files")
}
