package template

import (
	"cmp"
	"slices"
)

// maxAzureRefusals limits the result of [Template.AzureRefusals].
const maxAzureRefusals = 20

// AzureRefusals says where a template, or one of its modules, has a short form that Radial accepts and Azure Resource Manager does not.
// It says nothing about types, functions or configurations that Azure lacks.
func (t *Template) AzureRefusals() (texts []string) {
	found := t.shortForms()
	slices.SortStableFunc(found, func(a, b shortForm) int { return cmp.Compare(a.at.line, b.at.line) })
	for _, f := range found[:min(len(found), maxAzureRefusals)] {
		texts = append(texts, f.at.errorf("Azure would refuse this template: %s", f.reason).Error())
	}
	return texts
}

// shortForm is a part of a template that Azure would refuse, and the reason.
type shortForm struct {
	at     *node
	reason string
}

func (t *Template) shortForms() (found []shortForm) {
	add := func(at *node, reason string) { found = append(found, shortForm{at, reason}) }

	if t.root.get("contentVersion") == nil {
		add(t.root, `it needs "contentVersion", such as "1.0.0.0"`)
	}
	if t.symbolic && t.root.get("languageVersion") == nil {
		add(t.root, `it needs "languageVersion" for imports and for resources with symbolic names`)
	}
	for _, d := range t.imports {
		if d.n.get("provider") == nil && d.n.get("name") == nil {
			add(d.n, `an import needs "provider" and "version" in place of "type"`)
		}
	}
	for _, r := range t.resources {
		if r.get("type") == nil {
			add(r, `a resource needs a "type" with its version in place of "id"`)
		}
	}
	if deleted := t.root.get("deletedResources"); deleted != nil {
		add(deleted, `it has no "deletedResources", so delete the resources with a stack`)
	}
	// Many templates that were never meant for Azure lack the schema, so that alone is not worth a message.
	if len(found) > 0 && t.root.get("$schema") == nil {
		add(t.root, `it needs "$schema"`)
	}

	for _, r := range t.resources {
		if module := t.nested[r]; module != nil {
			found = append(found, module.shortForms()...)
		}
	}
	return found
}
