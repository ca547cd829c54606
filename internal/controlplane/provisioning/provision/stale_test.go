package provision

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

func TestNoPolicyRetainsADisruptionBudgetThatItsRecipeNoLongerHas(t *testing.T) {
	policy := StalePolicy{Retention: resource.Retention{Reason: "its deletion policy is Retain"}, staged: true}
	for id, want := range map[*core.ID]bool{
		new(core.KubernetesID("local", "shop", "policy", "PodDisruptionBudget", "db")): false,
		new(core.KubernetesID("local", "shop", "", "ConfigMap", "db")):                 true,
	} {
		if got := policy.preserves(core.Output{ID: *id, Managed: true}); got != want {
			t.Errorf("%s is preserved: %t, want %t", id, got, want)
		}
	}
}
