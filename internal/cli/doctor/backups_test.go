package doctor

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

func TestARecipeIsMissingOnlyFromTheListOfItsOwnCluster(t *testing.T) {
	recipes := []*radapp.Recipe{{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}}}
	for name, c := range map[string]struct {
		cluster, recipe string
		listed, want    bool
	}{
		"it exists":         {core.LocalCluster, "db", true, false},
		"it is missing":     {core.LocalCluster, "db-restored", true, true},
		"a forbidden list":  {core.LocalCluster, "db-restored", false, false},
		"another's cluster": {"east", "db-restored", true, false},
	} {
		e := &examination{recipes: recipes, hasListedRecipes: c.listed}
		owner := arm.Owner{Cluster: c.cluster, Namespace: "shop", Kind: "Recipe", Name: c.recipe}
		if got := e.stepForLostRecipe(arm.Finding{Subject: arm.Subject{Owner: owner}, Reason: radapp.ReasonBackupStopped}) != ""; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
