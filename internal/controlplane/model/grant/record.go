package grant

import (
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
)

// Record is the part of a resource's stored status that concerns grants.
type Record struct {
	// Grants lists the roles that the recipe has stated for the workloads that connect to the resource.
	Grants []arm.Grant `json:"grants,omitempty"`
	// AzureResources and Scopes are those of the last successful [recipe.Result]. The API does not return them.
	AzureResources []string `json:"azureResources,omitempty"`
	Scopes         []string `json:"scopes,omitempty"`
	// Ledger is zero except in an identity resource.
	Ledger Ledger `json:"ledger,omitzero"`
	// Identity is the cloud identity of a container, with the roles that it has now. It is nil if there is none.
	Identity *arm.WorkloadIdentity `json:"identity,omitempty"`
}

// recordOf reads the record of a resource.
func recordOf(r core.Resource) (record Record, _ error) {
	if len(r.Status) > 0 {
		if err := json.Unmarshal(r.Status, &record); err != nil {
			return record, core.Errorf(core.CodeInternal, "cannot read the stored status of %s: %w", r.ID, err)
		}
	}
	return record, nil
}

// A container shows its managed identity in properties.identity.resource, where templates for Radius read it.

const (
	propIdentity         = "identity"
	propIdentityResource = "resource"
)

// managedIdentity returns the ID of the managed identity, or "".
func (record Record) managedIdentity() string {
	if record.Identity == nil || record.Identity.Kind != arm.GrantAzure {
		return ""
	}
	return record.Identity.ID
}

// ShowIdentity adds the managed identity to a container's properties, unless it stands for an adopted workload. Only the type of
// Applications.Core has that property.
func (record Record) ShowIdentity(r core.Resource, props map[string]any) {
	id := record.managedIdentity()
	if id == "" || !strings.EqualFold(r.ID.Provider, "Applications.Core") || identity.AccountOf(r.ID.Type(), props) != "" {
		return
	}
	settings, given := props[propIdentity].(map[string]any)
	if !given {
		settings = map[string]any{"kind": identity.KindAzure}
	}
	settings[propIdentityResource], props[propIdentity] = id, settings
}

// DropShownIdentity removes what ShowIdentity has added, so that a client can write back what it has read.
func DropShownIdentity(props, storedProps map[string]any, stored core.Resource) error {
	id := core.StringAt(props[propIdentity], propIdentityResource)
	if id == "" {
		return nil
	}
	record, err := recordOf(stored)
	if err != nil || id != record.managedIdentity() {
		return err
	}
	settings, _ := props[propIdentity].(map[string]any)
	delete(settings, propIdentityResource)
	if storedProps[propIdentity] == nil && len(settings) == 1 && settings["kind"] == identity.KindAzure {
		delete(props, propIdentity) // The kind would keep the identity after its last role.
	}
	return nil
}
