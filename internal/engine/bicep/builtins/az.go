package builtins

import (
	"cmp"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

func azFunctions(in Context) table {
	t, str := table{"az", map[string]*Function{}}, types.String
	if in.ParamsFile {
		t.add("getSecret", DirectAssignment, takes(str, str, str, str).optional(str).returns(types.SecureString))
		return t
	}
	t.addScopeFunctions(cmp.Or(in.TargetScope, "resourceGroup"))
	if in.TargetScope == "local" {
		return t
	}
	// The longer forms start with a subscription, a group or both. They are overloads of their own because the number
	// of candidates decides the code of a mismatch.
	id, scopedID := takes(str, str).repeated().returns(str), takes(str, str, str).repeated().returns(str)
	t.add("resourceId subscriptionResourceId managementGroupResourceId", 0, id, scopedID)
	t.add("tenantResourceId", 0, id)
	t.add("extensionResourceId", 0, scopedID)
	t.add("reference", Runtime, takes(str).optional(str, str).returns(types.Object))

	list := types.ArrayOf(str)
	resourceType := record("ProviderResource", "resourceType", field("locations", list), field("apiVersions", list))
	provider := record("Provider", "namespace", field("resourceTypes", types.ArrayOf(resourceType)))
	t.add("providers", 0, takes(str).returns(provider), takes(str, str).returns(resourceType))
	t.add("deployer", 0, takes().returns(record("deployer", "objectId tenantId userPrincipalName")))
	t.add("deployment", 0, takes().returns(Deployment(in, nil)))
	t.add("environment", 0, takes().returns(environment()))
	t.add("roleDefinitions", 0, takes(str).returns(record("roleDefinition", "id roleDefinitionId")))
	t.add("pickZones", 0, takes(str, str, str).optional(types.Int, types.Int).returns(types.Array))
	t.add("toLogicalZone toPhysicalZone", Runtime, takes(str, str, str).returns(str))
	t.add("toLogicalZones toPhysicalZones", Runtime, takes(str, str, types.Array).returns(list))
	return t
}

// addScopeFunctions adds the functions that refer to a scope. Only those without arguments have properties, and they
// exist only where the target scope is inside the scope that they return.
func (t table) addScopeFunctions(target string) {
	add := func(scope types.ScopeKinds, o Overload, stringProperties string, others ...types.Property) {
		result := record(scope.String(), stringProperties, others...)
		result.Scope = scope
		t.add(scope.String(), 0, o.returns(result))
	}
	str := types.String
	add(types.ScopeSubscription, takes(str), "")
	add(types.ScopeResourceGroup, takes(str, str), "")
	if target != "local" {
		add(types.ScopeTenant, takes(), "tenantId country countryCode displayName")
		add(types.ScopeManagementGroup, takes(str), "")
	}
	switch target {
	case "managementGroup":
		details := record("details", "version updatedTime updatedBy", field("parent", record("parent", "id name type")))
		add(types.ScopeManagementGroup, takes(), "id name type",
			field("properties", record("properties", "tenantId displayName", field("details", details))))
	case "resourceGroup":
		add(types.ScopeResourceGroup, takes(), "id name type location managedBy",
			field("tags", dictionary(str)), field("properties", record("properties", "provisioningState")))
		fallthrough
	case "subscription":
		add(types.ScopeSubscription, takes(), "id subscriptionId tenantId displayName")
		add(types.ScopeResourceGroup, takes(str), "")
	}
}

func environment() types.Type {
	return record("environment",
		"activeDirectoryDataLake batch gallery graph graphAudience media name portal resourceManager sqlManagement vmImageAliasDoc",
		field("authentication", record("authentication", "identityProvider loginEndpoint tenant",
			field("audiences", types.ArrayOf(types.String)))),
		field("suffixes", record("suffixes", "acrLoginServer azureDatalakeAnalyticsCatalogAndJob azureDatalakeStoreFileSystem "+
			"azureFrontDoorEndpointSuffix keyvaultDns sqlServerHostname storage")))
}

// Deployment returns the type of deployment() in a file that declares the given metadata.
func Deployment(in Context, metadata []types.Property) types.Type {
	template := record("template", "contentVersion")
	if len(metadata) > 0 {
		template.Properties = append(template.Properties, field("metadata", record("metadata", "", metadata...)))
	}
	names := "name"
	if in.TargetScope != "" && in.TargetScope != "resourceGroup" {
		names = "name location"
	}
	return record("deployment", names, field("properties",
		record("properties", "", field("template", template), field("templateLink", record("templateLink", "id uri")))))
}

// Method returns a method of a resource with the given body, or nil. Every Azure resource has all methods whose names
// start with "list".
func Method(resource *types.ResourceType, body *types.ObjectType, name string) *Function {
	f, azure := &Function{Name: name, Flags: Runtime}, resource.Extension == ""
	for _, m := range body.Methods {
		if m.Name != name {
			continue
		}
		result := m.Output.Resolve()
		if azure || m.Input == nil {
			f.Overloads = append(f.Overloads, takes().returns(result))
		}
		if azure && m.Input != nil {
			f.Overloads = append(f.Overloads, takes(types.StringLiteral(resource.Version), m.Input.Resolve()).returns(result))
		} else if m.Input != nil {
			f.Overloads = append(f.Overloads, takes(m.Input.Resolve()).returns(result))
		}
	}
	switch {
	case azure && isListAction(name):
		f.Overloads = append(f.Overloads, takes().optional(types.String, types.Object).returns(types.Any))
	case azure && name == "getSecret" && strings.EqualFold(resource.Name, "Microsoft.KeyVault/vaults"):
		f.Flags, f.Overloads = SecureParameterOnly, []Overload{takes(types.String).optional(types.String).returns(types.SecureString)}
	case len(f.Overloads) == 0:
		return nil
	}
	return f
}
