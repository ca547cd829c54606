package azure

import (
	"net/url"
	"slices"
	"strings"
)

// These are the sources of several rows.
const (
	// fromSpecs is the REST API specification of the type, as Bicep's types and the Azure CLI's models render it.
	fromSpecs = "Azure/azure-rest-api-specs, through Azure/bicep-types-az and Azure/aaz"
	// fromOperator is the code by which Azure Service Operator adds the live children to the PUT of a parent.
	fromOperator = "Azure/azure-service-operator, v2/api/network/customizations and issue 1944"
	// fromDefaults is Pulumi's list of the resources that exist before their first PUT.
	fromDefaults = "pulumi/pulumi-azure-native, defaultResourcesState.go"
	// fromCustomResource is followed by a file of Pulumi's exceptions. internal/testenv/armtest/README.md accounts for all of them.
	fromCustomResource = "pulumi/pulumi-azure-native, "
	// fromSpecsInferred is for a type whose specification prescribes its names. That they exist from the start is inferred.
	fromSpecsInferred = "inferred from " + fromSpecs
	// fromNetworkTypes is for a writable list whose items have the properties of a child type. The specification does not say that a
	// PUT deletes the children that the list lacks. That is assumed, because the assumption loses none.
	fromNetworkTypes = "Azure/bicep-types-az, microsoft.network/2024-05-01; the effect of a PUT is not checked"
	// fromSpecFile is followed by the file that lists all operations of the type.
	fromSpecFile = "Azure/azure-rest-api-specs, "
	// fromService is for the well-known names of what a service creates by itself.
	fromService = "general knowledge of the service, not checked against a recording"
)

// factTable returns what is known to differ between types. A type may have several rows.
func factTable() []fact {
	return slices.Concat(
		methodFacts(), defaultFacts(), builtInFacts(), singletonFacts(), tagFacts(), hiddenFacts(), inlineFacts(), siteFacts(),
	)
}

// rows returns one row for each type. An entry is a list of parents, a colon, and a list of the children that each of them has.
// An entry without a colon is a list of types.
func rows(is trait, source string, entries ...string) (all []fact) {
	for _, entry := range entries {
		parents, children, _ := strings.Cut(entry, ":")
		for _, parent := range strings.Fields(parents) {
			if children == "" {
				all = append(all, fact{kind: parent, is: is, source: source})
			}
			for _, child := range strings.Fields(children) {
				all = append(all, fact{kind: parent + "/" + child, is: is, source: source})
			}
		}
	}
	return all
}

// These are lists of types that have the same children.
const (
	sites        = "Web/sites Web/sites/slots"
	staticSites  = "Web/staticSites Web/staticSites/builds"
	namespaces   = "ServiceBus/namespaces EventHub/namespaces Relay/namespaces"
	sqlServers   = "Sql/servers Sql/managedInstances Synapse/workspaces"
	sqlDatabases = "Sql/servers/databases Sql/managedInstances/databases Synapse/workspaces/sqlPools"
	ossServers   = "DBforMySQL/servers DBforMySQL/flexibleServers DBforPostgreSQL/servers DBforPostgreSQL/flexibleServers DBforMariaDB/servers"
	apis         = "ApiManagement/service"
	cosmos       = "DocumentDB/databaseAccounts"
)

// methodFacts returns the rows about types that lack a method, or whose methods have another meaning.
func methodFacts() []fact {
	return slices.Concat(
		rows(isAction|noGet|noDelete|noTags, "Azure/azure-policy, issue 333", "KeyVault/vaults/accessPolicies"),
		rows(noGet|noDelete|alwaysExists|noTags, "Azure/terraform-provider-azapi, issue 241", staticSites+": config"),
		rows(noGet, fromSpecs, sites+": functions/keys", "RecoveryServices/vaults/certificates",
			"Sql/servers/databases/dataMaskingPolicies/rules"),
		rows(noGet|hasHead, fromSpecs, apis+": gateways/apis products/apis products/groups groups/users workspaces/groups/users",
			apis+"/notifications "+apis+"/workspaces/notifications: recipientEmails recipientUsers"),
		rows(noDelete, "Azure/terraform-provider-azapi, issue 879", "KeyVault/vaults/secrets"),
		rows(noDelete, "Azure/terraform-provider-azapi, issues 199 and 685", "Authorization/roleEligibilityScheduleRequests"),
		rows(noDelete, fromSpecFile+"2023-07-01/keys.json", "KeyVault/vaults/keys"),
		rows(noDelete, fromSpecFile+"2023-07-01/keysManagedHsm.json", "KeyVault/managedHSMs/keys"),
		rows(noDelete, fromSpecFile+"2020-10-01/RoleAssignmentScheduleRequest.json", "Authorization/roleAssignmentScheduleRequests"),
		rows(noDelete, fromSpecFile+"Storage.Management/EncryptionScope.tsp", "Storage/storageAccounts/encryptionScopes"),
		rows(noDelete, "Azure/aaz, the operations of 2022-08-01", "RecoveryServices/vaults/replicationAlertSettings"),
		rows(noDelete|noTags, fromCustomResource+"custom_securityinsights_sourcecontrol.go", "SecurityInsights/sourcecontrols"),
		rows(grantsAccess|noTags, "Azure/azure-cli, test_role_assignment_at_scope.yaml; terraform-provider-azurerm, issues 8584 and 9379",
			"Authorization/roleAssignments"),
	)
}

