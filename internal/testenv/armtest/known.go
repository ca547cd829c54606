package armtest

import (
	"cmp"
	"maps"
	"net/http"
	"strings"
)

// KnownTypes returns the types that a new server imitates. Their host names end in .invalid.
func KnownTypes() map[string]Type {
	types := managementTypes()
	for _, more := range []func() map[string]Type{
		networkTypes, storageTypes, cacheTypes, sqlTypes, cosmosTypes, messagingTypes, aiTypes, webTypes, settingTypes, serviceTypes,
	} {
		maps.Copy(types, more())
	}
	return types
}

// bare returns t without systemData and a provisioningState, like most child resources.
func bare(t Type) Type {
	t.NoState, t.NoSystemData = true, true
	return t
}

// accepting returns t with every request answered by 202 and both headers, as the database services do.
func accepting(t Type) Type {
	t.Create, t.Update, t.Delete, t.Created, t.Updated = BothHeaders, BothHeaders, BothHeaders, http.StatusAccepted, http.StatusAccepted
	return t
}

func twoKeys(action string) map[string]string {
	return map[string]string{action: `{"primaryKey":"{key}","secondaryKey":"{key}-2"}`}
}

func managementTypes() map[string]Type {
	return map[string]Type{
		typeSubscription: {Tags: IgnoresTags, NoSystemData: true, Undeletable: true},
		typeGroup:        {Tags: KeepsTags, Delete: LocationHeader, NoSystemData: true},
		typeLock:         bare(Type{Tags: IgnoresTags, NotFound: "LockNotFound"}),
		typeRoleAssignment: bare(Type{
			Tags: IgnoresTags, Updated: http.StatusCreated, NotFound: "RoleAssignmentNotFound", Echo: true,
			Defaults: `{"properties":{"scope":"{scope}","principalType":"ServicePrincipal"}}`,
		}),
		typeRoleDefinition: bare(Type{
			Tags: IgnoresTags, Updated: http.StatusCreated, NotFound: "RoleDefinitionDoesNotExist", Echo: true,
			Defaults: `{"properties":{"type":"CustomRole"}}`,
		}),
		typeIdentity: bare(Type{SelfLocation: true, Defaults: `{"tags":{}}`}),
		typeFederation: bare(Type{
			SelfLocation: true, NotFound: "NotFound", Overlap: "ConcurrentFederatedIdentityCredentialsWritesForSingleManagedIdentity",
		}),
		typeCluster: {
			Create: AsyncOperation, Update: AsyncOperation, Delete: BothHeaders, NoSystemData: true, Zones: true, Busy: "OperationNotAllowed",
			WriteOnly: []string{"properties.servicePrincipalProfile.secret", "properties.windowsProfile.adminPassword"},
			Defaults: `{"sku":{"name":"Base","tier":"Free"},"properties":{"kubernetesVersion":"1.33","enableRBAC":true,
				"fqdn":"{name}.hcp.azmk8s.invalid","powerState":{"code":"Running"},"nodeResourceGroup":"MC_{parent}_{name}",
				"oidcIssuerProfile":{"enabled":false}}}`,
		},
		typeVault: {
			Created: http.StatusOK, Create: ProvisioningState, Running: "RegisteringDns", NameTaken: "VaultAlreadyExists",
			Defaults: `{"tags":{},"properties":{"enableSoftDelete":true}}`,
		},
		// Its DELETE got 405 at first, and 400 in 2025 (Azure/terraform-provider-azapi issue 879). The specification gives it tags,
		// and a location that is read-only.
		typeVault + "/secrets": bare(Type{
			Created: http.StatusOK, DeleteDisallowed: true, WriteOnly: []string{"properties.value"},
			Tags: KeepsOnlyTags, FromParent: []string{"location"},
			Defaults: `{"properties":{"attributes":{"enabled":true},"secretUri":"https://{parent}.vault.azure.invalid/secrets/{name}",
				"secretUriWithVersion":"https://{parent}.vault.azure.invalid/secrets/{name}/1"}}`,
		}),
	}
}

