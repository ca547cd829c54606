// Package azureid has the IDs and the scopes of the resources of Azure. It has no client of Azure.
package azureid

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Extension is the extension of the target for Azure Resource Manager (ARM). Templates do not import it: they declare its
// resources with their own types. A [extension.Resource] has the result of [Parse] as its ID, and the body of its PUT request
// as its properties.
const Extension = "Azure"

// InfoResource is the type of the additional information whose id names the Azure resource that an error is about.
const InfoResource = "azureResource"

// Scope returns the scope of the Azure resources that are managed with the identity of an environment.
func Scope(environment core.ID) extension.Scope {
	return extension.Scope{Extension: Extension, Environment: environment.String()}
}

// IsScope reports whether a scope is a result of [Scope]. A third-party extension of the same name has no environment.
func IsScope(s extension.Scope) bool { return s.Extension == Extension && s.Environment != "" }

// azurePlane precedes an ARM ID in inventories and references, whose IDs are all in a plane. Radius has the same form.
const azurePlane = "/planes/azure/azurecloud"

// IsARMID reports whether an ID is in a subscription or in a tenant of Azure, and not in a plane.
func IsARMID(id string) bool {
	lower := strings.ToLower(id)
	return strings.HasPrefix(lower, "/subscriptions/") || strings.HasPrefix(lower, "/providers/")
}

// Parse returns the ID under which the resource with an ARM ID is recorded.
func Parse(armID string) (core.ID, error) {
	id, err := core.ParseID(azurePlane + armID)
	if err != nil || !IsARMID(armID) || id.IsCollection() || strings.Contains(armID+"/", "/../") || strings.Contains(armID+"/", "/./") {
		return core.ID{}, core.Errorf(core.CodeInvalidTemplate, "%.300q is not the ID of an Azure resource", armID)
	}
	return id, nil
}

// ARMID is the inverse of [Parse]. It reports false for the ID of any other resource.
func ARMID(id core.ID) (armID string, ok bool) {
	if id.Plane != (core.Segment{Type: "azure", Name: "azurecloud"}) {
		return "", false
	}
	armID = strings.TrimPrefix(id.String(), azurePlane)
	return armID, IsARMID(armID)
}

// InCloud reports whether an ID is in one of the planes that Radius has for clouds.
func InCloud(id core.ID) bool {
	return slices.Contains([]string{"azure", "aws", "gcp"}, strings.ToLower(id.Plane.Type))
}

// PublicID returns an ID as users and clients see it: the ARM ID of an Azure resource, and any other ID unchanged.
func PublicID(id core.ID) string {
	if armID, ok := ARMID(id); ok {
		return armID
	}
	return id.String()
}

// ParsePublicID is the inverse of [PublicID].
func ParsePublicID(text string) (core.ID, error) {
	if IsARMID(text) {
		return Parse(text)
	}
	return core.ParseID(text)
}

// Parent returns the ARM ID of what contains a resource: its parent, the resource that it extends, its group or its
// subscription. It returns "" if there is none.
func Parent(armID string) string {
	parts := strings.Split(armID, "/") // Types and names come in pairs after the first, empty part.
	if len(parts) < 5 {
		return ""
	}
	if parts = parts[:len(parts)-2]; strings.EqualFold(parts[len(parts)-2], "providers") {
		parts = parts[:len(parts)-2]
	}
	return strings.Join(parts, "/")
}

// Lineage returns the recorded IDs of the resource with an ARM ID and of all that contains it, innermost first. It returns
// nil for any other text.
func Lineage(armID string) (ids []core.ID) {
	for ; IsARMID(armID); armID = Parent(armID) {
		if id, err := Parse(armID); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// Parents is [Lineage] without the resource itself, its group and its subscription.
func Parents(armID string) (ids []core.ID) {
	return slices.DeleteFunc(Lineage(Parent(armID)), func(id core.ID) bool { return !id.IsResource() })
}

// Contains reports whether the resource with one ARM ID is deleted together with that of another.
func Contains(outer, inner string) bool {
	return strings.HasPrefix(strings.ToLower(inner), strings.ToLower(outer)+"/")
}

// GroupType is the type of Azure's resource groups, whose IDs do not name it.
const GroupType = "Microsoft.Resources/resourceGroups"

// Name returns the type and the name in an ARM ID as a template writes them, such as Microsoft.Sql/servers/databases and
// shop/orders.
func Name(armID string) (resourceType, name string) {
	var types, names []string
	parts := strings.Split(armID, "/")
	for i := 1; i+1 < len(parts); i += 2 {
		switch {
		case strings.EqualFold(parts[i], "providers"):
			types, names = []string{parts[i+1]}, nil
		case i == 1 || (i == 3 && strings.EqualFold(parts[1], "subscriptions")):
			types, names = []string{"Microsoft.Resources", parts[i]}, []string{parts[i+1]}
		default:
			types, names = append(types, parts[i]), append(names, parts[i+1])
		}
	}
	return strings.Join(types, "/"), strings.Join(names, "/")
}

// Describe names the resource with an ARM ID for a message.
func Describe(armID string) string {
	resourceType, name := Name(armID)
	if strings.EqualFold(resourceType, GroupType) {
		return "resource group " + strconv.Quote(name)
	}
	return resourceType + " " + strconv.Quote(name)
}

// GetSecret is the action of a key vault that returns the value of a secret. SecretName and SecretVersion are its arguments.
const (
	GetSecret     = "getSecret"
	SecretName    = "name"
	SecretVersion = "version"
)

// KeptWith returns the way in which a resource is kept whose parent, which has an ARM ID, is kept.
func KeptWith(parent string, keep deletion.Keep) deletion.Keep {
	return deletion.Keep("it stays with " + Describe(parent) + ", which is left because " + string(keep))
}

// FunctionArguments is the entry of an action's arguments that holds those of a template function.
const FunctionArguments = "functionArguments"

// DescribeSubscription evaluates a template function that describes Azure, such as pickZones, in the subscription of a reference.
// The result is no secret.
func DescribeSubscription(ctx context.Context, t extension.Target, subscription extension.Ref, function string, args []any) (any, error) {
	return t.Invoke(ctx, subscription, function, map[string]any{FunctionArguments: append([]any{}, args...)})
}