// defaultFacts returns the rows about types whose resources all exist as soon as their parent or scope does.
func defaultFacts() []fact {
	return slices.Concat(
		rows(alwaysExists|noTags, fromDefaults,
			"Resources/tags", "Security: advancedThreatProtectionSettings defenderForStorageSettings",
			"Storage/storageAccounts: blobServices fileServices queueServices tableServices",
			ossServers+": configurations", "DBforMySQL/servers DBforPostgreSQL/servers DBforMariaDB/servers: securityAlertPolicies",
			namespaces+": networkRuleSets",
			sqlServers+": securityAlertPolicies encryptionProtector azureADOnlyAuthentications",
			sqlDatabases+": securityAlertPolicies transparentDataEncryption", "Sql/servers Sql/servers/databases: advisors",
			"Sql/servers Sql/servers/databases Synapse/workspaces Synapse/workspaces/sqlPools: auditingSettings extendedAuditingSettings",
			"Sql/servers/databases Sql/managedInstances/databases: backupLongTermRetentionPolicies backupShortTermRetentionPolicies",
			"Sql/servers/databases Synapse/workspaces/sqlPools: dataMaskingPolicies geoBackupPolicies",
			"Insights/components: currentBillingFeatures proactiveDetectionConfigs",
			"AppPlatform/Spring: configServers monitoringSettings buildServices/agentPools",
			sites+": config basicPublishingCredentialsPolicies"),
		rows(alwaysExists|noTags, fromCustomResource+"custom_pim.go", "Authorization/roleManagementPolicies"),
		rows(alwaysExists|resettable|noTags, fromDefaults, sites+": networkConfig sourcecontrols"),
		rows(alwaysExists|noTags, fromSpecsInferred,
			"Security: pricings settings autoProvisioningSettings", "Insights/components/pricingPlans",
			"DBforMySQL/flexibleServers DBforPostgreSQL/flexibleServers: advancedThreatProtectionSettings",
			"DBforPostgreSQL/serverGroupsv2: coordinatorConfigurations nodeConfigurations",
			"Sql/servers Sql/servers/databases: auditingPolicies connectionPolicies advancedThreatProtectionSettings",
			"Sql/servers: devOpsAuditingSettings", "Sql/servers/databases Sql/managedInstances/databases: ledgerDigestUploads",
			"Sql/managedInstances: advancedThreatProtectionSettings databases/advancedThreatProtectionSettings",
			"Sql/managedInstances: dtc sqlAgent serverConfigurationOptions",
			"Synapse/workspaces: dedicatedSQLminimalTlsSettings managedIdentitySqlControlSettings",
			"RecoveryServices/vaults: backupconfig backupstorageconfig backupEncryptionConfigs",
			"CognitiveServices/accounts/defenderForAISettings", "Network: connections/sharedKey firewallPolicies/signatureOverrides",
			apis+": notifications portalsettings portalconfigs templates tenant",
			sites+": extensions privateAccess", "Web: staticSites/basicAuth hostingEnvironments/configurations hostingEnvironments/multiRolePools",
			cosmos+"/sqlDatabases "+cosmos+"/sqlDatabases/containers "+cosmos+"/tables: throughputSettings",
			cosmos+"/mongodbDatabases "+cosmos+"/mongodbDatabases/collections: throughputSettings",
			cosmos+"/gremlinDatabases "+cosmos+"/gremlinDatabases/graphs: throughputSettings",
			cosmos+"/cassandraKeyspaces "+cosmos+"/cassandraKeyspaces/tables: throughputSettings"),
	)
}

