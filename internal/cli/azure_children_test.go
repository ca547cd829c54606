package cli_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

// applyStack applies a Bicep file as a stack, and checks the number of its writes.
func (s *azureSetup) applyStack(name, source string, writes int, flags ...string) {
	s.t.Helper()
	s.run(0, "succeeded", writes, append([]string{"stack", "apply", name, "-f", s.write(name+".bicep", source), "-e", "prod"}, flags...)...)
}

func TestRepairInAzureKeepsChildrenAndIgnoredValues(t *testing.T) {
	s := newAzureSetup(t)
	s.applyStack("web", `resource group 'Microsoft.Network/networkSecurityGroups@2024-05-01' = {
  name: 'web'
  location: 'westeurope'
  tags: { team: 'shop' }
  properties: { securityRules: [
    { name: 'inline', properties: { priority: 1, access: 'Deny' } }
    { name: 'both', properties: { priority: 2 } }
  ] }
  resource both 'securityRules' = { name: 'both', properties: { priority: 3 } }
  resource child 'securityRules' = { name: 'child', dependsOn: [both] }
}`, 3, "--drift-ignore", "/properties/securityRules/0/properties/priority")
	id := armtest.ResourceID("Microsoft.Network/networkSecurityGroups", "web")
	s.arm.Put(id+"/securityRules/theirs", map[string]any{})
	hotfix := func(access string) {
		s.arm.Put(id+"/securityRules/inline", map[string]any{"properties": map[string]any{"priority": "hotfix", "access": access}})
	}
	hotfix("Deny")
	s.arm.Tag(id, "note", "added")
	s.run(0, "", 0, "drift", "check", "stack/web", "--exit-code")
	hotfix("Allow")
	s.run(0, "repaired", 2, "drift", "repair", "stack/web")
	s.run(0, "", 0, "drift", "check", "stack/web", "--exit-code")
	priority, note := core.StringAt(s.arm.Resource(id+"/securityRules/inline"), "properties", "priority"), s.arm.Resource(id)["tags"]
	if all := s.arm.Resources(); len(all) != 5 || priority != "hotfix" || note.(map[string]any)["note"] != "added" {
		t.Errorf("got the resources %q, the priority %q and the tags %v", all, priority, note)
	}
}

func TestRepairOfATagInAzureNeedsNoSecret(t *testing.T) {
	s := newAzureSetup(t)
	tagged := strings.Replace(azureTemplate, "location:", "tags: { team: 'shop' }\n  location:", 1)
	s.applyStack("db", tagged, 1, "-p", "password="+azurePassword)
	s.arm.Tag(armtest.ResourceID("Microsoft.Sql/servers", "shop"), "team", "sales")
	s.run(0, "repaired", 1, "drift", "repair", "stack/db")
	s.run(0, "", 0, "drift", "check", "stack/db", "--exit-code")
}

func TestChangedSecretThatAzureShowsIsDrift(t *testing.T) {
	const source = `@secure()
param password string
resource thing 'Microsoft.Test/things@2024-01-01' = {
  name: 'thing'
  location: 'westeurope'
  tags: { token: 'tag-${password}' }
  properties: { token: 'field-${password}', items: ['item-${password}'] }
}
` + azureServer
	id := armtest.ResourceID("Microsoft.Test/things", "thing")
	for name, c := range map[string]struct {
		path   string
		change func(tags, properties map[string]any)
	}{
		"a changed tag":   {"/tags/token", func(tags, _ map[string]any) { tags["token"] = azurePassword }},
		"a removed tag":   {"/tags/token", func(tags, _ map[string]any) { delete(tags, "token") }},
		"a changed field": {"/properties/token", func(_, properties map[string]any) { properties["token"] = azurePassword }},
		"a removed list":  {"/properties/items", func(_, properties map[string]any) { delete(properties, "items") }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAzureSetup(t)
			s.applyStack("web", source, 2, "-p", "password="+azurePassword)
			s.run(0, "", 0, "drift", "check", "stack/web", "--exit-code")
			body := s.arm.Written(id)
			c.change(body["tags"].(map[string]any), body["properties"].(map[string]any))
			s.arm.Put(id, body)
			s.run(5, c.path, 0, "drift", "check", "stack/web", "--exit-code")
			s.run(1, "deploy the stack again", 0, "drift", "repair", "stack/web")
			s.checkStore()
			s.applyStack("web", source, 1, "-p", "password="+azurePassword)
			s.run(0, "", 0, "drift", "check", "stack/web", "--exit-code")
		})
	}
}

func TestRepairInAzureRecreatesChildrenOnlyInItsOwnParent(t *testing.T) {
	s := newAzureSetup(t)
	s.applyStack("files", `resource account 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: 'files'
  location: 'westeurope'
  resource blobs 'blobServices' = {
    name: 'default'
    properties: { isVersioningEnabled: true }
    resource data 'containers' = { name: 'data' }
  }
}`, 3)
	id := armtest.ResourceID("Microsoft.Storage/storageAccounts", "files")
	s.arm.Remove(id + "/blobServices/default/containers/data")
	s.run(0, "data was deleted", 0, "drift", "check", "stack/files")
	s.arm.Remove(id)
	s.run(0, "repaired", 3, "drift", "repair", "stack/files", "--recreate")
	s.run(0, "", 0, "drift", "check", "stack/files", "--exit-code")
	s.arm.Remove(id)
	s.arm.AddResource(id)
	s.run(1, "its parent cannot be compared", 0, "drift", "repair", "stack/files", "--recreate")
}

func TestDeletionOfAResourceSaysWhatItsRecipeHasLeft(t *testing.T) {
	s := newAzureSetup(t)
	s.write("recipe.json", compileForAzure(`param context object
resource account 'Microsoft.Storage/storageAccounts@2023-05-01' = { name: 'files', location: 'westeurope' }`))
	s.run(0, "", 1, "resource", "create", "Applications.Core/extenders", "files", "-e", "prod")
	s.arm.Put(armtest.ResourceID("Microsoft.Storage/storageAccounts", "files")+"/blobServices/default/containers/uploads", map[string]any{})
	s.run(0, `because deleting it would also delete Microsoft.Storage/storageAccounts/blobServices/containers "files/default/uploads"`, 1,
		"resource", "delete", "extenders", "files", "--yes")
}

func TestParentInAzureIsNotDeletedOverTheChildOfAnotherStack(t *testing.T) {
	s := newAzureSetup(t)
	s.applyStack("parent", "resource parent 'Microsoft.Test/things@2024-01-01' = { name: 'shared', location: 'westeurope' }", 1)
	s.applyStack("child", "resource child 'Microsoft.Test/things/parts@2024-01-01' = { name: 'shared/one' }", 1)
	const said = `would also delete Microsoft.Test/things/parts "shared/one"`
	s.run(0, said, 0, "stack", "what-if", "parent", "-f", s.write("empty.bicep", "output a int = 1"))
	s.run(0, said, 1, "stack", "delete", "parent", "--yes")
	if all := s.arm.Resources(); len(all) != 2 {
		t.Errorf("got the resources %q, want the parent and its child", all)
	}
}
