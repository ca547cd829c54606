package azure_test

import (
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

func TestFunctionsDescribeAzure(t *testing.T) {
	w := newWorld(t)
	const accounts, subscription = "'Microsoft.Storage', 'storageAccounts'", "subscription().subscriptionId, 'West Europe'"
	const roles, locks = "'Microsoft.Authorization/roleDefinitions'", "Microsoft.Authorization/locks"
	for expression, want := range map[string]string{
		"deployer().objectId":                                                              armtest.Principal,
		"tenant().tenantId":                                                                armtest.Tenant,
		"environment().suffixes.storage":                                                   "core.windows.net",
		"pickZones(" + accounts + ", 'westeurope')":                                        "[1]",
		"pickZones(" + accounts + ", 'westeurope', 2, 1)":                                  "[2 3]",
		"pickZones(" + accounts + ", 'westus', 3)":                                         "[]",
		"providers(" + accounts + ").apiVersions[0]":                                       "2024-01-01",
		"providers('Microsoft.Storage').namespace":                                         "Microsoft.Storage",
		"roleDefinitions('Reader').id":                                                     armtest.RoleID("Reader"),
		"toPhysicalZone(" + subscription + ", '1')":                                        "westeurope-az3",
		"toLogicalZones(" + subscription + ", ['westeurope-az1'])":                         "[2]",
		"subscriptionResourceId(" + roles + ", roleDefinitions('Owner').roleDefinitionId)": armtest.RoleID("Owner"),
		"extensionResourceId(account.id, '" + locks + "', 'l')":                            accountID + "/providers/" + locks + "/l",
	} {
		w.apply(account + "output o object = { value: " + expression + " }")
		w.want(expression, w.output("o"), "map[value:"+want+"]")
	}
	for expression, want := range map[string]string{
		"pickZones(" + accounts + ", 'westeurope', 3, 1)": "westeurope has 3",
		"providers('Microsoft.Storage', 'nothing')":       `has no type "nothing"`,
		"providers('../resourceGroups')":                  "is not the namespace",
		"roleDefinitions('Nobody')":                       `no role named "Nobody"`,
	} {
		w.wantError(w.tryApply(account+"output o object = { value: "+expression+" }"), want)
	}
}

func TestEnvironmentDescribesSovereignCloud(t *testing.T) {
	w := newWorld(t)
	government := w.Cloud() // The credential needs no sign-in, so this host is never asked.
	government.ActiveDirectoryAuthorityHost = cloud.AzureGovernment.ActiveDirectoryAuthorityHost
	source := cloudauthtest.Fixed(cloudauth.Azure{Credential: w.Credential(), Cloud: government, Transport: w.Client()})
	w.engine = deploy.New(authoritytest.InClouds(source), deploy.EngineOptions{Resolver: scope.NewResolver(nil)})
	w.apply(account + "output o string = environment().suffixes.storage")
	w.want("the suffix", w.output("o"), "core.usgovcloudapi.net")
}

func TestModulesDeployToGroupsOfSubscriptionTemplate(t *testing.T) {
	w := newWorld(t)
	w.modules = map[string]string{"account.bicep": account + "output location string = resourceGroup().location"}
	const source = `targetScope = 'subscription'
resource data 'Microsoft.Resources/resourceGroups@2024-03-01' = { name: 'data', location: 'northeurope' }
module inside 'account.bicep' = { name: 'inside', scope: data }
output o string = inside.outputs.location`
	w.want("the preview", w.preview(source), "create data; create shop")
	w.apply(source)
	w.want("the location", w.output("o"), "northeurope")
	w.want("the resources", w.Resources(), []string{armtest.GroupID("data") + "/providers/" + accountType + "/shop"})
	w.delete()
	w.want("the group exists", w.exists(armtest.GroupID("data")), false)
}
