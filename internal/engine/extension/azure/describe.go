package azure

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// This file evaluates the template functions that describe Azure. They are invoked as actions of a subscription.

const subscriptionsVersion = "2022-12-01"

// describe evaluates a function in a subscription. The template has checked the number of its arguments.
func (t *Target) describe(ctx context.Context, subscription address, function string, args arguments) (result any, err error) {
	switch function {
	case "environment":
		return t.environment(), nil
	case "deployer":
		result, err = t.deployer(ctx, subscription)
	case "providers":
		result, err = t.provider(ctx, subscription, args.text(0), args.text(1))
	case "pickZones":
		result, err = t.pickZones(ctx, subscription, args)
	case "roleDefinitions":
		result, err = t.roleDefinition(ctx, subscription, args.text(0))
	case "toLogicalZone", "toLogicalZones":
		result, err = t.convertZones(ctx, args, "physicalZone", "logicalZone")
	case "toPhysicalZone", "toPhysicalZones":
		result, err = t.convertZones(ctx, args, "logicalZone", "physicalZone")
	default:
		return nil, core.Errorf(core.CodeInvalidTemplate, "%.80q is not a function that describes Azure", function)
	}
	return result, t.explain(ctx, "evaluate "+function+"() in", subscription, err)
}

// arguments are those of a template function.
type arguments []any

func (a arguments) text(i int) string {
	if i >= len(a) {
		return ""
	}
	text, _ := a[i].(string)
	return text
}

// number returns an optional argument, or -1 if it is not a small integer.
func (a arguments) number(i, otherwise int) int {
	if i >= len(a) {
		return otherwise
	}
	var n int16
	if raw, _ := json.Marshal(a[i]); json.Unmarshal(raw, &n) != nil {
		return -1
	}
	return int(n)
}

// segment checks a name that becomes a part of a request's path.
func segment(what, name string) error {
	if strings.Trim(name, ".") == "" || strings.Contains(name, "/") {
		return core.Errorf(core.CodeInvalidTemplate, "%.80q is not %s", name, what)
	}
	return nil
}

// environment returns the members of environment() in which the identity's cloud differs from the public one.
func (t *Target) environment() map[string]any {
	sovereign := func(name, portal, api, registry, vault string) map[string]any {
		return map[string]any{
			"name": name, "portal": portal, "resourceManager": "https://management." + api + "/",
			"sqlManagement": "https://management.core." + api + ":8443/",
			"authentication": map[string]any{
				"loginEndpoint": t.identity.Cloud.ActiveDirectoryAuthorityHost,
				"audiences":     []any{"https://management.core." + api + "/", "https://management." + api + "/"},
			},
			"suffixes": map[string]any{
				"storage": "core." + api, "sqlServerHostname": ".database." + api, "acrLoginServer": registry, "keyvaultDns": vault,
			},
		}
	}
	switch t.identity.Cloud.ActiveDirectoryAuthorityHost {
	case cloud.AzureGovernment.ActiveDirectoryAuthorityHost:
		return sovereign("AzureUSGovernment", "https://portal.azure.us", "usgovcloudapi.net", ".azurecr.us", ".vault.usgovcloudapi.net")
	case cloud.AzureChina.ActiveDirectoryAuthorityHost:
		return sovereign("AzureChinaCloud", "https://portal.azure.cn", "chinacloudapi.cn", ".azurecr.cn", ".vault.azure.cn")
	}
	return map[string]any{}
}

// deployer returns the principal of the identity, which the client learns from the token of any request.
func (t *Target) deployer(ctx context.Context, subscription address) (any, error) {
	_, err := t.send(ctx, request{method: http.MethodGet, path: subscription.id, version: subscriptionsVersion})
	t.stateMu.Lock()
	defer t.stateMu.Unlock()
	switch {
	case t.objectID != "":
		return map[string]any{"objectId": t.objectID, "tenantId": t.identity.TenantID, "userPrincipalName": ""}, nil
	case err != nil:
		return nil, err
	}
	return nil, core.Errorf(core.CodeTarget, "the token of the environment does not name its principal: pass the object ID as a parameter")
}

