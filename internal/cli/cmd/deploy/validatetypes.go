package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
)

// checkTypes checks a manifest of resource types. It ignores -e and -g, so that one command line can check every file of a folder.
func (o validateOptions) checkTypes(c *cobra.Command, term *ui.Terminal, file string) error {
	if err := refuseFlags(c, "a manifest of types", "parameters", "parameters-file", "application", "name", "move", "release"); err != nil {
		return err
	}

	m, err := manifest.Parse(o.Text)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if err := m.CheckEnums(nil); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}

	var names []string
	for _, short := range slices.Sorted(maps.Keys(m.Types)) {
		name := m.Namespace + "/" + short
		names = append(names, name)
		if slices.ContainsFunc(slices.Collect(maps.Values(m.Types[short].APIVersions)), (*manifest.APIVersion).HasRules) {
			term.PrintLine("Warning: the x-kubernetes-validations of " + name + " are checked only when the type is registered.")
		}
	}
	return term.ShowResult(map[string]any{"types": ui.OrEmpty(names)}, "Found no mistake in %s: %s.",
		ui.Pluralize(len(names), "resource type"), strings.Join(names, ", "))
}
