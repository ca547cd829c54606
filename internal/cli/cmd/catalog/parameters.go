package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
)

// usual has the parameters that most people set, in the order in which they choose them. Recipes of any origin share these names.
var usual = []string{"size", "version", "database", "username", "storage", "storageClass", "replicas", "backupSchedule"}

// rank orders parameters: the required ones, the usual ones, the others, the many that refine backups and restores, and last those that
// only Radial sets.
func rank(p arm.CatalogParameter) int {
	switch i := slices.Index(usual, p.Name); {
	case p.Required:
		return 0
	case i >= 0:
		return 1 + i
	case strings.HasPrefix(p.Name, "backup"), strings.HasPrefix(p.Name, "restore"):
		return len(usual) + 2
	case strings.HasPrefix(p.Name, "generated"):
		return len(usual) + 3
	}
	return len(usual) + 1
}

// parametersText returns a table of parameters, in which an empty line follows those that most people set.
func parametersText(all []arm.CatalogParameter) string {
	all = slices.SortedStableFunc(slices.Values(all), func(a, b arm.CatalogParameter) int { return cmp.Compare(rank(a), rank(b)) })
	table := ui.NewTable("PARAMETER", "TYPE", "DEFAULT", "DESCRIPTION")
	for i, p := range all {
		if i > 0 && rank(all[i-1]) <= len(usual) && rank(p) > len(usual) {
			table.Add("", "", "", "")
		}
		switch {
		case p.Required:
			p.Default = "(required)"
		case p.Registered:
			p.Default = "(the environment's)"
		}
		table.Add(p.Name, p.Type, p.Default, ui.OneLine(p.Description))
	}
	return strings.TrimRight(table.String(), "\n") + "\n"
}
