package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
)

// exampleText describes how to request a type. It begins with the Recipe, and has the uncommon parameters only if wide is set.
func exampleText(t arm.CatalogType, e *arm.CatalogExample, wide bool) string {
	text := "Add this Recipe to your chart:\n\n" + e.Manifest + "\n" + fieldsText(t.Name, e, wide)
	if len(e.LockedParameters) > 0 {
		text += "These parameters are locked: " + ui.Printable(strings.Join(e.LockedParameters, ", ")) + "\n"
	}
	if len(e.Rules) > 0 {
		rules := ui.NewTable("FROM", "SELF", "RULE")
		for _, r := range e.Rules {
			rules.Add(r.Source, cmp.Or(r.Path, "properties"), ui.RuleText(r.Rule, r.Message))
		}
		text += "\nThe request must meet these rules:\n\n" + rules.String()
	}

	text += "\nTo connect a workload without secretName, annotate it:\n\n" + e.Annotations + "\n"
	if len(e.Variables) > 0 {
		text += ui.Wrap("Its containers then get "+strings.Join(e.Variables, ", ")+".", "") + "\n"
	}
	for _, note := range e.Notes {
		text += note + "\n"
	}
	if wide {
		text += "\n" + ui.Fields("Description", description(t), "Offered in", offeredIn(t, environmentLabels([]arm.CatalogType{t})),
			"Recipes", recipeNames(t.Offers...), "Schema", "see radial resource-type show "+t.Name)
	}
	return text
}

// fieldsText returns a table of the fields of a Recipe's spec.
func fieldsText(typeName string, e *arm.CatalogExample, wide bool) string {
	common := slices.DeleteFunc(slices.Clone(e.Parameters), func(p arm.CatalogParameter) bool { return !p.Common })
	others := slices.DeleteFunc(slices.Clone(e.Parameters), func(p arm.CatalogParameter) bool { return p.Common })
	table := ui.NewTable("FIELD OF SPEC", "TYPE", "DEFAULT", "DESCRIPTION")
	table.Add("secretName", "string", "", "Secret that gets the connection's values, such as a chart's existingSecret.")
	addParameters(&table, common)

	table.Footer = fmt.Sprintf("These are the defaults in environment %q.", ui.NameFromID(e.Environment))
	if wide {
		addParameters(&table, others)
	} else if len(others) > 0 {
		table.Footer += fmt.Sprintf(" For %d more: radial catalog %s -o wide", len(others), typeName)
	}
	return table.String()
}

func addParameters(table *ui.Table, parameters []arm.CatalogParameter) {
	for _, p := range parameters {
		switch {
		case p.Required:
			p.Default = "(required)"
		case p.Registered:
			p.Default = "(the environment's)"
		}
		table.Add("parameters."+p.Name, p.Type, p.Default, ui.OneLine(p.Description))
	}
}