func networkTypes() map[string]Type {
	network := func(t Type) Type {
		t.Create, t.Update, t.Delete, t.Running = AsyncOperation, AsyncOperation, BothHeaders, "Updating"
		t.Updating = cmp.Or(t.Updating, "Succeeded")
		t.ETags, t.NoSystemData, t.Inline = true, true, true
		return t
	}
	const guid = `{"properties":{"resourceGuid":"{guid}"}}`
	child := network(Type{NotFound: "NotFound"})
	// A PUT without the list deletes the children (Azure/azure-service-operator issue 1944). A network keeps its subnets since
	// the API version 2023-09-01 (Azure/azure-quickstart-templates issue 2786).
	return map[string]Type{
		"Microsoft.Network/virtualNetworks": network(Type{
			InUse: "InUseSubnetCannotBeDeleted", Children: map[string]string{"subnets": "2023-09-01", "virtualNetworkPeerings": ""},
			Defaults: `{"properties":{"resourceGuid":"{guid}","enableDdosProtection":false}}`,
		}),
		"Microsoft.Network/virtualNetworks/virtualNetworkPeerings": network(Type{NotFound: "NotFound", WeakReferences: true}),
		"Microsoft.Network/virtualNetworks/subnets": network(Type{
			InUse: "InUseSubnetCannotBeDeleted", NotFound: "NotFound", Overlap: "AnotherOperationInProgress",
			Defaults: `{"properties":{"delegations":[]}}`,
		}),
		"Microsoft.Network/publicIPAddresses": network(Type{
			InUse: "PublicIPAddressCannotBeDeleted", Zones: true, Updating: "Updating",
			Defaults: `{"properties":{"resourceGuid":"{guid}","ipAddress":"192.0.2.1","dnsSettings":{"fqdn":"{name}.cloudapp.azure.invalid"}}}`,
		}),
		"Microsoft.Network/networkSecurityGroups": network(Type{
			InUse: "InUseNetworkSecurityGroupCannotBeDeleted", Defaults: guid, Children: map[string]string{"securityRules": ""},
		}),
		"Microsoft.Network/routeTables": network(Type{
			InUse: "InUseRouteTableCannotBeDeleted", Defaults: guid, Children: map[string]string{"routes": ""},
		}),
		"Microsoft.Network/loadBalancers": network(Type{
			Defaults: `{"properties":{"resourceGuid":"{guid}","backendAddressPools":[]}}`, Children: map[string]string{"inboundNatRules": ""},
		}),
		"Microsoft.Network/networkSecurityGroups/securityRules": child,
		"Microsoft.Network/routeTables/routes":                  child,
		"Microsoft.Network/loadBalancers/inboundNatRules":       child,
		"Microsoft.Network/natGateways":                         network(Type{Defaults: guid}),
	}
}

func storageTypes() map[string]Type {
	const account = "Microsoft.Storage/storageAccounts"
	service := bare(Type{Created: http.StatusOK, Terse: true, Implicit: true, Undeletable: true})
	item := bare(Type{Created: http.StatusOK, Deleted: http.StatusNoContent})
	return map[string]Type{
		account: {
			Create: LocationHeader, Created: http.StatusAccepted, NoSystemData: true, NameTaken: "StorageAccountAlreadyTaken",
			Busy: "StorageAccountOperationInProgress", Validate: checkAccountName, Zones: true,
			Defaults: `{"tags":{},"sku":{"tier":"Standard"},"properties":{"supportsHttpsTrafficOnly":true,"statusOfPrimary":"available",
				"primaryEndpoints":{"blob":"https://{name}.blob.core.windows.invalid/","table":"https://{name}.table.core.windows.invalid/",
				"queue":"https://{name}.queue.core.windows.invalid/","file":"https://{name}.file.core.windows.invalid/"}}}`,
			Actions: map[string]string{"listKeys": `{"keys":[{"keyName":"key1","value":"{key}","permissions":"FULL"},
				{"keyName":"key2","value":"{key}-2","permissions":"FULL"}]}`},
		},
		account + "/blobServices": service, account + "/fileServices": service,
		account + "/queueServices": service, account + "/tableServices": service,
		account + "/blobServices/containers": bare(Type{ETags: true, NotFound: "ContainerNotFound"}),
		account + "/fileServices/shares":     bare(Type{ETags: true}),
		account + "/queueServices/queues":    item, account + "/tableServices/tables": item,
	}
}