// builtInFacts returns the rows about the children that Azure creates among those that users name.
func builtInFacts() (all []fact) {
	named := func(names string, entries ...string) {
		for _, row := range rows(alwaysExists, fromService, entries...) {
			row.names = strings.Fields(names)
			all = append(all, row)
		}
	}
	named("master", "Sql/servers Sql/managedInstances: databases")
	named("postgres azure_maintenance azure_sys", "DBforPostgreSQL/servers DBforPostgreSQL/flexibleServers: databases")
	named("mysql sys information_schema performance_schema", "DBforMySQL/servers DBforMySQL/flexibleServers DBforMariaDB/servers: databases")
	named("$logs $blobchangefeed", "Storage/storageAccounts/blobServices/containers")
	named("$MetricsCapacityBlob", "Storage/storageAccounts/tableServices/tables")
	for _, service := range []string{"Blob", "File", "Queue", "Table"} {
		for _, series := range []string{"HourPrimary", "HourSecondary", "MinutePrimary", "MinuteSecondary"} {
			named("$Metrics"+series+"Transactions"+service, "Storage/storageAccounts/tableServices/tables")
		}
	}
	named("RootManageSharedAccessKey", namespaces+" NotificationHubs/namespaces: authorizationRules")
	named("$Default", "EventHub/namespaces/eventhubs/consumergroups", "Devices/IotHubs/eventHubEndpoints/ConsumerGroups")
	named("@", "Network/dnsZones: SOA NS", "Network/privateDnsZones/SOA")
	return all
}

// singletonFacts returns the rows about types with a prescribed name whose resource need not exist, or can be deleted.
func singletonFacts() []fact {
	return slices.Concat(
		rows(singleton|noTags, fromDefaults, sqlServers+" "+sqlDatabases+": vulnerabilityAssessments",
			"Storage/storageAccounts/blobServices/containers/immutabilityPolicies"),
		rows(singleton|noTags, fromSpecs,
			"Storage/storageAccounts: managementPolicies inventoryPolicies", "Cache/redis/patchSchedules",
			"Sql: servers/sqlVulnerabilityAssessments managedInstances/startStopSchedules", "ServiceBus/namespaces/migrationConfigurations",
			"ContainerService/deploymentSafeguards", "SecurityInsights/onboardingStates", "App/containerApps/authConfigs",
			cosmos+"/notebookWorkspaces"),
		[]fact{{kind: "ServiceBus/namespaces/topics/subscriptions/rules", names: []string{"$Default"}, is: singleton,
			source: fromCustomResource + "custom_servicebus_defaultrule.go"}},
	)
}

// tagFacts returns the rows about children that have tags, and about types that have a location but no tags.
func tagFacts() []fact {
	return slices.Concat(
		rows(hasTags, fromSpecs,
			"KeyVault/vaults: secrets keys", "Sql/servers: databases elasticPools jobAgents", "Sql/managedInstances/databases",
			"Synapse/workspaces: bigDataPools sqlPools", "Web/sites/slots", "Cdn/profiles: afdEndpoints endpoints",
			"App/managedEnvironments: certificates managedCertificates", "Compute: virtualMachines/extensions virtualMachines/runCommands",
			"Compute: hostGroups/hosts capacityReservationGroups/capacityReservations", "CognitiveServices/accounts/projects",
			"ContainerRegistry/registries: replications tasks webhooks", "Automation/automationAccounts: configurations modules runbooks",
			"MachineLearningServices/workspaces: computes batchEndpoints onlineEndpoints onlineEndpoints/deployments",
			"Network: privateDnsZones/virtualNetworkLinks dnsResolvers/inboundEndpoints dnsResolvers/outboundEndpoints",
			"Network/networkWatchers: connectionMonitors flowLogs", "NotificationHubs/namespaces/notificationHubs",
			"Resources/templateSpecs/versions", "SignalRService/signalR SignalRService/webPubSub: replicas"),
		rows(noTags, fromSpecs,
			"Authorization: locks policyAssignments policyDefinitions policySetDefinitions policyExemptions roleDefinitions",
			namespaces+": authorizationRules privateEndpointConnections", "ServiceBus/namespaces EventHub/namespaces: disasterRecoveryConfigs",
			"ServiceBus/namespaces: queues queues/authorizationRules",
			"ServiceBus/namespaces: topics topics/authorizationRules topics/subscriptions topics/subscriptions/rules",
			"EventHub/namespaces: eventhubs eventhubs/authorizationRules eventhubs/consumergroups applicationGroups schemagroups",
			"Relay/namespaces: hybridConnections hybridConnections/authorizationRules wcfRelays wcfRelays/authorizationRules",
			"Kusto/clusters: databases databases/dataConnections attachedDatabaseConfigurations",
			"AppConfiguration/configurationStores/replicas", "AppPlatform/Spring/apps", "Network/routeFilters/routeFilterRules",
			"Sql/servers: keys communicationLinks", "KeyVault/vaults CognitiveServices/accounts: privateEndpointConnections"),
		rows(noTags, "Azure/arm-template-whatif, issue 149", // These show the tags of their site.
			sites+": deployments domainOwnershipIdentifiers functions hostNameBindings hybridConnectionNamespaces/relays",
			sites+": privateEndpointConnections publicCertificates sitecontainers siteextensions virtualNetworkConnections",
			staticSites+": databaseConnections linkedBackends userProvidedFunctionApps", "Web/staticSites/customDomains"),
	)
}