// provider describes a namespace, or one of its types if that is not empty.
func (t *Target) provider(ctx context.Context, subscription address, namespace, resourceType string) (map[string]any, error) {
	if err := segment("the namespace of a resource provider", namespace); err != nil {
		return nil, err
	}
	answer, err := t.send(ctx, request{method: http.MethodGet, path: subscription.id + "/providers/" + namespace, version: resourcesVersion})
	if err != nil || resourceType == "" {
		return answer.object(), err
	}
	if found := itemWith(answer.object()["resourceTypes"], "resourceType", resourceType); found != nil {
		return found, nil
	}
	return nil, core.Errorf(core.CodeInvalidTemplate, "the resource provider %.80s has no type %.80q", namespace, resourceType)
}

// itemWith returns the object in a list whose member has a value, apart from case and spaces, or nil.
func itemWith(list any, member, value string) map[string]any {
	items, _ := list.([]any)
	for _, item := range items {
		if object, ok := item.(map[string]any); ok && sameScalar("location", object[member], value) {
			return object
		}
	}
	return nil
}

// pickZones returns some of the availability zones of a type in a location, or none if it has none there.
func (t *Target) pickZones(ctx context.Context, subscription address, args arguments) (any, error) {
	count, offset := args.number(3, 1), args.number(4, 0)
	if count < 1 || offset < 0 || args.text(1) == "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "pickZones() needs a type, a positive number of zones, and no negative offset")
	}
	kind, err := t.provider(ctx, subscription, args.text(0), args.text(1))
	if err != nil {
		return nil, err
	}
	listed, _ := itemWith(kind["zoneMappings"], "location", args.text(2))["zones"].([]any)
	zones := slices.SortedFunc(slices.Values(listed), func(a, b any) int { // Azure lists them in any order.
		return strings.Compare(arguments{a}.text(0), arguments{b}.text(0))
	})
	if len(zones) > 0 && offset+count > len(zones) {
		return nil, core.Errorf(core.CodeInvalidTemplate, "pickZones() asks for %d zones after the first %d, but %.80s has %d",
			count, offset, args.text(2), len(zones))
	}
	return append([]any{}, zones[min(offset, len(zones)):min(offset+count, len(zones))]...), nil
}

func (t *Target) roleDefinition(ctx context.Context, subscription address, name string) (any, error) {
	role, err := t.roleNamed(ctx, subscription.id, name)
	switch {
	case err != nil:
		return nil, err
	case role == nil:
		return nil, core.Errorf(core.CodeInvalidTemplate, "the subscription has no role named %.80q", name)
	}
	return map[string]any{"id": role["id"], "roleDefinitionId": role["name"]}, nil
}

// convertZones maps a zone or a list of zones between the numbers of a subscription and the names of data centers.
func (t *Target) convertZones(ctx context.Context, args arguments, from, to string) (any, error) {
	if err := segment("the ID of a subscription", args.text(0)); err != nil {
		return nil, err
	}
	path := "/subscriptions/" + args.text(0) + "/locations"
	answer, err := t.send(ctx, request{method: http.MethodGet, path: path, version: subscriptionsVersion})
	if err != nil {
		return nil, err
	}
	mappings := itemWith(answer.object()["value"], "name", args.text(1))["availabilityZoneMappings"]
	convert := func(zone any) any { return core.StringAt(itemWith(mappings, from, arguments{zone}.text(0)), to) }
	zones, isList := args[len(args)-1].([]any)
	if !isList {
		return convert(args[len(args)-1]), nil
	}
	converted := []any{}
	for _, zone := range zones {
		converted = append(converted, convert(zone))
	}
	return converted, nil
}

// isDescription reports whether a call of [Target.Invoke] is one of [azureid.DescribeSubscription].
func isDescription(a address, args map[string]any) (arguments, bool) {
	list, ok := args[azureid.FunctionArguments].([]any)
	return list, ok && a.kind() == "microsoft.resources/subscriptions"
}