func checkAccountName(name string, _ map[string]any) (code, message string) {
	if len(name) < 3 || len(name) > 24 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789") != "" {
		return "AccountNameInvalid", name + " is not a valid storage account name: use 3 to 24 digits and lowercase letters."
	}
	return "", ""
}

func cacheTypes() map[string]Type {
	return map[string]Type{
		"Microsoft.Cache/Redis": {
			Create: BothHeaders, Delete: LocationHeader, NoSystemData: true, DisplayLocation: true, NameTaken: "NameNotAvailable",
			Busy: "Conflict", Zones: true, Actions: twoKeys("listKeys"),
			Defaults: `{"tags":{},"properties":{"hostName":"{name}.redis.cache.windows.invalid","port":6379,"sslPort":6380,
				"enableNonSslPort":false,"redisVersion":"6.0"}}`,
		},
		"Microsoft.Cache/redisEnterprise": {
			Create: BothHeaders, Delete: BothHeaders, NoSystemData: true, DisplayLocation: true,
			Defaults: `{"tags":{},"properties":{"hostName":"{name}.redis.azure.invalid","resourceState":"Running"}}`,
		},
		"Microsoft.Cache/redisEnterprise/databases": {
			Create: BothHeaders, Update: BothHeaders, Delete: BothHeaders, NoSystemData: true, Actions: twoKeys("listKeys"),
			Defaults: `{"properties":{"port":10000,"clientProtocol":"Encrypted","resourceState":"Running"}}`,
		},
	}
}

func sqlTypes() map[string]Type {
	password := []string{"properties.administratorLoginPassword"}
	types := map[string]Type{
		"Microsoft.Sql/servers": accepting(bare(Type{
			NameTaken: "NameAlreadyExists", WriteOnly: password,
			Defaults: `{"kind":"v12.0","properties":{"fullyQualifiedDomainName":"{name}.database.windows.invalid","state":"Ready"}}`,
		})),
		"Microsoft.Sql/servers/databases":     accepting(bare(Type{Tags: KeepsTags, Defaults: `{"properties":{"status":"Online"}}`})),
		"Microsoft.Sql/servers/firewallRules": bare(Type{Created: http.StatusOK}),
	}
	for _, server := range []string{"Microsoft.DBforMySQL/flexibleServers", "Microsoft.DBforPostgreSQL/flexibleServers"} {
		types[server] = accepting(Type{
			NoState: true, Hidden: true, DisplayLocation: true, WriteOnly: password,
			Defaults: `{"properties":{"fullyQualifiedDomainName":"{name}.database.azure.invalid","state":"Ready"}}`,
		})
		types[server+"/databases"], types[server+"/firewallRules"] = accepting(bare(Type{})), accepting(bare(Type{}))
		types[server+"/configurations"] = accepting(bare(Type{Implicit: true, Undeletable: true}))
	}
	return types
}

