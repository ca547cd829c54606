package template

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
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

// checkAllowedFields rejects a field of n that is misspelt or a constraint, and notes other unknown ones as ignored. n may be nil.
func (t *Template) checkAllowedFields(n *node, what string, allowed []string) error {
	if n == nil {
		return nil
	}
	for _, m := range n.fields {
		switch {
		case containsFold(allowed, m.key) || containsFold(documentationFieldNames, m.key):
		case m.key == "validate" || core.Misspelt(m.key, allowed) != "":
			return unknownFieldError(m, what, allowed)
		case len(t.ignored) < maxIgnored:
			t.ignored = append(t.ignored, fmt.Sprintf("%s has no field %.80q, so it is ignored", what, m.key))
		}
	}
	return nil
}

// maxIgnored limits the warnings about the fields of one template.
const maxIgnored = 20

// Ignored describes the template's fields that have no effect, apart from those of resources.
func (p *Expansion) Ignored() []string { return p.t.ignored }

// CheckBodyFields returns the fields and options that neither the template language nor the resource's provider reads.
// allowed lists the provider's fields. See [MayIgnore] for those that are an error.
func (r *Resource) CheckBodyFields(allowed []string) (ignored []string, _ error) {
	for _, m := range r.n.fields {
		switch {
		case containsFold(allowed, m.key) || resourceFields[strings.ToLower(m.key)]:
		case MayIgnore(m.key, allowed, r.n.get("properties") != nil):
			ignored = append(ignored, m.key)
		default:
			return nil, unknownFieldError(m, "this resource", allowed)
		}
	}
	for _, m := range r.n.get("@options").children() {
		if !containsFold(r.optionNames(), m.key) {
			ignored = append(ignored, "@options."+m.key)
		}
	}
	return ignored, nil
}

// MayIgnore reports whether a resource works without a field that is not among the allowed ones. Azure's fields, such as kind,
// can be ignored. Another cannot if it is misspelt, or if it stands in place of the properties.
func MayIgnore(field string, allowed []string, hasProperties bool) bool {
	return containsFold(bodyFields, field) || hasProperties && core.Misspelt(field, allowed) == ""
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
