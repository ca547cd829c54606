//go:build integration

package recipe

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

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

func TestProtectedDeletionIsRepeatedOnlyOnRequest(t *testing.T) {
	fx := setupCluster(t)
	var protected atomic.Bool
	fx.plane.Recipes.OnDelete(func(context.Context, recipe.Request) error {
		if protected.Load() {
			return core.Errorf(core.CodeDeletionProtected, "AWS protects it")
		}
		return nil
	})
	now := time.Now()
	r := fx.newReconciler(func(o *Options) { o.Now = func() time.Time { return now } })

	for name, goOn := range map[string]func(*radapp.Recipe){
		"requested": func(r *radapp.Recipe) { r.Annotations = map[string]string{radapp.AnnotationRequestedAt: "1"} },
		"forgotten": func(r *radapp.Recipe) { r.Spec.DeletionPolicy = radapp.DeletionPolicyForget },
	} {
		reach := func(reason string) {
			wait.Until(t, name+" is "+reason, func() bool {
				_, _ = fx.reconcile(r, name)
				ready := condition(fx.get(name), radapp.ConditionReady)
				return ready != nil && ready.Reason == reason
			})
		}
		created := fx.createRecipe(name, radapp.RecipeSpec{})
		reach(radapp.ReasonReady)
		protected.Store(true)
		fx.delete(name)
		reach(radapp.ReasonDeletionProtected)

		now = now.Add(time.Hour)
		result, err := fx.reconcile(r, name)
		refused := fx.get(name)
		if deletes := fx.plane.Recipes.Deletes(refused.Status.Resource); deletes != 1 || refused.Status.Operation != nil || !result.IsZero() {
			t.Errorf("got %d deletions, the operation %v and %+v (%v), want no retry", deletes, refused.Status.Operation, result, err)
		}
		if stalled := condition(refused, radapp.ConditionStalled); stalled == nil || !strings.Contains(stalled.Message, "kubectl annotate") {
			t.Errorf("got the condition %v, want a stall that says how to go on", stalled)
		}

		protected.Store(name == "forgotten")
		fx.edit(name, goOn)
		wait.Until(t, name+" is gone", func() bool {
			_, _ = fx.reconcile(r, name)
			return apierrors.IsNotFound(fx.admin.Get(t.Context(), kube.ObjectKeyFromObject(created), created))
		})
	}
}
