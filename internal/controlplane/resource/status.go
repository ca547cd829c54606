package resource

import (
	"encoding/json"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/drift/baseline"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Status is the stored state that the server maintains for a resource, as opposed to the properties that the
// user writes. Output resources are stored in separate rows.
type Status struct {
	// Authorship is recorded with each write.
	Authorship Authorship `json:"authorship,omitzero"`
	// ComputedValues holds the values that the recipe returned. Values that the schema marks sensitive are
	// stored as secrets instead.
	ComputedValues map[string]any `json:"computedValues,omitempty"`
	// SealedValues names the values of the recipe that are stored as secrets, although the schema does not mark them sensitive.
	SealedValues []string `json:"sealedValues,omitempty"`
	// Grants lists the roles that the recipe has stated for the workloads that connect to the resource.
	Grants []arm.Grant `json:"grants,omitempty"`
	// AzureResources is that of the last successful [recipe.Result]. The API does not return it.
	AzureResources []string `json:"azureResources,omitempty"`
	// Identity is the cloud identity of a container, with the roles that it has now. It is nil if there is none.
	Identity *arm.WorkloadIdentity `json:"identity,omitempty"`
	// RecipeStatus is the result of the last run: success, setupError or executionError.
	RecipeStatus string `json:"recipeStatus,omitempty"`
	// Recipe is the definition that ran, including its digest. DELETE uses it.
	Recipe *recipe.Definition `json:"recipe,omitempty"`
	// Warning is the [recipe.Result].StateLoss of the last successful run, or says why an optional recipe was skipped.
	Warning string `json:"warning,omitempty"`
	// LastRun is nil when the next write must run the recipe.
	LastRun *LastRun `json:"lastRun,omitempty"`
	// Inputs identifies the data that the newest run took from other resources. It is nil if that is unknown.
	Inputs *Inputs `json:"inputs,omitempty"`
	// Refresh describes the newest refresh, if there was one.
	Refresh *Refresh `json:"refresh,omitempty"`
	// Drift is nil until a run has recorded what it applied, or a check has found something.
	Drift *baseline.State `json:"drift,omitempty"`
	// Existing means that the computed values and secrets came from a request instead of a recipe.
	Existing bool `json:"existing,omitempty"`
	// Moving means that the last write asked for a move, which includes the resources inside its recipe.
	Moving bool `json:"moving,omitempty"`
	// Rollouts holds the newest rollout of each recipe of an environment or a recipe pack.
	Rollouts []*Rollout `json:"rollouts,omitempty"`
	Stale
}

// The values of [Status].RecipeStatus.
const (
	recipeSuccess        = "success"
	recipeSetupError     = "setupError"
	recipeExecutionError = "executionError"
)

// ReadStatus reads the status of a resource.
func ReadStatus(r core.Resource) (Status, error) {
	if len(r.Status) == 0 {
		return Status{}, nil
	}
	var s Status
	if err := document.Unmarshal(r.Status, &s); err != nil {
		return s, core.Errorf(core.CodeInternal, "cannot read the stored status of %s: %w", r.ID, err)
	}
	return s, nil
}

// encode returns the status as JSON, or nil if it is empty. It omits the recipe's parameters, because they may
// be secret and a deletion does not need them.
func (s Status) encode() (json.RawMessage, error) {
	if s.Recipe != nil {
		definition := *s.Recipe
		definition.Parameters = nil
		s.Recipe = &definition
	}
	raw, err := json.Marshal(s)
	if err != nil || string(raw) == "{}" {
		return nil, err
	}
	return raw, nil
}