// hiddenFacts returns the rows about values that a GET hides, and whose change Azure shows in another way than by systemData.
func hiddenFacts() []fact {
	listedBy := func(action string) []hiddenValues {
		return []hiddenValues{{path: []string{"properties"}, action: action}}
	}
	all := []fact{{kind: "KeyVault/vaults/secrets", source: fromSpecs,
		hidden: []hiddenValues{{path: []string{"properties", "value"}, version: "secretUriWithVersion"}}}}
	for _, site := range strings.Fields(sites) {
		all = append(all,
			fact{kind: site + "/config", hidden: listedBy("list"), source: fromSpecs, names: []string{
				"appsettings", "authsettings", "azurestorageaccounts", "backup", "connectionstrings", "metadata", "pushsettings",
			}},
			fact{kind: site, source: fromSpecs, hidden: []hiddenValues{
				{path: []string{"properties", "siteConfig", "appSettings"}, action: "config/appsettings/list"},
				{path: []string{"properties", "siteConfig", "connectionStrings"}, action: "config/connectionstrings/list"},
			}})
	}
	for _, site := range strings.Fields(staticSites) {
		all = append(all,
			fact{kind: site + "/config", names: []string{"appsettings"}, hidden: listedBy("../../listAppSettings"), source: fromSpecs},
			fact{kind: site + "/config", names: []string{"functionappsettings"}, hidden: listedBy("../../listFunctionAppSettings"),
				source: fromSpecs})
	}
	return all
}

// siteFacts returns the rows about web apps. Azure deletes a plan with its last site, unless it is told not to.
func siteFacts() (all []fact) {
	for _, site := range strings.Fields(sites) {
		all = append(all, fact{
			kind: site, source: fromCustomResource + "custom_webapp.go",
			shown: []shownByChild{{property: "siteConfig", child: "config/web"}}, deleteQuery: url.Values{"deleteEmptyServerFarm": {"false"}},
		})
	}
	return all
}

// lists returns inline lists that are named like the type of their children.
func lists(properties ...string) (inline []inlineList) {
	for _, property := range properties {
		inline = append(inline, inlineList{property: property, child: property})
	}
	return inline
}

// inlineFacts returns the rows about parents that hold their children.
func inlineFacts() []fact {
	return []fact{
		{kind: "Network/virtualNetworks", inline: lists("subnets", "virtualNetworkPeerings"), source: fromOperator},
		{kind: "Network/networkSecurityGroups", inline: lists("securityRules"), source: fromOperator},
		{kind: "Network/routeTables", inline: lists("routes"), source: fromOperator},
		{kind: "Network/loadBalancers", inline: lists("inboundNatRules"), source: fromOperator},
		{kind: "Network/loadBalancers", inline: lists("backendAddressPools"), source: fromNetworkTypes},
		{kind: "Network/expressRouteCircuits", inline: lists("authorizations", "peerings"), source: fromNetworkTypes},
		{kind: "Network/expressRouteCircuits/peerings", inline: lists("connections"), source: fromNetworkTypes},
		{kind: "Network/expressRouteGateways", inline: lists("expressRouteConnections"), source: fromNetworkTypes},
		{kind: "Network/routeFilters", inline: []inlineList{{property: "rules", child: "routeFilterRules"}}, source: fromNetworkTypes},
		{kind: "Network/serviceEndpointPolicies", inline: lists("serviceEndpointPolicyDefinitions"), source: fromNetworkTypes},
		{kind: "Network/virtualNetworkGateways", inline: lists("natRules"), source: fromNetworkTypes},
		{kind: "Network/vpnGateways", source: fromNetworkTypes,
			inline: append(lists("natRules"), inlineList{property: "connections", child: "vpnConnections"})},
		{kind: "Network/virtualHubs", source: fromNetworkTypes,
			inline: []inlineList{{property: "virtualHubRouteTableV2s", child: "routeTables"}}},
		{kind: "Network/expressRouteCrossConnections", inline: lists("peerings"), source: fromNetworkTypes},
		{kind: "Network/vpnServerConfigurations", inline: lists("configurationPolicyGroups"), source: fromNetworkTypes},
		{kind: "KeyVault/vaults", source: fromCustomResource + "custom_keyvault_accesspolicy.go",
			inline: []inlineList{{property: "accessPolicies", child: "accessPolicies", key: []string{"objectId", "applicationId"}}}},
	}
}
