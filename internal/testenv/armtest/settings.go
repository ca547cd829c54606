package armtest

import (
	"net/http"
	"strings"
)

// settingTypes returns the resources that exist as soon as their parent does. They and their first values are those of
// pulumi/pulumi-azure-native, provider/pkg/openapi/defaults/defaultResourcesState.go. Storage and databases have more.
func settingTypes() map[string]Type {
	setting := func(properties string) Type {
		return bare(Type{Created: http.StatusOK, Implicit: true, Undeletable: true, Initial: `{"properties":{` + properties + `}}`})
	}
	const server, database, disabled = "Microsoft.Sql/servers/", "Microsoft.Sql/servers/databases/", `"state":"Disabled"`
	types := map[string]Type{
		"Microsoft.Security/defenderForStorageSettings":       setting(`"isEnabled":false`),
		"Microsoft.Security/advancedThreatProtectionSettings": setting(`"isEnabled":false`),
		"Microsoft.ServiceBus/namespaces/networkRuleSets":     setting(`"defaultAction":"Deny"`),
		"Microsoft.EventHub/namespaces/networkRuleSets":       setting(`"defaultAction":"Deny"`),
		"Microsoft.DBforPostgreSQL/servers/configurations":    setting(`"source":"system-default"`),
		"Microsoft.DBforMySQL/servers/configurations":         setting(`"source":"system-default"`),
		server + "encryptionProtector":                        setting(`"serverKeyType":"ServiceManaged"`),
		database + "backupShortTermRetentionPolicies":         setting(`"retentionDays":7`),
		database + "backupLongTermRetentionPolicies":          setting(`"weeklyRetention":"PT0S"`),
		database + "transparentDataEncryption":                setting(""),
	}
	for _, name := range []string{"auditingSettings", "extendedAuditingSettings", "securityAlertPolicies"} {
		types[server+name], types[database+name] = setting(disabled), setting(disabled)
	}
	for _, site := range []string{typeSite, typeSite + "/slots"} {
		// A site's settings show its location and tags, and hide their secret values (Azure/arm-template-whatif issue 149).
		config := setting("")
		config.Lists = map[string]string{"list": ""}
		config.FromParent, config.ListedOnly = []string{"location", "tags"}, []string{"appsettings", "connectionstrings"}
		publishing := setting(`"allow":true`)
		publishing.FromParent = config.FromParent
		types[site+"/config"], types[site+"/basicPublishingCredentialsPolicies"] = config, publishing
	}
	return types
}

// listedProperties returns the hidden properties of a setting. The app settings of a site are those of the later of two writes: the
// setting's, and the site's with siteConfig.appSettings.
func (s *Server) listedProperties(r *resource) object {
	properties, _ := r.written["properties"].(object)
	site := s.find(r.parent)
	items, listed := itemsOf(site.written, "siteConfig.appSettings")
	if !listed || !strings.EqualFold(r.name, "appsettings") || r.changed.After(site.changed) {
		return clone(properties)
	}
	properties = object{}
	for _, item := range items {
		properties[textAt(item, "name")] = item["value"]
	}
	return properties
}

// webTypes returns the types of App Service and Container Apps.
func webTypes() map[string]Type {
	site := bare(Type{
		Created: http.StatusOK, Tags: KeepsTags, DisplayLocation: true,
		// A GET of a site has null for these (Azure/arm-template-whatif issue 149).
		WriteOnly: []string{"properties.siteConfig.appSettings", "properties.siteConfig.connectionStrings"},
		Defaults: `{"properties":{"state":"Running","defaultHostName":"{name}.azurewebsites.invalid",
			"hostNames":["{name}.azurewebsites.invalid"],"customDomainVerificationId":"{guid}","outboundIpAddresses":"192.0.2.8"}}`,
	})
	return map[string]Type{
		typeSite: site, typeSite + "/slots": site,
		"Microsoft.Web/staticSites": bare(Type{
			Created: http.StatusOK, DisplayLocation: true, WriteOnly: []string{"properties.repositoryToken"},
			Lists:    map[string]string{"listappsettings": "/config/appsettings", "listfunctionappsettings": "/config/functionappsettings"},
			Defaults: `{"properties":{"defaultHostname":"{name}.azurestaticapps.invalid"}}`,
		}),
		// It answers GET and DELETE with 405 (Azure/terraform-provider-azapi issues 241 and 256).
		"Microsoft.Web/staticSites/config": bare(Type{Created: http.StatusOK, Implicit: true, Unreadable: true, Undeletable: true}),
		// The specification marks the value of a secret x-ms-secret. The transport comes back as Auto or Http
		// (Azure/azure-cli issue 28864).
		"Microsoft.App/containerApps": {
			Create: AsyncOperation, Update: AsyncOperation, Delete: LocationHeader, Running: "InProgress", Updating: "InProgress",
			DisplayLocation: true, WriteOnly: []string{"properties.configuration.secrets.*.value"},
			Capitalized: []string{"properties.configuration.ingress.transport"},
			Defaults:    `{"properties":{"configuration":{"ingress":{"fqdn":"{name}.azurecontainerapps.invalid"}}}}`,
		},
	}
}
