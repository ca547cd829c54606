package arm

import (
	"cmp"
	"encoding/json"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// azureOf returns where and as whom a run reaches Azure. Each resource is stored with the record of the run's authority, so that
// its deletion never uses the identity of a later environment of the same name.
func azureOf(run recipe.Run) deploy.Azure {
	record := run.Execution.Authority.Record()
	record.Links = nil                // A deletion gets no secrets.
	config, _ := json.Marshal(record) // A record always marshals.
	a := deploy.Azure{Environment: record.Environment, Registered: run.Registered, Config: string(config)}
	if scope := run.Context.Azure; scope != nil {
		a.Scope = cmp.Or(scope.ResourceGroup.ID, scope.Subscription.ID)
	}
	if run.Request != nil {
		a.HashKey = run.Request.HashKey
	}
	return a
}
