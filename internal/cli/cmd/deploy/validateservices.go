package deploy

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/services/descriptor"
)

// checkDescriptors checks the descriptors of services. Like [validateOptions.checkTypes], it ignores -e and -g.
func (o validateOptions) checkDescriptors(c *cobra.Command, term *ui.Terminal, file string) error {
	if err := refuseFlags(c, "a descriptor", "parameters", "parameters-file", "application", "name", "move", "release"); err != nil {
		return err
	}

	all, err := descriptor.ParseAll(o.Text)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	var names []string
	for _, d := range all {
		names = append(names, d.Name)
		for _, warning := range descriptor.Warnings(d.Service) {
			term.PrintLine(ui.Printable(fmt.Sprintf("Warning: service %q: %s.", d.Name, warning)))
		}
	}
	return term.ShowResult(map[string]any{"services": names}, "Found no mistake in %s: %s.",
		ui.Pluralize(len(names), "service"), strings.Join(names, ", "))
}
