package azure_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

var (
	vaultID  = armtest.ResourceID("Microsoft.KeyVault/vaults", "keys")
	siteID   = armtest.ResourceID("Microsoft.Web/sites", "front")
	thingID  = armtest.ResourceID("Microsoft.Test/things", "one")
	defender = accountID + "/providers/Microsoft.Security/defenderForStorageSettings/current"
)

// These are parts of Bicep files.
const (
	ownVault      = "resource vault 'Microsoft.KeyVault/vaults@2023-07-01' = { name: 'keys', location: 'westeurope', properties: {} }\n"
	existingVault = "resource vault 'Microsoft.KeyVault/vaults@2023-07-01' existing = { name: 'keys' }\n"
	vaultSecret   = "resource s 'Microsoft.KeyVault/vaults/secrets@2023-07-01' = { parent: vault, name: 'url', properties: { value: 'a' } }\n"
	addPolicy     = `resource access 'Microsoft.KeyVault/vaults/accessPolicies@2023-07-01' = {
  parent: vault
  name: 'add'
  properties: { accessPolicies: [{ objectId: 'web', permissions: { secrets: ['get'] } }] }
}
`
	siteWithSettings = `resource site 'Microsoft.Web/sites@2023-12-01' = {
  name: 'front'
  location: 'westeurope'
  resource settings 'config' = { name: 'appsettings', properties: { API: 'declared' } }
}
`
	ownThing      = "resource thing 'Microsoft.Test/things@2024-01-01' = { name: 'one', location: 'westeurope' }\n"
	existingThing = "resource thing 'Microsoft.Test/things@2024-01-01' existing = { name: 'one' }\n"
	thingPart     = "resource part 'Microsoft.Test/things/parts@2024-01-01' = { parent: thing, name: 'default', properties: { size: 1 } }\n"
	partType      = "Microsoft.Test/things/parts"
)

func withProperties(properties map[string]any) map[string]any {
	return map[string]any{"location": armtest.Location, "properties": properties}
}

// rewriteJournal replaces a pattern in the stored handle of a resource, to make it one of an earlier release.
func (w *world) rewriteJournal(id, pattern, replacement string) {
	w.t.Helper()
	for key, o := range w.journal {
		if re := regexp.MustCompile(pattern); strings.HasSuffix(key, strings.ToLower(id)) && re.Match(o.Handle) {
			o.Handle = re.ReplaceAll(o.Handle, []byte(replacement))
			w.journal[key] = o
			return
		}
	}
	w.t.Fatalf("the journal has no entry of %s with %s", id, pattern)
}

func TestAccessPolicyIsAddedToASharedVaultAndOutlivesTheStack(t *testing.T) {
	w := newWorld(t)
	theirs := withProperties(map[string]any{"accessPolicies": []any{map[string]any{"objectId": "admin"}}})
	policies := func() int { return len(w.Resource(vaultID)["properties"].(map[string]any)["accessPolicies"].([]any)) }
	w.Put(vaultID, theirs)
	w.want("first preview", w.preview(existingVault+addPolicy), "modify keys/add properties.accessPolicies")
	w.apply(existingVault + addPolicy)
	w.want("policies", policies(), 2)
	w.apply(existingVault + addPolicy)
	w.want("writes of the second run", w.writes(), "")

	w.Put(vaultID, theirs)
	w.apply(existingVault + addPolicy)
	w.want("policies after one was removed by hand", policies(), 2)

	w.want("preview of the removal", w.preview(""), "detach keys/add")
	w.apply("")
	w.want("writes and policies after the removal", []any{w.writes(), policies()}, "[ 2]")
}

func TestVaultIsDeletedWithItsSecretsAndPolicies(t *testing.T) {
	for name, arrange := range map[string]func(w *world){
		"at once": func(*world) {},
		"after a failed deletion": func(w *world) {
			lock := w.Lock(vaultID, "CanNotDelete")
			w.wantError(w.tryDelete(stack.Delete), "ScopeLocked")
			w.Server.Remove(lock)
		},
		"after the secret has left the template": func(w *world) { w.apply(ownVault) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.apply(ownVault + vaultSecret + addPolicy)
			arrange(w)
			w.delete()
			w.want("left", w.Resources(), "[]")
		})
	}
}

func TestSecretThatGoesWithItsVaultIsReportedAsDeleted(t *testing.T) {
	w := newWorld(t)
	w.apply(ownVault + vaultSecret)
	w.want("preview without the secret", w.preview(ownVault), "noChange keys; detach keys/url")
	w.want("preview without both", w.preview(""), "delete keys; delete keys/url")
	w.apply("")
	w.want("deleted and detached", []any{len(w.record.Deleted), len(w.record.Detached)}, "[2 0]")
}

