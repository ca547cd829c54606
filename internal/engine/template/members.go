package template

import (
	"slices"
	"strings"
)

// The members that parts of a template may have.
var (
	loopMemberNames = []string{"name", "count", "mode", "batchSize"}
	typeMemberNames = []string{
		"type", "$ref", "defaultValue", "allowedValues", "minValue", "maxValue", "minLength", "maxLength", "nullable",
		"items", "prefixItems", "properties", "additionalProperties", "discriminator",
	}
	outputMemberNames     = append([]string{"value", "copy", "condition"}, typeMemberNames...)
	deploymentMemberNames = []string{
		"template", "templateLink", "parameters", "parametersLink", "mode", "expressionEvaluationOptions",
		"extensionConfigs", "debugSetting", "name",
	}
	// remarkMemberNames are for readers, and are allowed beside all of the above.
	remarkMemberNames = []string{"metadata", "description", "comments"}
)

// onlyMembers refuses the first member of n that is not allowed. n may be nil.
func onlyMembers(n *node, what string, allowed []string) error {
	if n == nil {
		return nil
	}
	for _, m := range n.members {
		if !containsFold(allowed, m.key) && !containsFold(remarkMemberNames, m.key) {
			return unknownMember(m, what, allowed)
		}
	}
	return nil
}

// CheckBodyMembers refuses a member that neither the language nor the resource's
// provider reads. allowed are the provider's members.
func (r *Resource) CheckBodyMembers(allowed []string) error {
	for _, m := range r.n.members {
		if !containsFold(allowed, m.key) && !resourceMembers[strings.ToLower(m.key)] {
			return unknownMember(m, "this resource", allowed)
		}
	}
	return nil
}

func unknownMember(m *node, what string, allowed []string) error {
	hint := didYouMean(m.key, allowed)
	if hint == "" {
		hint = " (it takes: " + strings.Join(allowed, ", ") + ")"
	}
	return m.errorf("%s has no member %q%s", what, m.key, hint)
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
