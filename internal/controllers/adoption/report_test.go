package adoption

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestEveryKindOfWorkloadHasPauseRules(t *testing.T) {
	for _, row := range workload.Kinds {
		k := kindNamed(row.Name)
		if k == nil {
			t.Fatalf("add the rules of %s to kinds", row.Name)
		}
		if observe(k.newObject()).kind != k {
			t.Errorf("add %s to partsOf and observe", row.Name)
		}
	}
}

func TestStatusNamesTheBlockingRecipes(t *testing.T) {
	d := &appsv1.Deployment{}
	d.Namespace, d.Annotations = "shop", map[string]string{
		"radapp.io/connection-a": "ready", "radapp.io/connection-b": "payments/failed", "radapp.io/connection-c": "missing",
		"radapp.io/connection-d": "redis://:hunter2@db",
	}
	var recipes []recipeView
	for i, reason := range []string{"", radapp.ReasonRecipeNotReady, radapp.ReasonRecipeNotFound, radapp.ReasonInvalidAnnotation} {
		c := workload.ParseIntent(d.Annotations).Connections[i]
		recipes = append(recipes, recipeView{Connection: c, key: c.Key(d.Namespace), reason: reason, cause: reason})
	}
	p := &pass{recipes: recipes, decision: decide(facts{connections: recipes})}
	p.reportDecision()
	status := p.report.status(observe(d), pairing.Record{}, time.Time{})
	if want := []radapp.BlockingRecipe{
		{Connection: "b", Recipe: "payments/failed", Reason: radapp.ReasonRecipeNotReady},
		{Connection: "c", Recipe: "shop/missing", Reason: radapp.ReasonRecipeNotFound},
	}; !slices.Equal(status.BlockedBy, want) {
		t.Errorf("got %+v, want %+v", status.BlockedBy, want)
	}

	d.Annotations[radapp.AnnotationStatus] = status.encode()
	const want = "radapp.io/connection-d is neither the name of a Recipe nor <namespace>/<recipe>; " +
		"connection b: Recipe payments/failed is not ready; connection c: Recipe missing does not exist"
	if a := workload.Deployment.FromTyped(d).Assess(); a.State != workload.Failed || a.Message != want {
		t.Errorf("the status is read as %s with %q, want Failed with %q", a.State, a.Message, want)
	}
}
