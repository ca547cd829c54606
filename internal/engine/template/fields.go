package template

import (
	"slices"
	"strings"
)

// These are the fields allowed in each part of a template.
var (
	loopFieldNames = []string{"name", "count", "mode", "batchSize"}
	typeFieldNames = []string{
		"type", "$ref", "defaultValue", "allowedValues", "minValue", "maxValue", "minLength", "maxLength", "nullable",
		"items", "prefixItems", "properties", "additionalProperties", "discriminator",
	}
	outputFieldNames     = append([]string{"value", "copy", "condition"}, typeFieldNames...)
	deploymentFieldNames = []string{
		"template", "templateLink", "parameters", "parametersLink", "mode", "expressionEvaluationOptions",
		"extensionConfigs", "debugSetting", "name",
	}
	// documentationFieldNames are allowed in all of the above and have no effect.
	documentationFieldNames = []string{"metadata", "description", "comments"}
)

// checkAllowedFields rejects the first field of n that is not allowed. n may be nil.
func checkAllowedFields(n *node, what string, allowed []string) error {
	if n == nil {
		return nil
	}
	for _, m := range n.fields {
		if !containsFold(allowed, m.key) && !containsFold(documentationFieldNames, m.key) {
			return unknownFieldError(m, what, allowed)
		}
	}
	return nil
}

// CheckBodyFields rejects a field that neither the template language nor the resource's provider reads. allowed
// lists the provider's fields.
func (r *Resource) CheckBodyFields(allowed []string) error {
	for _, m := range r.n.fields {
		if !containsFold(allowed, m.key) && !resourceFields[strings.ToLower(m.key)] {
			return unknownFieldError(m, "this resource", allowed)
		}
	}
	return nil
}

func unknownFieldError(m *node, what string, allowed []string) error {
	if m.key == "validate" {
		return m.errorf(`the constraint "validate" (@validate in Bicep) is not supported: check the value with fail() instead`)
	}
	hint := didYouMean(m.key, allowed)
	if hint == "" {
		hint = " (allowed: " + strings.Join(allowed, ", ") + ")"
	}
	return m.errorf("%s has no field %q%s", what, m.key, hint)
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}

// declaredName returns the name of a property or of a nested deployment's parameter. Bicep writes the name "copy" as
// an expression, so that it does not declare a loop.
func (n *node) declaredName() string {
	if strings.EqualFold(n.key, "[string('copy')]") {
		return strings.Split(n.key, "'")[1]
	}
	return n.key
}
