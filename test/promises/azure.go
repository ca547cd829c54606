package promises

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/test/promises/oracle"
)

// An item in Azure is a storage account and a security group. The account has a setting that always exists, and a container. The
// group has a rule in its list, one that is declared as a child, and a role assignment.
const (
	bicepAccount = `resource NAME 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: '%s'
  location: resourceGroup().location
  kind: 'StorageV2'
  sku: { name: 'Standard_LRS' }
  tags: { version: 'VERSION'%s }
%s}
resource NAMEDefender 'Microsoft.Security/defenderForStorageSettings@2025-01-01' = {
  scope: NAME
  name: 'current'
  properties: { isEnabled: true }
}
`
	bicepBlobs = "  resource blobs 'blobServices' = { name: 'default', resource data 'containers' = { name: 'data'%s } }\n"
	bicepGroup = `resource NAMEGroup 'Microsoft.Network/networkSecurityGroups@2023-09-01' = {
  name: '%s'
  location: resourceGroup().location
  tags: { version: 'VERSION' }
  properties: { securityRules: [%s] }
}
`
	bicepRule = `name: '%s', properties: {
    priority: %d, direction: 'Inbound', access: 'Deny', protocol: 'Tcp'
    sourceAddressPrefix: '*', sourcePortRange: '*', destinationAddressPrefix: '*', destinationPortRange: '%d'
  }`
	bicepChildRule = "resource NAMERule 'Microsoft.Network/networkSecurityGroups/securityRules@2023-09-01' = { parent: NAMEGroup, %s }\n"
	bicepRole      = `resource NAMERole 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  scope: NAMEGroup
  name: '%s'
  properties: { roleDefinitionId: '%s', principalId: '%s', principalType: 'ServicePrincipal' }
}
`
)

// blobContainer is the path of a storage account's container, and childPriority the priority of the rule that is declared as a child.
const (
	blobContainer = "/blobServices/default/containers/data"
	childPriority = 4000
)

// account returns the name of the item's storage account, which must be unique in all of Azure.
func (u use) account() string { return strings.ReplaceAll(u.site.name, "-", "") + u.name }

func securityGroupOf(account string) string { return account + "-net" }

func (s *site) accountID(account string) string {
	return armtest.GroupID(s.name) + "/providers/Microsoft.Storage/storageAccounts/" + account
}

func (s *site) securityGroupID(account string) string {
	return armtest.GroupID(s.name) + "/providers/Microsoft.Network/networkSecurityGroups/" + securityGroupOf(account)
}

// assignment returns the name of the item's role assignment.
func (u use) assignment() string {
	b := sha256.Sum256([]byte(u.account()))
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// listedPriority returns the priority of the rule in the group's list, which changes with each edit.
func (u use) listedPriority() int { return 100 + u.version }

func azureResources(u use) string {
	blobs := fmt.Sprintf(bicepBlobs, when(!u.has("bare"), ", properties: { publicAccess: 'None' }"))
	retain := when(u.has("keep"), ", 'radapp.io-deletion-policy': 'Retain'")
	web, ssh := fmt.Sprintf(bicepRule, "web", u.listedPriority(), 80), fmt.Sprintf(bicepRule, "ssh", childPriority, 22)
	return u.fill(strings.Join([]string{
		fmt.Sprintf(bicepAccount, u.account(), retain, when(!u.has("stateless"), blobs)),
		fmt.Sprintf(bicepGroup, securityGroupOf(u.account()), "{ "+web+" }"+when(u.has("bare"), ", { "+ssh+" }")),
		when(!u.has("bare"), fmt.Sprintf(bicepChildRule, ssh)),
		when(!u.has("stateless"), fmt.Sprintf(bicepRole, u.assignment(), armtest.RoleID("Reader"), armtest.Principal)),
	}, ""))
}

func azureFacts(u use) oracle.Facts {
	account, group := "Azure/"+u.account(), "Azure/"+securityGroupOf(u.account())
	f := oracle.Facts{
		account: {"version": u.versionText(), "isEnabled": "true"}, group: {"version": u.versionText()},
		group + "/securityRules/web": {"priority": strconv.Itoa(u.listedPriority())},
		group + "/securityRules/ssh": {"priority": strconv.Itoa(childPriority)},
	}
	if !u.has("stateless") {
		f[account+blobContainer], f[group+"/providers/Microsoft.Authorization/roleAssignments/"+u.assignment()] = nil, nil
	}
	return f
}
