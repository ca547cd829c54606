// Package granttest has what the tests of grants share: a stand-in for Azure, and a recipe that states a grant.
package granttest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// The role that the recipe states, another one, and the issuer of the local cluster.
const (
	Stated = "Storage Blob Data Contributor"
	Other  = "Key Vault Secrets User"
	Issuer = "https://issuer.example.com/"
)

// The types of what a grant creates in Azure.
const (
	Identities  = "Microsoft.ManagedIdentity/userAssignedIdentities"
	Credentials = Identities + "/federatedIdentityCredentials"
	Assignments = "Microsoft.Authorization/roleAssignments"
)

// recipe creates a storage account with the name of its resource.
const recipe = `{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"context":{"type":"object"}},
 "resources":{"account":{"type":"Microsoft.Storage/storageAccounts","apiVersion":"2023-05-01","location":"[resourceGroup().location]",
  "name":"[parameters('context').resource.name]","kind":"StorageV2","sku":{"name":"Standard_LRS"}}},
 "outputs":{"result":{"type":"object","value":{"values":{"host":"[reference('account').primaryEndpoints.blob]"},
  "grants":[{"role":"` + Stated + `","scope":"[resourceId('Microsoft.Storage/storageAccounts', parameters('context').resource.name)]"}]}}}}`

// Azure is a stand-in for Azure with a key vault that no recipe has created.
type Azure struct {
	*armtest.Server
	// Clouds gives every environment an identity that owns the subscription.
	Clouds cloudauth.Broker
	Vault  string
	path   string
}

// Start runs the stand-in until the test ends.
func Start(tb testing.TB) *Azure {
	tb.Helper()
	s := armtest.Start(tb)
	a := &Azure{Server: s, Vault: armtest.ResourceID("Microsoft.KeyVault/vaults", "shared"), path: filepath.Join(tb.TempDir(), "storage.json")}
	a.Clouds = cloudauthtest.Fixed(cloudauth.Azure{
		Credential: s.Credential(), Cloud: s.Cloud(), Transport: s.Client(), TenantID: armtest.Tenant, ClientID: armtest.Application,
		Subscription: armtest.Subscription, ResourceGroup: armtest.Group,
	})
	s.AddResource(a.Vault)
	if err := os.WriteFile(a.path, []byte(recipe), 0o600); err != nil {
		tb.Fatal(err)
	}
	return a
}

// Account returns the ID of the storage account that the recipe creates for a resource.
func Account(name string) string {
	return armtest.ResourceID("Microsoft.Storage/storageAccounts", name)
}

// Environment returns the properties of an environment that has the recipe for caches. It allows the role Stated on what a recipe
// creates and the role Other in the whole resource group, if they are among roles.
func (a *Azure) Environment(namespace string, roles ...string) map[string]any {
	allowed := []any{}
	for _, role := range roles {
		entry := map[string]any{"role": role}
		if allowed = append(allowed, entry); role == Other {
			entry["scope"] = armtest.GroupID(armtest.Group)
		}
	}
	return map[string]any{
		"compute": map[string]any{
			"kind": "kubernetes", "namespace": namespace, "identity": map[string]any{"kind": "azure.com.workload", "oidcIssuer": Issuer},
		},
		"providers":         map[string]any{"azure": map[string]any{"scope": armtest.GroupID(armtest.Group)}},
		"allowedNamespaces": []string{"*"}, "allowedRoles": allowed,
		"recipes": map[string]any{"Applications.Datastores/redisCaches": map[string]any{
			"default": map[string]any{"templateKind": "template", "templatePath": "file://" + a.path},
		}},
	}
}

// Leftovers returns the identities, federated credentials and role assignments that exist.
func (a *Azure) Leftovers() []string { return a.Resources(Identities, Credentials, Assignments) }
