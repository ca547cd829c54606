package resource

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/document"
)

// Status is the stored state that the server maintains for a resource, as opposed to the properties that the
// user writes. Output resources are stored in separate rows.
type Status struct {
	// Authorship is recorded with each write.
	Authorship Authorship `json:"authorship,omitzero"`
	// Home is as in [recipe.HomeOf]. It is decided before the resource has outputs, and never changes while it has some.
	Home core.Namespace `json:"home,omitzero"`
	// ComputedValues holds the values that the recipe returned. Values that the schema marks sensitive are
	// stored as secrets instead.
	ComputedValues map[string]any `json:"computedValues,omitempty"`
	// SealedValues names the values of the recipe that are stored as secrets, although the schema does not mark them sensitive.
	SealedValues []string `json:"sealedValues,omitempty"`
	// ManagedSecret names the Secret into which the engine has written the recipe's secrets.
	ManagedSecret string `json:"managedSecret,omitempty"`
	// Askers is set in environments and recipe packs. It lists the registered recipes that get the secret values of connections.
	Askers recipe.Askers `json:"connectionSecrets,omitzero"`
	// Versions is set there too. It says which templates the recipes run that follow the server.
	Versions recipe.Versions `json:"versions,omitempty"`
	grant.Record
	// RecipeStatus is the result of the last run: success, setupError or executionError.
	RecipeStatus string `json:"recipeStatus,omitempty"`
	// RecipeError is the code with which the last run failed.
	RecipeError core.Code `json:"recipeError,omitempty"`
	// Recipe is the definition that ran, including its digest. DELETE uses it.
	Recipe *recipe.Definition `json:"recipe,omitempty"`
	// Warning is the [recipe.Result].StateLoss of the last successful run, or says why an optional recipe was skipped.
	Warning string `json:"warning,omitempty"`
	// RecipeWarning is the [recipe.Result].RecipeWarning of the last successful run.
	RecipeWarning string `json:"recipeWarning,omitempty"`
	// Refused says why the last run has changed nothing, although the resource has stayed usable. AppliedRequest is a keyed hash of the
	// properties of the last successful run with data outside the cluster.
	Refused        string `json:"refused,omitempty"`
	AppliedRequest string `json:"appliedRequest,omitempty"`
	// Unrecorded is [arm.Usage].Provisioned until a run succeeds.
	Unrecorded bool `json:"unrecorded,omitempty"`
	// LastRun is nil when the next write must run the recipe.
	LastRun *LastRun `json:"lastRun,omitempty"`
	// Sources are the Secrets and ConfigMaps from which the last successful run read its results. They have the versions that the run read,
	// or later ones for which a refresh has already been started.
	Sources []recipe.Source `json:"sources,omitempty"`
	// Inputs identifies the data that the newest run took from other resources. It is nil if that is unknown.
	Inputs *Inputs `json:"inputs,omitempty"`
	// Refresh belongs to package refresh. The run of a client's write removes it.
	Refresh json.RawMessage `json:"refresh,omitempty"`
	// Drift is nil until a run has recorded what it applied, or a check has found something.
	Drift *baseline.State `json:"drift,omitempty"`
	// Data says which volumes the resource uses, and which data it or its connections have left.
	Data abandonment.State `json:"data,omitzero"`
	// Returned describes the deleted data that the resource had again when its last run ended.
	Returned ReturnedData `json:"returned,omitzero"`
	// PVCTerminating names the deleted PVCs on which pods still run, and says what to do.
	PVCTerminating string `json:"pvcTerminating,omitempty"`
	// Backups is what package backupmonitor has last seen.
	Backups arm.BackupStatus `json:"backups,omitzero"`
	// LastRotation is when a rotation last ended an old password.
	LastRotation time.Time `json:"lastRotation,omitzero"`
	// Write is what the last write has added to the policy for drift.
	Write driftpolicy.Write `json:"write,omitzero"`
	// Existing means that the computed values and secrets came from a request instead of a recipe.
	Existing bool `json:"existing,omitempty"`
	// Moving means that the last write asked for a move, which includes the resources inside its recipe.
	Moving bool `json:"moving,omitempty"`
	// Rollouts belongs to package registration.
	Rollouts json.RawMessage `json:"rollouts,omitempty"`
	// HeldPacks is set in an environment that has not approved the newest version of a shared recipe pack.
	HeldPacks []recipe.HeldPack `json:"heldPacks,omitempty"`
	Stale
}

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

