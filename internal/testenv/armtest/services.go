package armtest

// serviceTypes returns the types of which the fake knows only the read-only properties and the actions that public templates use.
func serviceTypes() map[string]Type {
	with := func(properties string) Type { return Type{Defaults: `{"properties":{` + properties + `}}`} }
	acting := func(t Type, action, result string) Type {
		t.Actions = map[string]string{action: result}
		return t
	}
	segment := Type{Implicit: true}
	relay := with(`"serviceBusEndpoint":"https://{name}.servicebus.windows.invalid:443/"`)
	const key = "https://{parent}.vault.azure.invalid/keys/{name}"
	return map[string]Type{
		"Microsoft.ApiManagement/service": with(`"gatewayUrl":"https://{name}.api.invalid",
			"portalUrl":"https://{name}.portal.invalid"`),
		"Microsoft.App/managedEnvironments":              with(`"defaultDomain":"{name}.apps.invalid","staticIp":"192.0.2.2"`),
		"Microsoft.AppConfiguration/configurationStores": with(`"endpoint":"https://{name}.azconfig.invalid"`),
		"Microsoft.ContainerRegistry/registries":         with(`"loginServer":"{name}.azurecr.invalid"`),
		"Microsoft.DBforMySQL/servers":                   with(`"fullyQualifiedDomainName":"{name}.mysql.database.azure.invalid"`),
		"Microsoft.EventGrid/topics":                     with(`"endpoint":"https://{name}.eventgrid.azure.invalid/api/events"`),
		"Microsoft.Insights/components": with(`"AppId":"{guid}","InstrumentationKey":"{guid}",
			"ConnectionString":"InstrumentationKey={guid}"`),
		"Microsoft.Network/dnsZones":               with(`"nameServers":["ns1.azure-dns.invalid."]`),
		"Microsoft.Network/privateEndpoints":       with(`"customDnsConfigs":[{"ipAddresses":["192.0.2.9"]}],"networkInterfaces":[]`),
		"Microsoft.Network/virtualNetworkGateways": with(`"bgpSettings":{"bgpPeeringAddress":"192.0.2.3"}`),
		"Microsoft.Network/vpnGateways": with(`"ipConfigurations":[{"privateIpAddress":"192.0.2.4","publicIpAddress":"192.0.2.5"},
			{"privateIpAddress":"192.0.2.6","publicIpAddress":"192.0.2.7"}]`),
		"Microsoft.Network/privateDnsZones/virtualNetworkLinks": {Tags: KeepsTags, WeakReferences: true},
		"Microsoft.Sql/servers/elasticPools":                    {Tags: KeepsTags},
		typeVault + "/keys":                                     with(`"keyUri":"` + key + `","keyUriWithVersion":"` + key + `/1"`),
		"Microsoft.OperationalInsights/workspaces": acting(with(`"customerId":"{guid}"`), "listKeys",
			`{"primarySharedKey":"{key}","secondarySharedKey":"{key}-2"}`),
		"Microsoft.Relay/namespaces":                                      relay,
		"Microsoft.Relay/namespaces/hybridConnections/authorizationRules": {Actions: twoKeys("listKeys")},
		// These are only parts of IDs. The role assignments of a share have fileshares in their scope.
		"Microsoft.Storage/storageAccounts/fileServices/fileshares": segment,
		typeSite + "/hybridConnectionNamespaces":                    segment,
		typeSite + "/slots/hybridConnectionNamespaces":              segment,
		typeSite + "/host": acting(Type{ImplicitName: "default"}, "listKeys",
			`{"masterKey":"{key}","functionKeys":{"default":"{key}-2"}}`),
	}
}
