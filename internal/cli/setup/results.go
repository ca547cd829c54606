package setup

import (
	"slices"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// ResultsAfter returns the outputs with which a registration replaces the current template, and the paths of those that it keeps.
// A chart keeps each result that the registration neither sets nor unsets, because workloads receive it.
func ResultsAfter(current Template, r Registration) (outputs any, kept []string) {
	if !recipe.IsChart(current.Kind) || !recipe.IsChart(r.Kind) {
		return r.Outputs, nil
	}

	registered, _ := current.Outputs.(map[string]any)
	given, _ := r.Outputs.(map[string]any)
	replacements := recipe.Definition{Outputs: given}.Mappings()
	remaining := map[string]any{}
	for _, m := range (recipe.Definition{Outputs: registered}).Mappings() {
		section, path := m.Section(), m.Name
		if section != "" {
			path = section + "." + m.Name
		}

		// A value and a secret of one name are the same variable, so either replaces the other.
		replaced := slices.ContainsFunc(replacements, func(other recipe.Mapping) bool { return other.Name == m.Name && other.Grant == m.Grant })
		unset := slices.ContainsFunc(r.UnsetResults, func(name string) bool { return name == "*" || name == path || name == m.Name })
		if replaced || unset {
			continue
		}

		into := remaining
		if section != "" {
			into = Object(remaining, section)
		}
		into[m.Name] = m.Entry
		kept = append(kept, path)
	}

	if len(kept) == 0 {
		return r.Outputs, nil
	}
	return jsonvalue.MergeDeeply(remaining, given), kept
}