func cosmosTypes() map[string]Type {
	const account = "Microsoft.DocumentDB/databaseAccounts"
	item := accepting(bare(Type{NotFound: "NotFound", WriteOnly: []string{"properties.options"}}))
	connection := func(suffix string) string {
		return `{"connectionString":"mongodb://{name}:{key}` + suffix + `@{name}.cosmos.azure.invalid:10255/","description":"Connection string"}`
	}
	return map[string]Type{
		account: {
			Create: BothHeaders, Update: BothHeaders, Delete: BothHeaders, Created: http.StatusOK, DisplayLocation: true,
			Defaults: `{"tags":{},"properties":{"documentEndpoint":"https://{name}.documents.azure.invalid:443/"}}`,
			Actions: map[string]string{
				"listKeys": `{"primaryMasterKey":"{key}","secondaryMasterKey":"{key}-2","primaryReadonlyMasterKey":"{key}-3",
					"secondaryReadonlyMasterKey":"{key}-4"}`,
				"listConnectionStrings": `{"connectionStrings":[` +
					strings.Join([]string{connection(""), connection("-2"), connection("-3"), connection("-4")}, ",") + `]}`,
			},
		},
		account + "/mongodbDatabases": item, account + "/mongodbDatabases/collections": item,
		account + "/sqlDatabases": item, account + "/sqlDatabases/containers": item,
	}
}

func messagingTypes() map[string]Type {
	const bus, hubs = "Microsoft.ServiceBus/namespaces", "Microsoft.EventHub/namespaces"
	const endpoint = `{"tags":{},"properties":{"serviceBusEndpoint":"https://{name}.servicebus.windows.invalid:443/","status":"Active"}}`
	const connection = "Endpoint=sb://{parent}.servicebus.windows.invalid/;SharedAccessKeyName={name};SharedAccessKey={key}"
	// The specification gives the children of a namespace a location that is read-only, and no tags.
	item := bare(Type{Created: http.StatusOK, Defaults: `{"location":"` + Location + `"}`})
	rule, subscription := item, item
	rule.Actions = map[string]string{"listKeys": `{"keyName":"{name}","primaryKey":"{key}","secondaryKey":"{key}-2",
		"primaryConnectionString":"` + connection + `","secondaryConnectionString":"` + connection + `-2"}`}
	root, topicRule := rule, rule
	topicRule.Defaults = ""
	root.ImplicitName, subscription.NotFound = "RootManageSharedAccessKey", "SubscriptionNotFound"
	// A namespace refuses its children until it is active (mspnp/serverless-reference-implementation issue 30).
	return map[string]Type{
		bus: {
			Create: ProvisioningState, Update: ProvisioningState, Delete: LocationHeader, Created: http.StatusOK, Running: "Created",
			NoSystemData: true, DisplayLocation: true, Defaults: endpoint, Inactive: "NotFound",
		},
		hubs: {
			Create: ProvisioningState, Update: ProvisioningState, Delete: BothHeaders, NoSystemData: true, NotFound: "NamespaceNotFound",
			Defaults: endpoint, Inactive: "NotFound",
		},
		bus + "/authorizationRules": root, bus + "/queues": item, bus + "/topics": item, bus + "/topics/authorizationRules": topicRule,
		bus + "/topics/subscriptions": subscription,
		hubs + "/authorizationRules":  root, hubs + "/eventhubs": item, hubs + "/eventhubs/authorizationRules": rule,
		hubs + "/eventhubs/consumergroups": item,
	}
}

func aiTypes() map[string]Type {
	return map[string]Type{
		"Microsoft.Search/searchServices": {
			Create: ProvisioningState, Running: "provisioning", Succeeded: "succeeded", NoSystemData: true, DisplayLocation: true,
			Defaults: `{"properties":{"status":"running","endpoint":"https://{name}.search.windows.invalid"}}`, Actions: twoKeys("listAdminKeys"),
		},
		"Microsoft.CognitiveServices/accounts": {
			Defaults: `{"properties":{"endpoint":"https://{name}.openai.azure.invalid/","endpoints":{}}}`,
			Actions:  map[string]string{"listKeys": `{"key1":"{key}","key2":"{key}-2"}`},
		},
	}
}