func TestOnlyItsOwnerReturnsToASecretThatCouldNotBeDeleted(t *testing.T) {
	w := newWorld(t)
	w.AddResource(vaultID)
	w.apply(existingVault + vaultSecret)
	w.delete()
	first := w.record
	w.record = stack.Record{ID: core.GroupID("other").Resource(stack.Type, "shop")}
	w.wantError(w.tryApply(existingVault+vaultSecret), "belongs to "+first.ID.String())
	w.record, w.journal = first, map[string]core.Output{}
	w.apply(existingVault + vaultSecret)
}

func TestSettingsThatAlwaysExistAreWrittenAndNeverDeleted(t *testing.T) {
	const setting = `resource defender 'Microsoft.Security/defenderForStorageSettings@2025-01-01' = {
  scope: account
  name: 'current'
  properties: { isEnabled: true }
}`
	for name, scope := range map[string]string{"on its own account": account, "on another account": existingAccount} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			if scope == existingAccount {
				w.AddResource(accountID)
			}
			w.apply(scope + setting)
			w.want("properties", w.Resource(defender)["properties"], "map[isEnabled:true]")
			w.apply(scope + setting)
			w.want("writes of the second run", w.writes(), "")
			w.apply(scope)
			w.want("writes of the removal", w.writes(), "")
			w.delete()
			w.want("the account exists", w.exists(accountID), scope == existingAccount)
		})
	}
}

func TestTagsOfAScopeKeepItsOwnerAndItsProtection(t *testing.T) {
	w := newWorld(t)
	source := account + `resource tags 'Microsoft.Resources/tags@2024-03-01' = {
  scope: account
  name: 'default'
  properties: { tags: { team: '%s', 'radapp.io-owner': 'forged' } }
}`
	w.apply(fmt.Sprintf(source, "shop"))
	w.apply(fmt.Sprintf(source, "shop"))
	w.want("writes of the second run", w.writes(), "")
	w.Tag(accountID, "radapp.io-protect", "true")
	w.Tag(accountID, "other", "tag")
	w.apply(fmt.Sprintf(source, "web"))
	w.want("tags", w.Resource(accountID)["tags"],
		map[string]any{azure.OwnerTag: w.record.ID.String(), "radapp.io-protect": "true", "team": "web"})
}

func TestStackTakesOverANamespaceWithAQueueFromADeployment(t *testing.T) {
	w := newWorld(t)
	const source = `resource bus 'Microsoft.ServiceBus/namespaces@2021-11-01' = {
  name: 'bus'
  location: 'westeurope'
  resource queue 'queues' = { name: 'orders', location: 'westeurope', properties: { maxDeliveryCount: %d } }
}`
	if _, err := w.engine.Deploy(t.Context(), w.request(fmt.Sprintf(source, 5))); err != nil {
		t.Fatal(err)
	}
	w.apply(fmt.Sprintf(source, 6))
	w.want("writes", w.writes(), "PUT bus; PUT bus/orders")
	w.delete()
	w.want("left", w.Resources(), "[]")
}

