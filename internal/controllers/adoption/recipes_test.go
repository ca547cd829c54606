package adoption

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

func TestRecipeStatusCannotNameAnotherResource(t *testing.T) {
	const redis = "Applications.Datastores/redisCaches"
	own := core.GroupID("default-team").Resource(redis, "db")
	for name, c := range map[string]struct{ status, want core.ID }{
		"its own resource": {own, own},
		"another group":    {core.GroupID("payments").Resource(redis, "db"), core.ID{}},
		"another name":     {own.Resource(redis, "other"), core.ID{}},
		"another type":     {own.Resource("Applications.Core/extenders", "db"), own},
	} {
		recipe := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "db"}, Spec: radapp.RecipeSpec{Type: redis}}
		recipe.Status.Resource = c.status.String()
		if got, _ := new(Reconciler).resourceOf(recipe); !got.Equal(c.want) {
			t.Errorf("a status that names %s leads to %q, want %q", name, got, c.want)
		}
	}
}
