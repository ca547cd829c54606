package arm

import (
	"cmp"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// azureOf returns where a run puts the resources of Azure.
func azureOf(run recipe.Run) deploy.Azure {
	a := deploy.Azure{Registered: run.Registered}
	if scope := run.Context.Azure; scope != nil {
		a.Scope = cmp.Or(scope.ResourceGroup.ID, scope.Subscription.ID)
	}
	return a
}
