package upgrade

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

// topic is a feature that notes are about.
type topic struct {
	name, title string
	// find returns something in the installation that uses the feature, or "". It is nil if the API does not show the feature.
	find func(*installation) string
}

// everybody is the topic of the notes that apply to every installation.
const everybody = "all"

// topics lists the topics in the order in which their notes are shown.
var topics = []topic{
	{everybody, "Every installation", nil},
	{"workloads", "Adopted workloads and Recipes", anyResource(func(r arm.Resource) bool { return r.Owner != nil })},
	{"templates", "Bicep and ARM templates", anyOf(ofType(deploymentType, stackType), recipeOfKind("bicep", "template"))},
	{"stacks", "Stacks", ofType(stackType)},
	{"git", "DeploymentTemplates", anyResource(func(r arm.Resource) bool { return r.Owner != nil && r.Owner.Kind == "DeploymentTemplate" })},
	{"helm", "Helm recipes", recipeOfKind("helm")},
	{"terraform", "Terraform recipes", recipeOfKind("terraform")},
	{"data", "Databases and queues", ofType("Radius.Data/", "Radius.Messaging/", "Radius.Storage/", "Applications.Datastores/",
		"Applications.Messaging/", "Applications.Link/")},
	{"containers", "Containers and gateways", anyResource(func(r arm.Resource) bool {
		return r.Owner == nil && hasType(r, "Applications.Core/containers", "Applications.Core/gateways", "Applications.Dapr/", "Radius.Compute/")
	})},
	{"builds", "Image builds", ofType("Radius.Compute/containerImages")},
	{"approval", "Approval", withProperty("approval")},
	{"azure", "Azure", withProperty("providers", "azure")},
	{"types", "Types of your own", func(i *installation) string { return i.ownType }},
	{"roles", "Roles", ofType("System.Authorization/roleAssignments")},
	{"settings", "Settings of recipes", anyOf(withProperty("recipeConfig"), withProperty("bicepSettings"), withProperty("terraformSettings"))},
	{"members", "Member clusters", func(i *installation) string { return i.member }},
	{"services", "Services", func(i *installation) string { return i.organization }},
	{"replicas", "PostgreSQL and several replicas", nil},
	{"oidc", "Sign-in with OIDC or client certificates", nil},
	{"scripts", "Scripts and programs that call Radial", nil},
}

// HiddenTopics returns the names of the topics that an installation's API does not show. Its operator has to name them.
func HiddenTopics() (names []string) {
	for _, t := range topics {
		if t.find == nil && t.name != everybody {
			names = append(names, t.name)
		}
	}
	return names
}

func anyOf(finders ...func(*installation) string) func(*installation) string {
	return func(i *installation) string {
		for _, find := range finders {
			if found := find(i); found != "" {
				return found
			}
		}
		return ""
	}
}

func anyResource(matches func(arm.Resource) bool) func(*installation) string {
	return func(i *installation) string {
		if at := slices.IndexFunc(i.resources, matches); at >= 0 {
			return i.resources[at].Name + " (" + i.resources[at].Type + ")"
		}
		return ""
	}
}

// hasType reports whether the type of a resource begins with one of the prefixes.
func hasType(r arm.Resource, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(strings.ToLower(r.Type), strings.ToLower(p)) })
}

func ofType(prefixes ...string) func(*installation) string {
	return anyResource(func(r arm.Resource) bool { return hasType(r, prefixes...) })
}

// withProperty finds an environment that has a property.
func withProperty(path ...string) func(*installation) string {
	return anyResource(func(r arm.Resource) bool {
		var value any = r.Properties
		for _, name := range path {
			object, _ := value.(map[string]any)
			value = object[name]
		}
		return value != nil && core.IsEnvironment(r.Type)
	})
}

// recipeOfKind finds an environment or a recipe pack with a recipe of one of the kinds.
func recipeOfKind(kinds ...string) func(*installation) string {
	return anyResource(func(r arm.Resource) bool {
		registered := recipeset.Registrations(&r)
		if hasType(r, resolve.PackType) {
			registered = recipeset.PackRecipes(resolve.Resource{Resource: &r})
		}
		return slices.ContainsFunc(registered, func(one recipeset.Registered) bool { return slices.Contains(kinds, strings.ToLower(one.Kind)) })
	})
}
