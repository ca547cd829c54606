package azure

import "slices"

// These are the sources of several rows.
const (
	// fromSpecs is the REST API specification of the type.
	fromSpecs = "Azure/azure-rest-api-specs"
	// fromOperator is the code by which Azure Service Operator adds the live children to the PUT of a parent.
	fromOperator = "Azure/azure-service-operator, v2/api/network/customizations and issue 1944"
	// fromDefaults is Pulumi's list of the resources that exist before their first PUT.
	fromDefaults = "pulumi/pulumi-azure-native, defaultResourcesState.go"
)

// factTable returns what is known to differ between types. A type may have several rows.
func factTable() []fact {
	return slices.Concat(inlineFacts(), []fact{
		{kind: "KeyVault/vaults/accessPolicies", is: isAction | noGet | noDelete | noTags, source: fromSpecs},
		{kind: "KeyVault/vaults/secrets", is: noDelete, source: "Azure/terraform-provider-azapi, issue 879"},
		{kind: "Web/staticSites/config", is: alwaysExists | noGet | noDelete | noTags, source: "Azure/terraform-provider-azapi, issue 241"},
		{kind: "Web/sites/config", names: []string{"appsettings", "connectionstrings"}, is: hidesValues, source: fromSpecs},
		{kind: "Resources/tags", is: alwaysExists | noTags, source: fromDefaults},
	})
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
		{kind: "Network/loadBalancers", inline: lists("backendAddressPools"), source: fromSpecs},
		{kind: "Network/expressRouteCircuits", inline: lists("authorizations", "peerings"), source: fromSpecs},
		{kind: "Network/expressRouteCircuits/peerings", inline: lists("connections"), source: fromSpecs},
		{kind: "Network/expressRouteGateways", inline: lists("expressRouteConnections"), source: fromSpecs},
		{kind: "Network/routeFilters", inline: []inlineList{{property: "rules", child: "routeFilterRules"}}, source: fromSpecs},
		{kind: "Network/serviceEndpointPolicies", inline: lists("serviceEndpointPolicyDefinitions"), source: fromSpecs},
		{kind: "Network/virtualNetworkGateways", inline: lists("natRules"), source: fromSpecs},
		{kind: "Network/vpnGateways", source: fromSpecs,
			inline: append(lists("natRules"), inlineList{property: "connections", child: "vpnConnections"})},
		{kind: "Network/virtualHubs", inline: []inlineList{{property: "virtualHubRouteTableV2s", child: "routeTables"}}, source: fromSpecs},
		{kind: "KeyVault/vaults", source: "pulumi/pulumi-azure-native, custom_keyvault_accesspolicy.go",
			inline: []inlineList{{property: "accessPolicies", child: "accessPolicies", key: []string{"objectId", "applicationId"}}}},
	}
}