// Encode returns the status as JSON, or nil if it is empty. It omits the recipe's parameters and outputs, because they may
// be secret and a deletion does not need them.
func (s Status) Encode() (json.RawMessage, error) {
	if s.Recipe != nil {
		definition := *s.Recipe
		definition.Parameters, definition.Outputs = nil, nil
		s.Recipe = &definition
	}
	raw, err := json.Marshal(s)
	if err != nil || string(raw) == "{}" {
		return nil, err
	}
	return raw, nil
}

// IsProvisioned reports whether a run of the resource has succeeded.
func (s Status) IsProvisioned() bool {
	return s.Drift != nil || s.LastRun != nil || len(s.ComputedValues) > 0
}

// SecretName returns the name of the Secret that has the secrets of the resource's recipe, or "".
func (s Status) SecretName() string {
	return cmp.Or(s.ManagedSecret, recipe.OwnSecretName(s.ComputedValues))
}

// ShowManagedSecret sets secrets.name in the properties of a resource that has a managed Secret.
func (s Status) ShowManagedSecret(props map[string]any) {
	if s.ManagedSecret != "" {
		recipe.SetSecretName(props, s.ManagedSecret)
	}
}

func isRecipeSet(id core.ID) bool { return recipe.IsPack(id.Type()) || core.IsEnvironment(id.Type()) }

// RecordRegistrations stores in the write of an environment or a recipe pack which of its recipes get the secret values of connections,
// and which versions its bundled recipes have.
func RecordRegistrations(stored core.Resource, next *core.Resource) error {
	if !isRecipeSet(next.ID) {
		return nil
	}
	status, err := ReadStatus(*next)
	if err != nil {
		return err
	}
	status.Askers = recipe.AskersAfter(stored, *next)
	status.Versions = recipe.VersionsAfter(stored, *next)
	next.Status, err = status.Encode()
	return err
}

// LastRun identifies the inputs of a recipe's last successful run, so that a write
// that changes none of them does not run it again.
type LastRun struct {
	Fingerprint string `json:"fingerprint"`
	// PropertyNames lists the properties that were passed to the run.
	PropertyNames []string `json:"given,omitempty"`
}

// Inputs identifies the data that a run takes from other resources.
type Inputs struct {
	// Location is the cluster and namespace of a recipe's outputs. It is empty for a stateless driver, whose objects
	// can move.
	Location string `json:"location,omitempty"`
	// Azure is the environment's scope in Azure. A write that asks for a move clears it.
	Azure string `json:"azure,omitempty"`
	// Hashes has one entry for the settings and one for each dependency. They are keyed hashes, because the data
	// contains secrets.
	Hashes map[string]string `json:"hashes"`
	// Current is false if the run was one of an earlier release, or has repeated one.
	Current bool `json:"current,omitempty"`
}

// Stale is the part of a [Status] that lists the stale outputs that are still in the inventory.
type Stale struct {
	// ReplacedOutputs wait for the confirmation of a controller, and UnusedOutputs are those of them that have it.
	ReplacedOutputs []string `json:"replacedOutputs,omitempty"`
	UnusedOutputs   []string `json:"unusedOutputs,omitempty"`
	// RetainedOutputs are preserved by a deletion policy.
	RetainedOutputs []string `json:"retainedOutputs,omitempty"`
	// RetainedBy names the registered recipe with that policy, which still applies after a change of recipe.
	RetainedBy string `json:"retainedBy,omitempty"`
}

// confirmUnused records which replaced outputs the next run may delete.
func confirmUnused(r *core.Resource, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	status, err := ReadStatus(*r)
	if err != nil {
		return err
	}
	status.UnusedOutputs = slices.DeleteFunc(slices.Clone(status.ReplacedOutputs), func(id string) bool { return !slices.Contains(ids, id) })
	r.Status, err = status.Encode()
	return err
}

// recipeWarning returns the warning of the last run, while a recipe still provides the resource.
func (s Status) recipeWarning() string {
	if s.Recipe == nil || s.Existing {
		return ""
	}
	return s.RecipeWarning
}