func TestHiddenSettingsAreWrittenAgainWhenTheyAreLost(t *testing.T) {
	const settings = "/config/appsettings"
	for name, lose := range map[string]func(w *world){
		"with their site": func(w *world) { w.Server.Remove(siteID) },
		"by hand":         func(w *world) { w.Put(siteID+settings, withProperties(map[string]any{"API": password})) },
		"and cannot be listed": func(w *world) {
			w.Put(siteID+settings, withProperties(nil))
			w.Fail(armtest.Fault{Method: "POST", Status: 403, Code: "AuthorizationFailed"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.apply(siteWithSettings)
			w.apply(siteWithSettings)
			w.want("writes of the second run", w.writes(), "")
			lose(w)
			w.want("the preview has no change", strings.Contains(w.preview(siteWithSettings), "noChange front/appsettings"), false)
			w.apply(siteWithSettings)
			w.want("the setting", core.StringAt(w.Written(siteID+settings), "properties", "API"), "declared")
			stored, _ := json.Marshal([]any{w.record, w.Journal()})
			w.want("a listed value is stored", strings.Contains(string(stored), password), false)
		})
	}
}

func TestHiddenSettingOfAnUnknownTypeIsWrittenAgainWithItsParent(t *testing.T) {
	w := newWorld(t)
	w.Define(partType, armtest.Type{
		Implicit: true, NoSystemData: true, WriteOnly: []string{"properties.key"}, Initial: `{"properties":{"size":1}}`,
	})
	source := ownThing + strings.Replace(thingPart, "size: 1", "size: 1, key: 'a'", 1)
	w.apply(source)
	w.Server.Remove(thingID)
	w.apply(source)
	w.want("writes", w.writes(), "PUT one; PUT one/default")
}

func TestSecretWithAnotherVersionIsWrittenAgain(t *testing.T) {
	w := newWorld(t)
	w.apply(ownVault + vaultSecret)
	w.apply(ownVault + vaultSecret)
	w.want("writes of the second run", w.writes(), "")
	rotated := w.Written(vaultID + "/secrets/url")
	rotated["properties"] = map[string]any{"value": "b", "secretUriWithVersion": "https://keys.vault.azure.invalid/secrets/url/2"}
	w.Put(vaultID+"/secrets/url", rotated)
	w.apply(ownVault + vaultSecret)
	w.want("writes after a rotation", w.writes(), "PUT keys/url")
}

func TestTypeWithoutGetIsWrittenAndGoesWithItsParent(t *testing.T) {
	const staticSite = `resource site 'Microsoft.Web/staticSites@2023-12-01' = {
  name: 'one'
  location: 'westeurope'
  resource settings 'config' = { name: 'appsettings', properties: { API: 'declared' } }
}`
	for name, c := range map[string]struct {
		source, child string
		fault         armtest.Fault
	}{
		"in the table":     {source: staticSite, child: "appsettings"},
		"that answers 405": {ownThing + thingPart, "default", armtest.Fault{Status: 405, Code: "MethodNotAllowed"}},
		"that answers 400": {ownThing + thingPart, "default", armtest.Fault{Status: 400, Code: "DisallowedResourceOperation"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.fault.Type, c.fault.Method = partType, "GET"
			w.Fail(c.fault)
			w.Fail(armtest.Fault{Method: "POST", Status: 403, Code: "AuthorizationFailed"}) // Its values cannot be listed either.
			w.apply(c.source)
			w.want("writes", w.writes(), "PUT one; PUT one/"+c.child)
			w.want("the preview announces a write", strings.Contains(w.preview(c.source), "modify one/"+c.child), true)
			w.apply(c.source)
			w.want("writes of the second run", w.writes(), "PUT one/"+c.child)
			w.ForgetCalls()
			w.delete()
			w.want("writes of the deletion", w.writes(), "DELETE one")
		})
	}
}

func TestUnknownTypeWithoutDeleteGoesWithItsParent(t *testing.T) {
	for name, behavior := range map[string]armtest.Type{"405": {Undeletable: true}, "400": {DeleteDisallowed: true}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Define(partType, behavior)
			w.apply(ownThing + thingPart)
			w.delete()
			w.want("left", w.Resources(), "[]")
		})
	}
}

func TestNameDoesNotMakeAnothersChildASetting(t *testing.T) {
	w := newWorld(t)
	w.Put(thingID+"/parts/default", withProperties(map[string]any{"size": 2}))
	w.wantError(w.tryApply(existingThing+thingPart), "not taken over")
}

func TestRecordsOfEarlierReleasesAreRecognised(t *testing.T) {
	t.Run("a role with the time from the answer to its PUT", func(t *testing.T) {
		w := newWorld(t)
		w.apply(account + grant)
		role := w.Resources("Microsoft.Authorization/roleAssignments")[0]
		w.rewriteJournal(role, `"unmarked@[^"]*"`, `"unmarked@2025-04-01T08:54:25.89Z"`)
		w.apply(account)
		w.want("the role exists", w.exists(role), false)
	})
	t.Run("a child with the mark that it shows of its site", func(t *testing.T) {
		w := newWorld(t)
		w.Define("Microsoft.Web/sites/hostNameBindings", armtest.Type{FromParent: []string{"location", "tags"}})
		binding := siteID + "/hostNameBindings/www"
		w.apply(siteWithSettings + "resource www 'Microsoft.Web/sites/hostNameBindings@2023-12-01' = { parent: site, name: 'www' }")
		w.rewriteJournal(binding, `"unmarked@`, `"marked@`)
		w.apply(siteWithSettings)
		w.want("the binding exists", w.exists(binding), false)
	})
	t.Run("a child that was taken for a setting by its name", func(t *testing.T) {
		w := newWorld(t)
		w.Put(thingID+"/parts/default", withProperties(map[string]any{"size": 1}))
		w.apply(existingThing + thingPart)
		w.apply(existingThing + strings.Replace(thingPart, "size: 1", "size: 2", 1))
		w.want("writes", w.writes(), "PUT one/default")
	})
}

func TestChildWithAnotherTimeOfCreationIsLeftAndNotReportedAsDeleted(t *testing.T) {
	w := newWorld(t)
	w.AddResource(thingID)
	w.apply(existingThing + thingPart)
	w.rewriteJournal(thingID+"/parts/default", `"unmarked@[^"]*"`, `"unmarked@2025-04-01T08:54:25.89Z"`)
	w.apply("")
	w.want("writes, deleted and detached", []any{w.writes(), len(w.record.Deleted), len(w.record.Detached)}, "[ 0 1]")
}
