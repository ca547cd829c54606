//go:build integration

package recipe

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestRecipeWaitsForApprovalAndGoesOnAtOnce(t *testing.T) {
	fx := setupCluster(t)
	fx.plane.Put(servertest.EnvironmentID("default"), servertest.APIVersion,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"radial-test"},"allowedNamespaces":["*"],"approval":"All"}}`)
	api := client.New(fx.plane.URL, client.Options{})
	decide := func(approve bool) {
		t.Helper()
		waits := condition(fx.awaitReason("db", radapp.ReasonWaitingForApproval), radapp.ConditionWaitingForApproval)
		plans, err := api.Plans(t.Context(), arm.PlanWaiting)
		if err != nil || len(plans) != 1 || waits == nil || !strings.Contains(waits.Message, "radial plan approve "+plans[0].Name) {
			t.Fatalf("got the condition %v and the plans %v (%v), want it to name the only plan", waits, plans, err)
		}
		if _, err := api.DecidePlan(t.Context(), plans[0].Name, approve, ""); err != nil {
			t.Fatal(err)
		}
	}
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{})
	decide(true)
	if r := fx.awaitReady("db"); condition(r, radapp.ConditionWaitingForApproval) != nil {
		t.Errorf("the condition outlasts the approval: %v", r.Status.Conditions)
	}

	fx.edit("db", func(r *radapp.Recipe) { r.Spec.Parameters = &runtime.RawExtension{Raw: []byte(`{"flavor":"large"}`)} })
	decide(false)
	if r := fx.awaitReason("db", radapp.ReasonPlanRejected); condition(r, radapp.ConditionStalled) == nil {
		t.Errorf("a rejected Recipe is not stalled: %v", r.Status.Conditions)
	}
	fx.edit("db", func(r *radapp.Recipe) { r.Spec.Parameters = nil })
	fx.awaitReady("db")

	fx.delete("db")
	decide(true)
	fx.awaitGone("db")
}
